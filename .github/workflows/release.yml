# SPDX-License-Identifier: Apache-2.0
name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

jobs:
  build:
    name: Build the release on Debian 12
    runs-on: ubuntu-latest
    timeout-minutes: 360
    container:
      image: debian:12
      options: --init
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v7
      - run: git config --global safe.directory "$GITHUB_WORKSPACE"
      - name: Check that the tag names the version
        run: grep -F "program_version = \"${GITHUB_REF_NAME#v}\"" src/common/base/version.h
      - run: make release
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: build/packages/*/*
          if-no-files-found: error

  attach:
    name: Try the wheel, and attach the files to the release
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - uses: actions/setup-python@v7
        with:
          python-version: "3.14"
      - name: Verify the checksums
        run: cd "${GITHUB_REF_NAME#v}" && sha256sum --check SHA256SUMS
      - name: Restart a node of a secured cluster from the wheel
        run: |
          python3 -m venv venv
          venv/bin/pip install --no-index "${GITHUB_REF_NAME#v}"/*_x86_64.whl
          venv/bin/python -c '
          from castellan_kafka import Cluster
          with Cluster(3, topics=["orders"], users={"alice": "secret"}, tls=True) as kafka:
              kafka.restart_node(1)
              assert "orders" in kafka.run("topics", "list")
          '
      - name: Attach the files
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          gh release view "$GITHUB_REF_NAME" > /dev/null 2>&1 ||
            gh release create "$GITHUB_REF_NAME" --verify-tag --title "Castellan ${GITHUB_REF_NAME#v}" \
              --notes "The release notes are in doc/reference/releases.md."
          gh release upload "$GITHUB_REF_NAME" "${GITHUB_REF_NAME#v}"/*
