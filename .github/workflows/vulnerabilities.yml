# Looks up the libraries of the packages in Grype's database of known vulnerabilities.
name: Vulnerabilities

on:
  schedule:
    - cron: "43 4 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  scan:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: ${{ runner.temp }}/bin/micromamba
          init-shell: none

      - name: Build the list of libraries
        run: make packages

      - name: Scan it
        run: |
          "$RUNNER_TEMP/bin/micromamba" create -q -y -p "$RUNNER_TEMP/grype" -c conda-forge grype
          "$RUNNER_TEMP/grype/bin/grype" sbom:packages/target/primacy.cdx.json --fail-on medium
