# The one entry: `make help` lists what there is. Works on a bare Debian 12.

SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
JOBS ?= $(shell nproc)
# One more than there are cores, for the test that mostly waits (tests/integration).
test_jobs := $(shell expr $(JOBS) + 1)
SEEDS ?= 1..50
PREFIX ?= /usr/local

rings := tidy unit actor simulation integration
ctest := ctest --test-dir build --output-on-failure --no-tests=error

.PHONY: help setup setup-tests run test sim sim-coverage timers chaos mutants model bench check build everything console install docs form format tidy asan tsan clean

help: ## List the targets
	@sed -nE 's/^([a-z-]+):.*## (.*)/\1|\2/p' $(MAKEFILE_LIST) \
	  | while IFS='|' read -r target text; do printf '%-12s %s\n' "$$target" "$$text"; done

setup: ## Install what the build needs (apt-get)
	@tools/setup.sh

setup-tests: ## Install what the tests need, too
	@tools/setup.sh test

run: build ## Build, start three nodes, sell through a kill, open a shell
	@tools/run.sh

test: form build/build.ninja ## Check form, build, run every ring of tests
	cmake --build build -j $(JOBS)
	@JOBS=$(JOBS) python3 tests/tidy/clang_tidy.py build changed
	@for ring in $(rings); do \
	  count=$$(ctest --test-dir build -N -L "^$$ring$$" | sed -n 's/^Total Tests: //p'); \
	  if [ "$$count" -gt 0 ]; then echo "ring $$ring: $$count cases"; fi; \
	done
	$(ctest) -j $(test_jobs)
	python3 tests/mutants/run.py build --jobs $(JOBS) --if-changed
	python3 tests/model/run.py --jobs $(JOBS) --if-changed

sim: build ## Simulate five nodes under all faults, seeds SEEDS
	build/bin/troupe sim --seeds $(SEEDS) --nodes 5 --seconds 60 --faults all --jobs $(JOBS)

sim-coverage: build/build.ninja ## List the functions that no simulated run reaches
	cmake --build build -j $(JOBS) --target troupe
	@mkdir -p build-coverage
	python3 tests/coverage/run.py build --jobs $(JOBS) | tee build-coverage/unreached.txt

timers: build/build.ninja ## List the timers that never expire in simulations
	cmake --build build -j $(JOBS) --target troupe
	python3 tests/simulation/timers.py build --jobs $(JOBS)

chaos: build ## Run every scenario of tests/chaos on real processes
	@for file in tests/chaos/*.toml; do \
	  build/bin/mall chaos run "$$file"; \
	done

mutants: build/build.ninja ## Break the code in known ways; the simulation must notice each
	cmake --build build -j $(JOBS) --target troupe mall crash_simulation storage_unit \
	  storage_integration
	python3 tests/mutants/run.py build --jobs $(JOBS)

model: setup-tests ## Search the model of the replication protocol; each broken rule must show
	python3 tests/model/run.py --jobs $(JOBS)

bench: build/build.ninja ## Measure against yardsticks for docs/performance.md; BENCH=NAME: one table
	JOBS=$(JOBS) python3 tests/bench/run.py build --write docs/performance.md \
	  $(if $(BENCH),--only $(BENCH))

check: form build/build.ninja ## The loop at the desk: form, tidy of what changed, unit, actor
	cmake --build build -j $(JOBS)
	@JOBS=$(JOBS) python3 tests/tidy/clang_tidy.py build changed
	$(ctest) -j $(JOBS) -L '^(unit|actor)$$'

build: build/build.ninja ## Build the release programs into build/bin
	cmake --build build -j $(JOBS) --target programs

everything: build/build.ninja ## Build the programs and their tests
	cmake --build build -j $(JOBS)

console: ## Bundle the console's page anew, with npm
	cd monitor/console && npm ci --no-audit --no-fund && npm run check && npm run build

install: build/build.ninja ## Install what apps are built with into PREFIX
	cmake --build build -j $(JOBS) --target package
	cmake --install build --prefix "$(PREFIX)"

docs: build ## Generate the pages that follow from the sources
	python3 tools/reference.py build/bin/troupe

form: setup-tests ## Check format, layering and the other rules of form
	@failed=0; \
	tools/format.sh --check || failed=1; \
	for rule in layering conventions dead_files messages_without_sender; do \
	  python3 tests/tidy/$$rule.py || failed=1; \
	done; \
	exit $$failed

format: setup-tests ## Format every source file
	@tools/format.sh

tidy: setup-tests build/build.ninja ## Compile every header alone, and run clang-tidy on every source file
	cmake --build build -j $(JOBS)
	python3 tests/tidy/headers_alone.py build
	@JOBS=$(JOBS) python3 tests/tidy/clang_tidy.py build all

asan: setup-tests ## Run unit, actor and simulation tests with address and undefined sanitizers
	cmake --preset asan
	cmake --build --preset asan -j $(JOBS)
	UBSAN_OPTIONS=print_stacktrace=1 ctest --test-dir build-asan -j $(JOBS) \
	  --output-on-failure --no-tests=error -L '^(unit|actor|simulation)$$'

tsan: setup-tests ## Run unit and actor tests with the thread sanitizer
	cmake --preset tsan
	cmake --build --preset tsan -j $(JOBS)
	ctest --test-dir build-tsan -j $(JOBS) \
	  --output-on-failure --no-tests=error -L '^(unit|actor)$$'

clean: ## Remove everything that was built
	rm -rf build build-dev build-asan build-tsan build-coverage

build/build.ninja: CMakePresets.json | setup
	cmake --preset release
