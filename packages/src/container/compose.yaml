# Three nodes and HAProxy, for trials and tests: see ../docs/guides/containers.md.
name: primacy

x-container: &container
  image: ${IMAGE:-primacy}
  pull_policy: never
  init: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # Docker would look up the name of a stopped node in your network, where a real pg1 may answer.
  dns: 127.0.0.1
  environment:
    POSTGRES_DB: ${POSTGRES_DB:-app}
    POSTGRES_USER: ${POSTGRES_USER:-app}
    POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:-secret}
    REPLICATION_PASSWORD: ${REPLICATION_PASSWORD:-secret}

x-node: &node
  <<: *container
  shm_size: 256m
  stop_grace_period: 90s
  healthcheck: &healthcheck
    test: sh /usr/share/primacy/container/log-in port=5432
    interval: 2s
    start_period: 5m
    # A former primary may answer, and then stop for a rewind. That must not fail `up --wait`.
    retries: 30

services:
  pg1:
    <<: *node
    hostname: pg1
    volumes: ["pg1:/var/lib/primacy"]
    # All four containers use this image.
    build:
      context: ..
      dockerfile: container/Dockerfile
      args: [BASE_IMAGE]
  pg2:
    <<: *node
    hostname: pg2
    volumes: ["pg2:/var/lib/primacy"]
  pg3:
    <<: *node
    hostname: pg3
    volumes: ["pg3:/var/lib/primacy"]

  haproxy:
    <<: *container
    command: sh /usr/share/primacy/container/run-haproxy
    stop_signal: SIGUSR1
    depends_on:
      pg1: {condition: service_healthy}
      pg2: {condition: service_healthy}
      pg3: {condition: service_healthy}
    ports:
      - 127.0.0.1:${PRIMARY_PORT:-5000}:5000
      - 127.0.0.1:${STANDBY_PORT:-5001}:5001
      - 127.0.0.1:${PAGE_PORT:-7402}:7402
    healthcheck:
      <<: *healthcheck
      test: sh /usr/share/primacy/container/log-in port=5002 target_session_attrs=read-write

volumes:
  pg1:
  pg2:
  pg3:
