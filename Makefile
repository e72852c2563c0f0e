# The one entry: `make help` lists what there is. Works on a bare Debian 12 or 13.

SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
.NOTPARALLEL:
export JOBS ?= $(shell nproc)
SEEDS ?= 1..50
MINUTES ?= 60
RUNS ?= 1
PART := 1/1
FUZZ_SECONDS ?= 300
STOCK_CHECK ?= yes
SQL ?= no
PREFIX ?= /usr/local
# Only from the command line: other tools leave a variable of this name in the environment.
ARCH :=
$(if $(filter-out arm64,$(ARCH)),$(error ARCH must be arm64, or be left out, not '$(ARCH)'))
dist_build := $(if $(ARCH),build-$(ARCH),build)

# Sets the shell's variable `folder` to the path of the folder that FEATURE names.
find_feature = folder=$$(python3 tools/feature.py cmake/folders.txt '$(FEATURE)')
in_feature = -L "^folder:$$folder(/|\$$)"

# Runs quoted commands two at a time, because each leaves cores idle for a while. All run, and a
# command that fails is named.
side_by_side = printf '%s\0' $(1) | xargs -0 -n 1 -P $(if $(filter 1,$(JOBS)),1,2) \
  sh -c '$$0 || { echo "failed: $$0"; exit 1; }'

is_reference_system := $(shell tools/is_reference_system.sh && echo yes)
left_out = The formatter, the linters and their tests are left out: they need the versions of Debian 12.

.PHONY: help setup setup-tests run test test-all test-upgrade test-packages test-mysql test-debian13 dist deb image sdk sdk-java unit \
  samples static-samples sim marks sim-coverage timers chaos sick drill soak mutants model bench check build \
  everything console install docs site form format tidy gcc asan tsan fuzz clean clangd test-builds \
  release-check release-status long-samples setup-arm64 test-arm64

## Use

run: ## Build, start three nodes, kill one during a sale, open a shell; SQL=yes adds MariaDB
	$(if $(filter-out yes no,$(SQL)),$(error SQL must be yes or no, not '$(SQL)'))
	@tools/setup.sh run $(if $(filter yes,$(SQL)),sql)
	@$(MAKE) --no-print-directory build
	@SQL=$(SQL) tools/run.sh

build: build/build.ninja ## Build the release programs into build/bin
	@tools/build_time.sh build programs
	cmake --build build -j $(JOBS) --target programs

install: build/build.ninja ## Install what apps are built with into PREFIX
	cmake --build build -j $(JOBS) --target package
	cmake --install build --prefix "$(PREFIX)"

dist: $(dist_build)/build.ninja ## Make all files of a release in build/packages: archive, Debian packages, SDKs, checksums; ARCH=arm64
	@tools/setup.sh deb sdk sdk-java
	cmake --build $(dist_build) -j $(JOBS) --target troupe mall troupe_protoc package
	tools/dist.sh $(dist_build)

deb: build/build.ninja ## Make the Debian packages in build/packages
	@tools/setup.sh deb
	cmake --build build -j $(JOBS) --target troupe-deb

image: build/build.ninja ## Make the OCI image in build/packages
	cmake --build build -j $(JOBS) --target troupe-image

sdk: ## Make the SDKs for Python and TypeScript in build/packages
	@tools/setup.sh sdk
	@# pip would prefer the wheel with a node that `make dist` has left.
	rm -f build/packages/troupe_sdk-*-manylinux*.whl build/packages/SHA256SUMS
	python3 -B tools/sdk_packages.py build/packages

sdk-java: ## Make the SDK for Java in build/packages
	@tools/setup.sh sdk-java
	rm -f build/packages/troupe-sdk-*.{jar,pom} build/packages/SHA256SUMS
	python3 -B tools/java_packages.py build/packages

site: ## Build the manual as a site with navigation and search, in build-site
	@tools/setup.sh site
	/usr/bin/python3 -B tools/manual_site.py . build-site
	@echo "To read it at http://127.0.0.1:8000/: python3 -m http.server -b 127.0.0.1 -d build-site"

