# SPDX-License-Identifier: Apache-2.0
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

env:
  CCACHE_DIR: /var/cache/ci/ccache
  # Each run writes the compiler's wrapper again, so its modification time identifies nothing.
  CCACHE_COMPILERCHECK: "%compiler% --version"
  CCACHE_MAXSIZE: 2G
  XDG_CACHE_HOME: /var/cache/ci # scripts/lint remembers the good files in castellan/lint there

jobs:
  test:
    name: Tests and lint on Debian ${{ matrix.debian }}
    runs-on: ubuntu-latest
    # Without a cache, clang-tidy reads every file. The README has the times of the build and the tests.
    timeout-minutes: 240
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
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # The upgrade tests read earlier commits.
      - uses: actions/cache/restore@v6
        id: cache
        with:
          path: |
            /var/cache/ci/ccache
            /var/cache/ci/castellan/lint
          key: debian-${{ matrix.debian }}-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: debian-${{ matrix.debian }}-
      - run: git config --global safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run
      - uses: actions/cache/save@v6
        if: always() && steps.cache.outputs.cache-primary-key # after a failure too
        with:
          path: |
            /var/cache/ci/ccache
            /var/cache/ci/castellan/lint
          key: ${{ steps.cache.outputs.cache-primary-key }}

  clang:
    name: Plain CMake with clang
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container: debian:13
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates clang-22 git make
      - uses: actions/checkout@v7
      - uses: actions/cache/restore@v6
        id: cache
        with:
          path: /var/cache/ci/ccache
          key: clang-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: clang-
      - run: scripts/setup build && echo "$PWD/build/toolchain/bin" >> "$GITHUB_PATH"
      - run: cmake -S . -B build/clang --toolchain cmake/clang.cmake -DCMAKE_COMPILE_WARNING_AS_ERROR=ON
      - run: cmake --build build/clang -j "$(nproc)"
      - run: ctest --test-dir build/clang --output-on-failure -j "$(nproc)"
      - run: cmake --install build/clang --prefix "$RUNNER_TEMP/castellan"
      - uses: actions/cache/save@v6
        if: always() && steps.cache.outputs.cache-primary-key # after a failure too
        with:
          path: /var/cache/ci/ccache
          key: ${{ steps.cache.outputs.cache-primary-key }}
