# `make help` lists the everyday commands, and `make help-all` lists all commands. Most commands first install missing system packages
# (scripts/install-deps).

.DEFAULT_GOAL := help

CARGO  ?= cargo
DEMO   ?=
SEEDS  ?= 10000
# The commit of release 0.6.0.
LAST_RELEASE ?= 0643b370
# The commit of release 0.3.0. `make long-month` starts from it, because its `init`, `join` and pairing made the oldest directories.
MONTH_RELEASE := 1b92e07b
# With --workspace, all suites use the same features, so switching between them rebuilds nothing.
TEST   := scripts/require-tests $(CARGO) test --workspace --config .cargo/optimised.toml
# For suites that need no optimisation. It shares the build of `make test`.
TEST_LIGHT := $(if $(ONE_TEST_BUILD),$(TEST),scripts/require-tests $(CARGO) test --workspace)
TARGET := $(or $(CARGO_TARGET_DIR),target)
# Builds the program as `make test-heavy` does, so that a suite that follows it compiles nothing again.
BUILD_TESTED := $(CARGO) build --quiet --profile test --config .cargo/optimised.toml
MUJOCO_PROGRAM := $(or $(PROGRAM),$(TARGET)/debug/brigade)
PACKAGED := --package brigade --package brigade-adapter --package brigade-conform
ARTIFACTS := $(TARGET)/release-artifacts
SERVERS_REQUIRED := BRIGADE_NEEDS_MOSQUITTO=1 BRIGADE_NEEDS_POSTGRES=1
ISOLATED := unshare --net --pid --fork --kill-child --mount-proc
INSTALL_TEST := $(ISOLATED) python3 -B tests/python/install/run.py $(TARGET)/debug/brigade
FORMAT_HELP := '/^\#\# / { printf "\n%s\n", substr($$0, 4) } /^[a-z-]+:.*\#\# / { printf "  %-16s %s\n", $$1, $$2 }'

.PHONY: help help-all demo test test-all test-heavy verify fix build docs release deps \
	release-check test-views long-compatibility long-ci long-simulate long-layouts long-logs long-recovery long-failures long-failovers long-cuts long-breakage long-single long-slowness long-busy long-week long-books long-restores long-chaos long-fleet long-replica long-rabbitmq long-fuzz long-pooler long-recording long-upgrade long-day long-later long-month long-rollout long-trials long-trial-cuts long-robots long-arm64 long-procedures long-backups long-power long-conform long-adapter long-stops long-mutants long-api long-page long-camera long-monitoring \
	bench bench-instructions bench-schedule bench-system bench-faults bench-witness bench-archive bench-outages bench-report bench-page \
	release-build image deb deb-arm64 compose-test kubernetes-test package-test install-test \
	examples example-opcua example-ros example-micropython example-mujoco demo-mujoco film-mujoco mujoco-deps film

## Everyday commands
demo: build ## Run a kitchen on this machine until Ctrl-C: DEMO="--kitchens 2"
	$(CARGO) run --quiet -- demo $(DEMO)

test: deps ## Run the light tests, a few seeds of each simulation, and one real failover
	$(SERVERS_REQUIRED) scripts/test light

test-all: ## Run the light tests, and then the heavy ones
	$(MAKE) --keep-going --jobs 1 test test-heavy

test-heavy: deps ## Run only the tests that `make test` leaves out: SUITE=core runs those of CI
	$(SERVERS_REQUIRED) scripts/test $(or $(SUITE),heavy)