setup: ## Install what the build needs (apt-get)
	@tools/setup.sh

setup-arm64: ## Install what a cross build for arm64 needs, and fill its sysroot
	@tools/setup.sh arm64
	@python3 -B tools/sysroot.py

clean: ## Remove everything that was built
	rm -rf build build-dev build-gcc build-asan build-tsan build-fuzz build-coverage build-site \
	  build-arm64

help: ## List the targets
	@awk -F ':.*## ' '/^## / { print "\n" substr($$0, 4) } \
	  /^[a-z0-9-]+:.*## / { printf "  %-14s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

## Develop

unit: build-dev/build.ninja ## Build and run only the unit and actor tests of the folder FEATURE=NAME
	@$(find_feature); \
	grep -qx "TROUPE_FEATURE:STRING=$$folder" build-dev/CMakeCache.txt \
	  || cmake -D "TROUPE_FEATURE=$$folder" build-dev; \
	cmake --build build-dev -j $(JOBS) --target "unit-tests-of-$${folder//\//-}"; \
	$(MAKE) --no-print-directory --silent build-dev/clangd/compile_commands.json; \
	tools/ctest.sh build-dev --progress -L '^(unit|actor)$$' -LE '^long$$' $(in_feature)

clangd: build-dev/build.ninja ## Generate the headers and compile commands that an editor with clangd needs
	cmake --build build-dev -j $(JOBS) --target protos
	python3 tests/clangd_commands.py build-dev

check: form build/build.ninja ## Check form, run clang-tidy on changed files, and run the unit and actor tests
	cmake --build build -j $(JOBS)
	cmake --build build -j $(JOBS) --target protos
	$(if $(is_reference_system),@python3 tests/tidy/clang_tidy.py build changed)
	@tools/ctest.sh build -L '^(unit|actor)$$' -LE '^long$$'

test: form build/build.ninja ## Check form, build, run the quick tests; FEATURE=NAME: also the long ones, of one folder
ifdef FEATURE
	$(find_feature); \
	cmake --build build -j $(JOBS) --target "tests-of-$${folder//\//-}"; \
	tools/ctest.sh build $(in_feature) -LE '^full$$'
else
	cmake --build build -j $(JOBS)
ifeq ($(LONG_SAMPLES),yes)
	python3 tests/long_tests.py build --jobs $(JOBS) --with-quick
else
	@tools/ctest.sh build -LE '^(long|full)$$'
endif
ifeq ($(CHECKS),yes)
	@$(MAKE) --no-print-directory static-samples
endif
endif

samples: static-samples long-samples ## What CI adds to `make test`: 20 minutes of long tests, and a part of each long check

long-samples: setup-tests build/build.ninja
	python3 tests/long_tests.py build --jobs $(JOBS)

static-samples: setup-tests build/build.ninja
	@echo "TURN=$$(python3 tests/turn.py) repeats the samples and seeds of this run"
	cmake --build build -j $(JOBS) --target protos
	@$(call side_by_side, \
	  'python3 tests/mutants/run.py build --jobs $(JOBS) --sample' \
	  $(if $(is_reference_system),'python3 tests/tidy/clang_tidy.py build changed') \
	  'python3 tests/model/run.py --jobs $(JOBS) --sample build' \
	  'python3 tests/tidy/gcc_sources.py build' \
	  'python3 tests/tidy/headers_alone.py build changed')

form: setup-tests ## Check layering and the other rules of form; on Debian 12, also run the formatter and the linters
	$(if $(is_reference_system),,@echo "$(left_out)")
	@$(call side_by_side, \
	  $(if $(is_reference_system),'python3 tests/tidy/linters.py build' 'tools/format.sh --check') \
	  $(foreach rule,layering conventions dead_files messages_without_sender, \
	    'python3 tests/tidy/$(rule).py'))

