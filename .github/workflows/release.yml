# Builds the files of a release for a tag, and attaches them to a draft. docs/design/releasing.md has the procedure.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  build:
    strategy:
      matrix:
        include:
          - {architecture: amd64, runner: ubuntu-24.04}
          - {architecture: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false

      # The packages contain this JDK's runtime. Ubuntu's own would need a newer glibc than Rocky 9 and Debian 12 have.
      - uses: actions/setup-java@d1374f8ac74474200d16ef8ecee22c7ae7a51880 # v6.3.0
        with:
          distribution: temurin
          java-version-file: .github/.java-version
      - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3.2.1
        with:
          micromamba-binary-path: ${{ runner.temp }}/bin/micromamba
          init-shell: none

      - name: Compare the tag with the version
        run: |
          version=$(sed -n 's|^  <version>\(.*\)</version>|\1|p' pom.xml)
          if [[ $GITHUB_REF_NAME != "v$version" || ! $version =~ ^[0-9]+\.[0-9]+\.[0-9]+$ ]]; then
            echo "::error::The tag is $GITHUB_REF_NAME, and pom.xml says $version. A release needs vX.Y.Z and X.Y.Z."
            exit 1
          fi

      - name: Build
        run: |
          sudo apt-get update
          sudo apt-get install -y --no-install-recommends ansible-core maven rpm
          sudo .ci/install-maven
          PATH=$RUNNER_TEMP/bin:$PATH MKDOCS_HOME=$RUNNER_TEMP/mkdocs make release

      - name: Install and start the packages on the oldest supported systems
        run: |
          try() { docker run --rm --volume "$PWD/target/release:/release:ro" "$1" sh -ec "$2; primacy version"; }
          try debian:12 'dpkg --install /release/*.deb'
          try rockylinux/rockylinux:9 'dnf install -y /release/*.rpm'

      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with:
          name: ${{ matrix.architecture }}
          path: target/release/
          if-no-files-found: error

      # After the upload, so that the scanner cannot change the files. A finding still prevents the draft.
      - name: Scan the package
        run: PATH=$RUNNER_TEMP/bin:$PATH .github/scan target/release/*.deb

  draft:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2

      - name: Join the files of both architectures
        run: |
          for directory in amd64 arm64; do (cd "$directory" && sha256sum --check SHA256SUMS && rm SHA256SUMS); done
          mv amd64 release
          mv arm64/*.deb arm64/*.rpm arm64/*-linux-arm64.tar.gz release
          (cd release && sha256sum -- *) >SHA256SUMS

      - name: Attest that this workflow has built them
        uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-path: release/*

      - name: Make a draft, with this version's part of the changelog
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          version=${GITHUB_REF_NAME#v}
          tar -xOf release/*-linux-amd64.tar.gz primacy/CHANGELOG.md |
            awk -v version="$version" '/^## / { wanted = $2 == version; next } wanted' >notes.md
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "Primacy $version" --notes-file notes.md release/* SHA256SUMS
