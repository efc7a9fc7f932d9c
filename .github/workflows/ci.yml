name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
    inputs:
      level:
        description: The level of tests
        type: choice
        options: [full, nightly]
      postgresql:
        description: The major version of PostgreSQL; empty for 18, with some tests also on 15
        type: string

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  full:
    name: ${{ inputs.level || github.event_name == 'schedule' && 'nightly' || 'full' }}${{ matrix.postgresql && format(' on PostgreSQL {0}', matrix.postgresql) }}${{ matrix.part && format(', part {0}', matrix.part) }}
    strategy:
      fail-fast: false
      matrix:
        # The empty value stands for 18, with the tests that depend on the version also on 15.
        postgresql: ${{ fromJSON(github.event_name == 'schedule' && '["", "15", "16", "17"]' || format('["{0}"]', inputs.postgresql)) }}
        # The level full is divided, so that it ends within 25 minutes. For another number of parts, change only this list.
        part: ${{ fromJSON((github.event_name == 'schedule' || inputs.level == 'nightly') && '[""]' || '[1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ (github.event_name == 'schedule' || inputs.level == 'nightly') && 240 || 45 }}
    env:
      POSTGRESQL: ${{ matrix.postgresql }}
      # The hosts of the acceptance tests. Debian 12 has PostgreSQL 15.
      DEBIAN: ${{ matrix.postgresql == '15' && 12 || 13 }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false

      # Debian 12 has no package of a JDK 25, nor of micromamba, which installs the newer versions of PostgreSQL.
      - uses: actions/setup-java@d1374f8ac74474200d16ef8ecee22c7ae7a51880 # v6.3.0
        with:
          distribution: temurin
          java-version: "25"
      - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3.2.1
        with:
          micromamba-binary-path: ${{ runner.temp }}/bin/micromamba
          init-shell: none

      # The script needs root and Debian's packages, so it runs in a container. That one is privileged, because
      # the tests cut networks, freeze loop devices, and start hosts with systemd in a Docker engine of their own.
      - name: Run the tests on Debian 12
        env:
          PART: ${{ matrix.part && format('{0}/{1}', matrix.part, strategy.job-total) }}
        run: |
          docker run --rm --init --privileged --cgroupns=host --env container=docker \
            --volume /dev:/dev --volume /tmp --volume /var/lib/docker \
            --volume "$JAVA_HOME:/usr/lib/jvm/temurin-25:ro" \
            --volume "$RUNNER_TEMP/bin/micromamba:/usr/local/bin/micromamba:ro" \
            --volume "$PWD:/src" --workdir /src --env LANG=C.UTF-8 \
            debian:12 .ci/run ${PART:+--part "$PART"} -Ddebian="$DEBIAN" -Dpostgresql="$POSTGRESQL" ${{ (github.event_name == 'schedule' || inputs.level == 'nightly') && '-Pnightly' || '' }}

      - name: Keep the test reports
        if: failure()
        uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with:
          name: test-reports${{ matrix.postgresql }}${{ matrix.part && format('-part-{0}', matrix.part) }}
          path: |
            */target/*-reports/
            testing/*/target/*-reports/

  rocky:
    name: the RPM and Ansible on Rocky 9
    if: github.event_name == 'schedule' || inputs.level == 'nightly'
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-java@d1374f8ac74474200d16ef8ecee22c7ae7a51880 # v6.3.0
        with:
          distribution: temurin
          java-version: "25"
      - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3.2.1
        with:
          micromamba-binary-path: ${{ runner.temp }}/bin/micromamba
          init-shell: none

      - name: Make the image of a host
        env:
          PGDG_REPOSITORY_RPM: ${{ vars.PGDG_REPOSITORY_RPM }}
        run: |
          : "${PGDG_REPOSITORY_RPM:?set this variable of the repository, as testing/README.md says}"
          docker build --build-arg PGDG_REPOSITORY_RPM --tag primacy-rocky-host - <testing/acceptance/src/rpm-host/rocky.Dockerfile

      # The hosts run in the runner's Docker engine, which has the image.
      - name: Install, fail over, upgrade and adopt
        run: |
          docker run --rm --init --privileged --network host --volume /var/run/docker.sock:/var/run/docker.sock \
            --volume "$JAVA_HOME:/usr/lib/jvm/temurin-25:ro" \
            --volume "$RUNNER_TEMP/bin/micromamba:/usr/local/bin/micromamba:ro" \
            --volume "$PWD:/src" --workdir /src --env LANG=C.UTF-8 --env DOCKER_API_VERSION=1.44 \
            debian:12 .ci/run -Pnightly -Drpm.host=primacy-rocky-host -Dit.test='Rpm*IT' -Dtest=none \
            -Dsurefire.failIfNoSpecifiedTests=false -Dfailsafe.failIfNoSpecifiedTests=false

  # What the README tells a newcomer to run: without root, on the system's own PostgreSQL.
  verify:
    name: mvn verify on Ubuntu, ${{ matrix.architecture }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - {architecture: amd64, runner: ubuntu-24.04}
          - {architecture: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-java@d1374f8ac74474200d16ef8ecee22c7ae7a51880 # v6.3.0
        with:
          distribution: temurin
          java-version: "25"

      - name: Install Maven and PostgreSQL
        run: |
          sudo apt-get update
          sudo apt-get install -y --no-install-recommends maven postgresql
          sudo .ci/install-maven

      - run: mvn --batch-mode verify

      - name: Keep the test reports
        if: failure()
        uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with:
          name: test-reports-ubuntu-${{ matrix.architecture }}
          path: |
            */target/*-reports/
            testing/*/target/*-reports/