verify: deps ## Check formatting, lints, types, API docs, prose, and the tables of suites and deliberate defects
	$(CARGO) fmt --check
	scripts/suites --check
	scripts/mutants --check
	scripts/prose
	scripts/reference --check
	scripts/lint
	node --import ./tests/python/page/logic/browser.mjs --test tests/python/page/logic/*.test.mjs
	$(CARGO) clippy --workspace --all-targets -- --deny warnings
	RUSTDOCFLAGS="--deny warnings" $(CARGO) doc --workspace --no-deps

fix: ## Fix formatting and lints where possible
	$(CARGO) clippy --workspace --all-targets --fix --allow-dirty --allow-staged
	$(CARGO) fmt
	scripts/lint --format

build: deps ## Build the program
	@[ -e $(TARGET)/debug/brigade ] || echo "The first build compiles RocksDB and all libraries. It takes a while: see the build times in docs/develop/performance.md."
	$(CARGO) build

docs: ## Build the documentation site in target/book
	@scripts/install-deps docs
	mdbook build docs

release: release-build ## Build the tarball, Debian package, image, SBOM and checksums
	scripts/release $(ARTIFACTS)

help: ## List these commands; `make help-all` also lists long tests, benchmarks and packages
	@awk -F ':.*## ' '/^## Long tests/ { exit } '$(FORMAT_HELP) $(firstword $(MAKEFILE_LIST))

help-all:
	@awk -F ':.*## ' $(FORMAT_HELP) $(firstword $(MAKEFILE_LIST))

## Long tests
long-ci: deps ## Run the suites that CI runs after `make test`
	scripts/suites --ci long

release-check: ## Run the stale suites of tests/suites.toml, oldest first: MINUTES=60 SUITES="long-page long-day" FRESH=1
	@scripts/suites $(if $(filter-out 0,$(FRESH)),--fresh) $(if $(MINUTES),--minutes $(MINUTES)) $(SUITES)

test-views: deps ## Open every view of the web pages in Chromium, and work through a shift, the counter and allergies
	$(BUILD_TESTED)
	scripts/test-pages $(TARGET)/debug/brigade --quiet test_views.py test_shift.py test_counter.py test_allergy.py test_printer.py

long-compatibility: deps ## Run the last release's examples against this release: LAST_RELEASE=commit
	$(BUILD_TESTED)
	scripts/test-last-release $(TARGET)/debug/brigade $(LAST_RELEASE)

long-simulate: deps ## Simulate kitchens in virtual time: SEEDS=10000 FROM=0, or SEED=17 for a single run
	SEEDS=$(SEEDS) $(TEST) $(if $(SEED)$(filter-out file,$(origin SEEDS)),,--config .cargo/simulate.toml) --quiet --test simulation -- --nocapture every_order_ends

long-layouts: deps ## Simulate each ready-made line with faults: SEEDS=1000 FROM=0, or SEED=17 for a single run
	SEEDS=$(SEEDS) $(TEST) --quiet --test simulation -- --nocapture --test-threads 1 layouts::

long-logs: deps ## Replay logs that the last release has simulated, and compare each entry's effects: SEEDS=60 LAST_RELEASE=commit
	SEEDS=$(if $(filter file,$(origin SEEDS)),60,$(SEEDS)) scripts/compare-logs $(LAST_RELEASE)

long-recovery: deps ## Check that kitchens cook again after faults, without a person: SEEDS=500 FROM=0, or SEED=17 ONLY=random_faults
	SEEDS=$(SEEDS) $(TEST) --quiet --test simulation -- --nocapture --test-threads 1 $(or $(ONLY),recovery::)

long-failures: deps ## Run every failure of one device, and of two on one side, without a cook; CASE=17 traces one pair
	$(TEST) --quiet --test simulation -- --nocapture --test-threads 1 --ignored $(if $(CASE),failures::every_pair,failures::)

long-failovers: release-build ## Run the real program on simulated machines, with faults: SEEDS=10000 FROM=0
	CHAOS_PROGRAM=$(abspath $(TARGET))/release/brigade FAILOVER_SEEDS=$(SEEDS) $(TEST) --test system -- --nocapture every_failover_ends

long-cuts: release-build ## Cut each service between each pair of simulated machines: CUT_S=60 STEP=1 FROM=0
	CHAOS_PROGRAM=$(abspath $(TARGET))/release/brigade CUT_S=$(or $(CUT_S),60) CUT_STEP=$(or $(STEP),1) \
		$(TEST) --test system -- --nocapture every_partial_fault

long-breakage: deps ## Make each task of a node panic and hang, on simulated machines: STEP=1 FROM=0
	BREAK_STEP=$(or $(STEP),1) $(TEST) --test system -- --nocapture every_broken_task

long-single: $(if $(CHAOS_PROGRAM),deps,release-build) ## Give one simulated node each fault of a link or a setting: STEP=1 FROM=0 ONLY=Printer SAMPLE=20 SEED=7; CASE=17 traces one
	CHAOS_PROGRAM=$(abspath $(or $(CHAOS_PROGRAM),$(TARGET)/release/brigade)) TABLE_STEP=$(or $(STEP),1) \
		$(TEST) --test system -- --nocapture every_fault_of_one_node

long-slowness: deps ## Cook on slow simulated nodes at real speed, and for an hour on jittery links
	$(TEST) --test system -- --nocapture --ignored slow_nodes_keep jittery_links_cause

long-busy: deps ## Cook beside four busy processes, without a restart or an alarm: BUSY_MINUTES=30
	$(TEST) --test system -- --nocapture --ignored busy_machine_causes

long-week: deps ## Run a chain of six kitchens for a week in virtual time: SEED=17
	WEEK_SEED=$(SEED) $(TEST) --quiet --test week -- --nocapture every_order_of_a_week

long-books: deps ## Compare a shop's, the backend's and the kitchens' books after a month in virtual time: SEED=17
	WEEK_SEED=$(SEED) $(TEST) --quiet --test week -- --ignored --nocapture books_of_a_month

long-restores: deps ## Restore a backend and its kitchens in virtual time, and check every order: SEEDS=1000 FROM=0
	RUSH_SEEDS=$(SEEDS) RUSH_FROM=$(FROM) $(TEST) --quiet --test week -- --nocapture restores

long-chaos: deps ## Cause random failures in a kitchen: MINUTES=10 SEED=7, or KILLS=200 to kill only leaders
	BRIGADE_NEEDS_MOSQUITTO=1 CHAOS_MINUTES=$(MINUTES) CHAOS_SEED=$(SEED) CHAOS_KILLS=$(KILLS) \
		$(TEST) --test system chaos::random -- --ignored --nocapture

long-fleet: deps ## Run three kitchens with a main backend, and make processes and the database fail: ORDERS=500 SEED=7 POLLED=true
	FLEET_ORDERS=$(ORDERS) FLEET_SEED=$(SEED) FLEET_POLLED=$(POLLED) $(TEST) --test system random_kills -- --ignored --nocapture
	$(if $(filter true,$(POLLED)),,BRIGADE_NEEDS_POSTGRES=1 $(TEST) --test system -- --ignored fleet::pickup:: fleet::database:: fleet::serverless::)

long-replica: deps ## Hold a replica to its limits for memory and a witness's catch-up; needs an idle machine
	$(TEST) --lib -- --ignored --nocapture large_archive_scan
	$(TEST) --test storage -- --ignored --nocapture --test-threads 1

long-rabbitmq: deps ## Cook through RabbitMQ 4, alone and as a cluster, and kill the leader and a broker node; needs micromamba or conda
	RABBITMQ_PREFIX=$$(scripts/find-rabbitmq) && export RABBITMQ_PREFIX && $(TEST) --test system rabbitmq -- --ignored --test-threads 1

long-fuzz: deps ## Mutate order files, menus, times, JSON, imports and device output: SECONDS=600 for each, SEED=7
	FUZZ_SECONDS=$(or $(SECONDS),600) FUZZ_SEED=$(or $(SEED),$(shell date +%s)) $(TEST) --quiet --lib --test light -- --nocapture fuzzed_

long-pooler: deps ## Run two backend instances behind PgBouncer in transaction mode
	PGBOUNCER=$$(scripts/find-pgbouncer) && export PGBOUNCER && BRIGADE_NEEDS_POSTGRES=1 $(TEST_LIGHT) --test backend pgbouncer -- --ignored

long-recording: deps ## Check that the backend benchmark's kitchens behave like a real one; UPDATE_GOLDEN=1 records it again
	$(BUILD_TESTED)
	$(TEST) --bin brigade-bench -- --ignored --nocapture recording

long-upgrade: deps ## Build the last release, and upgrade a cooking kitchen and its backend from it: LAST_RELEASE=commit; needs root
	old=$$(scripts/build-release $(LAST_RELEASE)) && FLEET_OLD_PROGRAM=$$old $(TEST) --test system fleet::upgrade -- --ignored --nocapture
	old=$$(scripts/build-release $(LAST_RELEASE)) && OLD_PROGRAM=$$old $(TEST_LIGHT) --test backend last_release:: -- --ignored
	$(BUILD_TESTED)
	old=$$(scripts/build-release $(LAST_RELEASE)) && OLD_PROGRAM=$$(realpath $$old) \
		$(INSTALL_TEST) conversion last_release_is_upgraded_and_returns_and_new_node_gets_a_snapshot

long-day: deps ## Cook the busiest day of an export in the demo, with ten killed leaders and two unattended jams: FILE=orders.csv SPEED=30 AWAY=300
	DAY_FILE=$(FILE) DAY_SPEED=$(SPEED) DAY_AWAY=$(AWAY) $(TEST) --test system whole_day -- --ignored --nocapture

long-later: deps ## Simulate orders for later at 80% load, and measure their punctuality
	$(TEST) --test simulation later:: -- --ignored --nocapture

long-power: deps ## Simulate power cuts in kitchens under load: ROUNDS=100 SEED=7
	POWER_ROUNDS=$(or $(ROUNDS),100) POWER_SEED=$(or $(SEED),$(shell date +%s)) $(TEST) --test system -- --nocapture every_acknowledged_order

long-month: deb ## Live through a month on machines with systemd: an upgrade, reboots, wrong clocks, a new router, a theft and a fire; needs root
	scripts/test-month $(ARTIFACTS) $(MONTH_RELEASE)

long-rollout: deps ## Upgrade a polled kitchen with the packages, on machines with systemd: a broken one, a good one and a power cut; needs root
	$(BUILD_TESTED) --workspace --bins
	scripts/deb $(TARGET)/rollout $(TARGET)/debug
	INSTALL_PATIENCE_S=240 scripts/test-month $(TARGET)/rollout $(LAST_RELEASE) rollout upgrade_polled_kitchen

long-trials: deps ## Upgrade a kitchen on machines with systemd, go back, and try programs that exit, hang or cannot lead; needs root
	$(BUILD_TESTED) --workspace --bins
	scripts/deb $(TARGET)/rollout $(TARGET)/debug
	INSTALL_PATIENCE_S=400 scripts/test-month $(TARGET)/rollout $(LAST_RELEASE) trials no_program_stops_the_kitchen

long-trial-cuts: deps ## The same as long-trials, with a power cut at each step; needs root
	$(BUILD_TESTED) --workspace --bins
	scripts/deb $(TARGET)/rollout $(TARGET)/debug
	INSTALL_PATIENCE_S=400 scripts/test-month $(TARGET)/rollout $(LAST_RELEASE) trials no_power_cut_during_a_trial_stops_the_kitchen

long-robots: deps ## Pair, commission, reboot, upgrade and purge robots with the packages, on machines with systemd; needs root
	$(BUILD_TESTED) --workspace --bins --examples
	RUST_CAMERA=$(abspath $(TARGET))/debug/examples/paired $(INSTALL_TEST) firmware rust_example_pairs_and_inspects
	scripts/deb $(TARGET)/robots $(TARGET)/debug
	python3 -B tests/python/install/boxes.py $(TARGET)/month/base
	ROBOT_PACKAGES=$(abspath $(TARGET))/robots BOX_BASE=$(abspath $(TARGET))/month/base \
		$(INSTALL_TEST) integrator robots_go_from_bare_machine_to_purge

long-arm64: deps ## Let an arm64 robot cook, and an arm64 node take over from x86 nodes, in an emulator; needs root
	@scripts/install-deps arm64 test
	$(BUILD_TESTED)
	$(MAKE) deb-arm64 PROFILE=debug
	ARM64_PACKAGES=$(abspath $(TARGET))/arm64/packages $(INSTALL_TEST) arm64 emulated_robot_cooks_and_emulated_node_takes_over

long-procedures: deps ## Replace a node, the keys, the router and the backend, upgrade and restore, in random orders and with every option: ROUNDS=5 FROM=1; needs root
	$(BUILD_TESTED)
	for seed in $$(seq $(or $(FROM),1) 1000000 | head -n $(or $(ROUNDS),5)); do \
		echo "seed $$seed"; \
		SEED=$$seed $(INSTALL_TEST) procedures all_procedures_keep_alarms_and_backups || exit; \
	done

long-backups: deps ## Take daily backups for 60 simulated days, on a disk of the documented size; needs root
	$(BUILD_TESTED)
	$(INSTALL_TEST) disk sixty_days_of_backups_refuse_no_order

long-conform: deps ## Test the conformance kit with 87 devices that each break one rule
	BRIGADE_NEEDS_MOSQUITTO=1 $(TEST) --test conform -- --ignored --nocapture --test-threads 1

long-adapter: deps ## Check all three forms of `brigade robot` against every rule, and kill each 200 times: SEED=7
	ADAPTER_SEED=$(SEED) $(TEST) --test system robot:: -- --ignored --nocapture --test-threads 1

long-stops: deps ## Stop arms and ovens in every way, through each interface, and time their halt: ONLY="arm lock"
	$(BUILD_TESTED)
	PYTHONPATH=$(CURDIR)/clients/python/src python3 -B tests/python/stops/table.py $(TARGET)/debug/brigade $(ONLY)

long-api: deps ## Send generated requests to the kitchen and backend APIs: SECONDS=120 SEED=7 PHASES=fuzzing
	$(BUILD_TESTED)
	API_SECONDS=$(SECONDS) API_SEED=$(SEED) API_PHASES=$(PHASES) scripts/api-test

long-page: deps ## Test the web pages in Chromium, and save screenshots in target/page: ONLY=hand_out selects tests by name
	$(BUILD_TESTED)
	scripts/test-pages $(TARGET)/debug/brigade -k "$(ONLY)"

long-camera: deps ## Test the camera with its real model in a kitchen, and save screenshots in target/camera; installs PyTorch
	$(BUILD_TESTED)
	@scripts/install-deps page
	tests/python/camera/run $(TARGET)/debug/brigade $(TARGET)/camera

long-monitoring: deps ## Check the metrics, alerts and dashboard with promtool
	scripts/with-promtool $(TEST_LIGHT) --test repository -- monitoring::

long-mutants: deps ## Apply each deliberate defect and run the test that must catch it: DEFECTS="lease-ignored no-fence-check"
	scripts/mutants $(DEFECTS)

## Examples
examples: deps ## Test the Python package, and the shell, Universal Robots, Modbus, camera and Square examples
	$(BUILD_TESTED)
	scripts/test-examples $(TARGET)/debug/brigade light

example-opcua: deps ## Test the OPC UA example
	$(BUILD_TESTED)
	scripts/test-examples $(TARGET)/debug/brigade opcua

example-ros: deps ## Test the ROS 2 example
	$(BUILD_TESTED)
	scripts/test-examples $(TARGET)/debug/brigade ros2

example-micropython: deps ## Test the oven in MicroPython; needs root, and micromamba or conda
	$(BUILD_TESTED) --workspace --bins
	MICROPYTHON=$$(scripts/find-micropython) && export MICROPYTHON CONFORM=$(abspath $(TARGET))/debug/brigade-conform && \
		$(INSTALL_TEST) firmware oven_passes_the_conformance_kit && \
		$(INSTALL_TEST) firmware oven_bakes_through_a_killed_leader_and_follows_a_rotation

example-mujoco: mujoco-deps ## Test the MuJoCo example; to skip the build, give PROGRAM=path/to/brigade
	$(if $(PROGRAM),,$(BUILD_TESTED))
	examples/mujoco/python.sh tests/python/examples/run.py $(MUJOCO_PROGRAM) test_mujoco

demo-mujoco: mujoco-deps $(if $(PROGRAM),,build) ## Cook with two arms in a physics engine, and kill the leader
	examples/mujoco/python.sh examples/mujoco/demo.py $(MUJOCO_PROGRAM)

film-mujoco: mujoco-deps $(if $(PROGRAM),,build) ## Record that demo, and render the README's film of it; needs libosmesa6
	MUJOCO_GL=osmesa examples/mujoco/python.sh examples/mujoco/film.py $(MUJOCO_PROGRAM) docs/images/arms.gif

mujoco-deps:
	@$(if $(PROGRAM),,scripts/install-deps examples mujoco)

film: release-build ## Record a demo, and generate the README's animation from it
	python3 scripts/film/record.py $(TARGET)/release/brigade $(TARGET)/film
	python3 scripts/film/draw.py $(TARGET)/film docs/images/failover.svg

## Benchmarks
bench: deps ## Measure commands applied per second, and the quality and speed of scheduling
	$(CARGO) bench

# The reason travels in the environment, so that neither Make nor the shell interprets it.
bench-instructions: export BENCH_REASON := $(value REASON)
bench-instructions: ## Count instructions, and fail if a count is 5% above its record; REASON='text' records the changes
	@scripts/install-deps valgrind
	$(CARGO) build --release --locked --package brigade --package brigade-bench
	$(TARGET)/release/brigade-bench instructions --profiles $(TARGET)/callgrind $${BENCH_REASON:+"--record=$$BENCH_REASON"}
unexport REASON

bench-schedule: deps ## Compare schedules with their lower bounds; ONLY=pass measures only the speed
	$(CARGO) bench --bench schedule -- $(ONLY)

bench-system: deps ## Benchmark orders and failovers against etcd, NATS and RabbitMQ: TRIALS=50
	$(CARGO) build --release --locked --package brigade --package brigade-bench
	$(TARGET)/release/brigade-bench --trials $(or $(TRIALS),10) --svg $(TARGET)/plots

bench-faults: deps ## Measure failovers after nine faults, beside etcd: TRIALS=200 ROWS=4,5; needs root, etcd, nftables and strace
	$(CARGO) build --release --locked --package brigade --package brigade-bench
	$(ISOLATED) $(TARGET)/release/brigade-bench faults --trials $(or $(TRIALS),200) $(if $(ROWS),--rows $(ROWS))

bench-witness: deps ## Measure orders and failovers with a witness that is 80 ms away; needs root
	$(CARGO) build --release --locked --package brigade
	$(ISOLATED) python3 -B tests/python/install/run.py $(TARGET)/release/brigade witness_times measure

bench-archive: deps ## Measure the restart and replacement of a replica with 1,000,000 archived orders; needs 15 GB in FIGURES_DIR
	$(TEST) --lib million_archived_orders -- --ignored --nocapture

bench-outages: deps ## Count the pizzas that outages of different lengths cost, in virtual time
	$(TEST) --test simulation -- --ignored --nocapture outages

bench-report: deps ## Cook the busiest day of an export in virtual time, and measure its report and its replay: FILE=orders.csv
	DAY_FILE=$(abspath $(FILE)) $(TEST) --test simulation -- --ignored --nocapture busiest_day_of_export

bench-page: release-build ## Measure the pages' first paint, update delay and frame rate; needs an idle machine
	scripts/test-pages $(TARGET)/release/brigade -m speed --capture no

## Packages
release-build: deps ## Build the optimised programs
	$(CARGO) build --release --locked $(PACKAGED) --package brigade-check-history

image: release-build ## Build the container image brigade:latest
	scripts/image brigade:latest

deb: release-build ## Build the Debian packages for this machine
	scripts/deb $(ARTIFACTS)

deb-arm64: deps ## Build the Debian packages for arm64 on another kind of machine; PROFILE=debug is quicker
	programs=$$(scripts/build-arm64 $(or $(PROFILE),release) $(PACKAGED)) && scripts/deb $(TARGET)/arm64/packages "$$programs"

compose-test: deps ## Build the image from source, run docker-compose.yml and kill its containers; needs root
	python3 -B tests/python/compose/run.py $(TARGET)/compose $(PROFILES)

kubernetes-test: deps ## Validate the Kubernetes manifests, and run their pods as processes; needs root
	$(BUILD_TESTED)
	scripts/kubernetes-test

package-test: deb ## Install, run and remove the Debian package in a separate Debian system; needs root
	python3 tests/python/package/run.py $$(ls $(ARTIFACTS)/brigade_*.deb) $(TARGET)/package

# --debug saves a second release build. The package and the tarball already test the optimised program.
install-test: release ## Run the demo and `init` from the package, the tarball and `cargo install`
	$(CARGO) install --debug --locked --force --git file://$(CURDIR) --root $(TARGET)/installed brigade
	python3 tests/python/package/programs.py $(ARTIFACTS)/brigade_*.deb $(ARTIFACTS)/brigade-*.tar.gz $(TARGET)/installed/bin/brigade

deps:
	@scripts/install-deps
