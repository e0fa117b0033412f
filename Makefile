# SPDX-License-Identifier: Apache-2.0
# Castellan authors
#
#   make run                  builds, and starts one node on localhost:9092
#   make cluster              builds, and starts three nodes on localhost:9092, 9094 and 9096
#   make test                 builds and runs every test
#   make install PREFIX=DIR   DIR/bin/castellan, castellan-sim, and Kafka's script names beside them
#   make package              a .deb and a .tar.gz, in build/packages
#   make image                a container image, in build/packages
# HACKING.md has the rest.

PREFIX ?= /usr/local
SHELL := /bin/bash

.PHONY: run cluster build test test-programs test-peers install package image check asan tsan fuzz bench proof lint clean

# The tests run with Debian's own Python and tools, also where newer ones come first on the PATH.
test asan tsan proof: export PATH := /usr/bin:$(PATH)

run:
	@scripts/run

cluster:
	@scripts/cluster

build:
	@scripts/setup build
	@scripts/build castellan

test:
	@scripts/setup build test
	@$(MAKE) --no-print-directory -j2 test-programs test-peers
	@scripts/test

# Side by side, since one computes and the other mostly waits. Of a build that fails, scripts/test tells.
test-programs:
	@scripts/build all || true

test-peers:
	@scripts/setup interop || echo "make test: going on without what could not be installed; the tests that need it will skip"
	@[ -z "$$LINT" ] || scripts/setup lint || true
	@cd test && python3 -m lib.prepare && python3 -m lib.class_archive || true

install:
	@scripts/setup build
	@scripts/build -p release castellan castellan-sim
	@scripts/install-tree "$(DESTDIR)$(PREFIX)"

package:
	@scripts/setup build package
	@scripts/build -p release castellan
	@packaging/deb/build
	@packaging/tarball/build

image:
	@scripts/setup build image
	@scripts/build -p release castellan
	@packaging/image/build

check:
	@scripts/layers

asan tsan:
	@scripts/setup build test
	@scripts/test --preset $@

fuzz:
	@scripts/setup build fuzz
	@scripts/fuzz

bench:
	@scripts/setup build test interop bench
	@scripts/build -p release castellan
	@bench/run

proof:
	@scripts/setup build test interop package proof
	@scripts/proof

lint:
	@scripts/lint --whole

clean:
	rm -rf build
