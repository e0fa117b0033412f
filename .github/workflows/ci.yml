# SPDX-License-Identifier: Apache-2.0
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    name: Tests and lint on Debian ${{ matrix.debian }}
    runs-on: ubuntu-latest
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        debian: [12, 13]
    container:
      image: debian:${{ matrix.debian }}
      # Tests that mount file systems or create namespaces would skip without these rights.
      options: --privileged --init
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v4
      - run: git config --global safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run

  clang:
    name: Plain CMake with clang
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container: debian:13
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates clang git make
      - uses: actions/checkout@v4
      - run: scripts/setup build
      - run: cmake -S . -B build/clang -DCMAKE_CXX_COMPILER=clang++ -DCMAKE_COMPILE_WARNING_AS_ERROR=ON
      - run: cmake --build build/clang -j "$(nproc)"
      - run: ctest --test-dir build/clang --output-on-failure -j "$(nproc)"
      - run: cmake --install build/clang --prefix "$RUNNER_TEMP/castellan"
