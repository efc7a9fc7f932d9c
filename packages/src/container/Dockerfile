# Primacy, PostgreSQL and HAProxy for compose.yaml. The build context is the unpacked archive of Primacy.
ARG BASE_IMAGE=debian:13-slim

# The archive may have been unpacked with any umask. A stage of its own keeps a second copy out of the image.
FROM $BASE_IMAGE AS archive
COPY . /archive
RUN chmod -R a+rX,go-w /archive

FROM $BASE_IMAGE

# A base image that has both programs needs no network.
RUN set -e; \
    missing=; \
    ls /usr/lib/postgresql/*/bin/postgres 2>/dev/null || missing=postgresql; \
    command -v haproxy || missing="$missing haproxy"; \
    if [ -n "$missing" ]; then \
      mkdir -p /etc/postgresql-common/createcluster.d; \
      echo 'create_main_cluster = false' >/etc/postgresql-common/createcluster.d/primacy.conf; \
      apt-get update; \
      DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends $missing; \
      rm -rf /var/lib/apt/lists/*; \
    fi; \
    oldest=15 newest=19; \
    for major in $(seq $oldest $newest); do \
      [ ! -x /usr/lib/postgresql/$major/bin/postgres ] || ln -sfn /usr/lib/postgresql/$major /usr/local/pgsql; \
    done; \
    if [ ! -L /usr/local/pgsql ]; then \
      echo "the image has PostgreSQL $(ls -m /usr/lib/postgresql), but Primacy is tested only with PostgreSQL $oldest to $newest; choose another BASE_IMAGE" >&2; \
      exit 1; \
    fi; \
    install -d -o postgres -g postgres -m 700 /var/lib/primacy /run/postgresql; \
    mkdir -p /etc/primacy; \
    ln -s /usr/share/primacy/container/primacy.yaml /etc/primacy/

COPY --from=archive /archive /usr/share/primacy

# A container may come back with another IP address, so Java and gRPC must not remember the old one.
ENV PATH=/usr/share/primacy:/usr/local/pgsql/bin:$PATH \
    LANG=C.UTF-8 \
    PRIMACY_CACHE=off \
    PRIMACY_JAVA_OPTS="-Dsun.net.inetaddr.ttl=1 -Dsun.net.inetaddr.negative.ttl=0 -Dnetworkaddress.cache.ttl=1"
USER postgres
CMD ["sh", "/usr/share/primacy/container/run-node"]