format: setup-tests ## Format every source file
	@tools/format.sh

docs: build ## Generate the pages that follow from the sources
	python3 tools/reference.py build/bin/troupe
	@tools/setup.sh docs
	python3 -B tools/cpp_reference.py

console: setup-tests ## Bundle the console's page anew, with npm
	cd monitor/console && npm ci --no-audit --no-fund && npm run check && npm run build

everything: setup-tests build/build.ninja ## Build the programs and all their tests
	cmake --build build -j $(JOBS) --target all all-tests protos

setup-tests: ## Install what the tests need, too
	@tools/setup.sh test

## Long checks

release-check: ## Run each check that a release needs and that this commit has not passed; ONLY="asan gcc"
	@python3 -B tools/release_check.py $(ONLY)

release-status: ## Print the commit at which each of these checks last passed
	@python3 -B tools/release_check.py --status

test-all: form everything ## Run the quick and the long tests, the long forms of scripts, and the static samples
	@tools/ctest.sh build -LE '^rebuild$$'
	@$(MAKE) --no-print-directory static-samples

test-builds: setup-tests build/build.ninja ## Build troupe anew within an app's project, and without SQL or the proxy
	cmake --build build -j $(JOBS) --target programs package
	@tools/ctest.sh build -L '^rebuild$$'

test-upgrade: setup-tests build ## Run clusters that are upgraded from each release, which it builds once
	python3 tests/upgrade/run.py build --jobs $(JOBS)

test-packages: build dist image ## Test archive, packages, image, workflow, Kubernetes manifests and backups to S3; needs root and micromamba
	@tools/setup.sh test packages
	cmake --build build -j $(JOBS) --target traced_app
	@failed=""; \
	for script in tests/packages/*_test.py; do \
	  (cd build && /usr/bin/python3 -B "../$$script") || failed="$$failed $$script"; \
	done; \
	[ -z "$$failed" ] || { echo "failed:$$failed"; exit 1; }

test-arm64: setup-tests build ## Cross-build for arm64; under qemu, run a sale, exchange data with x86-64, and compare seeds
	@$(MAKE) --no-print-directory dist ARCH=arm64
	cd build && /usr/bin/python3 -B ../tests/packages/arm64/qemu_test.py

test-mysql: build ## Run the SQL tests with MySQL 8.4, or MYSQL_VERSION=8.0; needs micromamba, or SQL_MYSQL=FOLDER
	@tools/setup.sh test
	cd build && /usr/bin/python3 -B ../tests/packages/with_mysql.py

test-debian13: build ## Run `make run` and `make test` in a bare Debian 13, then a cluster of both builds; needs root
	@tools/setup.sh test packages
	cd build && /usr/bin/python3 -B ../tests/packages/in_debian13.py
	cd build && OTHER_TROUPE=debian13/troupe PYTHONPATH=../tests \
	  /usr/bin/python3 -B ../tests/packages/mixed_builds.py

asan: build-asan/build.ninja ## Run unit and actor tests, seeds and real nodes with AddressSanitizer and UBSan
tsan: build-tsan/build.ninja ## The same with ThreadSanitizer
asan tsan:
	@tools/setup.sh sanitizers
	cmake --build build-$@ -j $(JOBS) --target sanitized-tests
	@tools/sanitize.sh build-$@

fuzz: build-fuzz/build.ninja ## Run libFuzzer with both sanitizers on each parser, for FUZZ_SECONDS; FUZZER=NAME: one
	@tools/setup.sh sanitizers
	cmake --build build-fuzz -j $(JOBS) --target $(if $(FUZZER),$(FUZZER)_fuzz,fuzzers)
	@tools/fuzz.sh $(FUZZ_SECONDS) build-fuzz/tests-bin/$(or $(FUZZER),*)_fuzz

tidy: setup-tests build/build.ninja ## Compile every header alone, and run clang-tidy on every source file
	cmake --build build -j $(JOBS) --target protos
	python3 tests/tidy/headers_alone.py build all
	@python3 tests/tidy/clang_tidy.py build all

gcc: build build-gcc/build.ninja ## Build everything with g++; each seed must give the same simulation as with clang
	cmake --build build-gcc -j $(JOBS) --target all all-tests
	python3 tests/simulation/same_runs.py build/bin/troupe build-gcc/bin/troupe

sim: build ## Simulate five nodes under all faults, seeds SEEDS
	build/bin/troupe sim --seeds $(SEEDS) --nodes 5 --seconds 60 --faults all --jobs $(JOBS)

marks: build ## Fail if the default simulations leave a rare path of the code unreached
	python3 tests/simulation/marks.py build --jobs $(JOBS)

sim-coverage: build-gcc/build.ninja ## List the functions that no simulated run reaches
	cmake --build build-gcc -j $(JOBS) --target troupe
	@mkdir -p build-coverage
	python3 tests/coverage/run.py build-gcc --jobs $(JOBS) | tee build-coverage/unreached.txt

timers: build/build.ninja ## List the timers that never expire in simulations
	cmake --build build -j $(JOBS) --target troupe
	python3 tests/simulation/timers.py build --jobs $(JOBS)

chaos: build ## Run every scenario of tests/chaos on real processes
	@for file in tests/chaos/*.toml; do \
	  build/bin/mall chaos run "$$file"; \
	done

sick: build ## Run the lasting faults of tests/chaos/sick, simulated and then for 20 minutes on real processes; REAL=no
	@failed=; for file in tests/chaos/sick/*.toml; do \
	  build/bin/troupe sim --scenario "$$file" || failed="$$failed sim:$$file"; \
	  build/bin/mall sim --scenario "$$file" || failed="$$failed mall:$$file"; \
	  [ "$(REAL)" = no ] || build/bin/troupe chaos run "$$file" || failed="$$failed chaos:$$file"; \
	done; [ -z "$$failed" ] || { echo "failed:$$failed"; exit 1; }

no_stock_check := $(filter no,$(STOCK_CHECK))
drill: ## A flash sale with Tomcats and MariaDB while parts fail; SEED, RUNS, STOCK_CHECK=no; needs root or user namespaces
	@tools/setup.sh drill
	@$(MAKE) --no-print-directory --silent build/build.ninja
	cmake --build build -j $(JOBS) --target tomcat_sessions \
	  $(if $(no_stock_check),mall_unchecked,mall mall_next)
	/usr/bin/python3 -B tests/drill/run.py build --runs $(RUNS) $(if $(SEED),--seed $(SEED)) \
	  $(if $(no_stock_check),--no-stock-check)

soak: setup-tests build ## Run nodes with every part under light load and random faults, for MINUTES
	cd build && MINUTES=$(MINUTES) ../tests/integration/run soak_test

mutants: setup-tests build/build.ninja ## Break the code in known ways; the simulation must notice each; PART=1/4: a quarter
	python3 tests/mutants/run.py build --jobs $(JOBS) --part $(PART)

model: setup-tests ## Search the model of the replication protocol; each broken rule must show
	python3 tests/model/run.py --jobs $(JOBS)

bench: setup-tests build/build.ninja ## Measure against Restate, Redis and others, and update the docs; BENCH=NAME: a part
	python3 tests/bench/run.py build --write . \
	  $(if $(BENCH),--only $(BENCH)) $(if $(EARLIER),--earlier $(EARLIER))

build-dev/clangd/compile_commands.json: build-dev/build.ninja
	python3 tests/clangd_commands.py build-dev

# --fresh, because CMake forgets the rest of a preset when its compiler changes.
build/build.ninja: CMakePresets.json | setup
	cmake --preset release --fresh

build-arm64/build.ninja: CMakePresets.json | setup-arm64
	cmake --preset arm64 --fresh

build-%/build.ninja: CMakePresets.json | setup-tests
	cmake --preset $* --fresh
