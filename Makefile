# SPDX-License-Identifier: Apache-2.0
# Castellan authors
#
#   make run                  builds, and starts one node on localhost:9092
#   make cluster              builds, and starts three nodes on localhost:9092, 9094 and 9096; CASTELLAN_TIERED=1 adds tiered storage
#   make test                 unit tests, simulator seeds and test/e2e
#   make interop              the tests against Apache Kafka and other projects' clients
#   make test-all             both, in one pool of jobs and with one total
#   make soak                 real nodes and clients under power failures and other faults; as root (test/soak/README.md)
#   make install PREFIX=DIR   DIR/bin/castellan, and Kafka's script names beside it
#   make sim                  the optimised simulator, build/sim/castellan-sim
#   make package              a .deb, a .tar.gz, a Python wheel and the debug symbols for each of ARCHITECTURES, in build/packages
#   make image                one container image for all ARCHITECTURES, in build/packages
#   make release              the packages, the image, the chart and the sources with SHA256SUMS, in build/packages/VERSION
#   make site                 the manual as a web site with a search, in build/site/html; needs PyPI and npm
# HACKING.md has the rest.

PREFIX ?= /usr/local
SHELL := /bin/bash

# x86-64 builds for both architectures by default, and ARM64 for itself.
NATIVE = $(shell dpkg --print-architecture)
SUPPORTED = $(sort $(NATIVE) arm64)
ARCHITECTURES ?= $(SUPPORTED)
UNSUPPORTED = $(filter-out $(SUPPORTED),$(ARCHITECTURES))
CROSS = $(filter-out $(NATIVE),$(ARCHITECTURES))
# The profile-guided build runs the program, so only the native architecture has it.
NATIVE_TARGET ?= castellan-profiled
TARGETS = $(if $(filter $(NATIVE),$(ARCHITECTURES)),release/$(NATIVE_TARGET)) $(CROSS:%=%/castellan)
PROGRAMS = $(TARGETS:%=--program build/%)

.PHONY: run cluster build test interop test-all test-programs test-server test-peers soak sim install package-programs package image release site check asan tsan fuzz bench proof lint clean

# scripts/setup puts the compilers and interpreters there that the machine lacks.
export PATH := $(CURDIR)/build/toolchain/bin:$(PATH)

run:
	@scripts/run

cluster:
	@scripts/cluster

build:
	@scripts/setup build
	@scripts/build castellan

test:
	@scripts/setup build test
	@scripts/test --suite local

interop:
	@scripts/setup build test
	@$(MAKE) --no-print-directory -j2 test-server test-peers
	@scripts/test --suite interop

test-all:
	@scripts/setup build test
	@$(MAKE) --no-print-directory -j2 test-programs test-peers
	@scripts/test

# The build computes and test-peers mostly waits, so they run side by side. scripts/test reports a failed build.
test-programs:
	@scripts/build all || true

test-server:
	@scripts/build castellan || true

test-peers:
	@scripts/setup interop || echo "setup: continuing without the missing packages; the tests that need them will skip"
	@[ -z "$$LINT" ] || scripts/setup lint || true
	@cd test && python3 -m lib.prepare && python3 -m lib.class_archive || true

soak:
	@scripts/setup build test
	@$(MAKE) --no-print-directory -j2 build test-peers
	@cd test && python3 -m soak $(SOAK)

sim:
	@scripts/setup build
	@scripts/build -p sim castellan-sim

install:
	@scripts/setup build
	@scripts/build -p release castellan
	@scripts/install-tree "$(DESTDIR)$(PREFIX)"

package-programs:
	$(if $(UNSUPPORTED),$(error This machine cannot build for $(UNSUPPORTED). Choose ARCHITECTURES from: $(SUPPORTED)))
	@scripts/setup build package $(CROSS)
	@for target in $(TARGETS); do scripts/build -p $${target%/*} $${target#*/} || exit; done

package: package-programs
	@packaging/deb/build $(PROGRAMS)
	@packaging/tarball/build $(PROGRAMS)
	@packaging/wheel/build $(PROGRAMS)
	@packaging/symbols/build $(PROGRAMS)

image: package-programs
	@scripts/setup image
	@packaging/image/build $(PROGRAMS)

release: package-programs
	@scripts/setup image
	@packaging/release $(PROGRAMS)

site:
	@scripts/setup site
	@packaging/site/build

check:
	@scripts/setup build test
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
	@scripts/setup build test interop package proof $(filter-out $(NATIVE),arm64)
	@scripts/proof

lint:
	@scripts/setup build lint
	@scripts/lint --whole

clean:
	rm -rf build
