# Commands for building, testing and installing Systole. src/xtask does the work (cargo run -p xtask -- help).
#
#   make                 builds for release and stages the result below the target folder
#   make demo            shows two virtual nodes on this machine, and an address that survives a power loss (as root)
#   make check           runs the tests, on Debian 12; as root, installs the Debian packages that it needs
#                        ONLY=clippy: only the parts whose names contain this text
#   make sim             simulates clusters with faults, and fencers alone; SEEDS=1000: number of seeds; FROM=0: the first seed
#                        TRACE=1: prints every event of the seed FROM; FIGURES=1: measures the cost of forming rings instead
#   make moments         tries each disturbance at each moment of each operation, on simulated clusters
#                        ONLY=switch/*/long: only cases whose names begin so; ONLY=switch/degraded/long/dc-power/3 prints all events
#   make traps           puts known mistakes into a copy of the sources; the simulation must notice each
#                        ONLY=quorum: only those whose names contain this text
#   make compare         runs only the C programs and Debian's tools, on the staged files; ONLY=cpg: the programs of one folder
#   make fuzz            runs the fuzzers; TARGET=totem_ring: only one target; SECONDS=20: the time for each target
#   make clusters        runs clusters of the reference and Systole with all faults, a build for arm64, and the soak test: about
#                        two hours
#   make soak            runs only the soak test, which finds leaks of descriptors and memory; MINUTES=30
#   make pacemaker       runs Debian's pacemaker and quorum device on Systole's and mixed clusters (as root)
#                        ONLY=long: only the long tests that make check leaves out
#                        ONLY=ffa: only the cluster with these members; ONLY=paf or booth: only PostgreSQL with PAF, or booth
#                        ONLY=tools: only pacemaker's cts-cli; ONLY=sessions: crmsh and pcs; ONLY=waits: crm_resource --wait
#                        ONLY=upgrade: only that from Debian 12 to 13; ONLY=regression: only Debian 13's cts-exec and cts-fencing
#                        ONLY=guide: only the commands in the guides to the first cluster and to the libraries
#                        ONLY=forecasts: only the comparison of check, preview and why with real clusters
#                        ONLY=incidents: only that of the journal of cluster-status with ten incidents
#                        ONLY=service: only the unit of cluster-status, under systemd; ONLY=sbd: only sbd on a remote node
#                        ONLY=flight: only faults while an operation is under way; ONLY=flight-demotion: one of these trials
#   make drill           runs random administration and faults on clusters of real daemons (as root); SEEDS=12; FROM=0
#                        MEMBERS=rrr: on the reference; SCRIPT=steps.sh: the steps that a failed seed has left
#   make machines        runs the Debian packages on emulated machines with systemd, a watchdog and DRBD (as root)
#                        ONLY=watchdog: only this trial; others are systemd, disks, handlers, heartbeat and standalone
#   make fencing         runs pacemaker's own tests of its fencer on Systole's (as root); ONLY=topology: only some of them
#   make lab             runs pacemaker's own CTS lab on clusters of Systole (as root); ONLY=Remote: tests whose names begin so
#   make repeats         repeats a fault on clusters of two nodes (as root); ROUNDS=50
#                        ONLY=split: they lose contact, and one must survive; ONLY=failover: the one with the address loses power
#   make browser         opens the page of cluster-status in Chromium during a failover (as root)
#   make bench           compares the reference with Systole and saves the tables in target/bench
#                        ONLY=alone: corosync on one node; ONLY=ring: rings (as root); ONLY=cib: CIB managers;
#                        ONLY=execd: executors (as root); ONLY=fenced: fencers (as root); ONLY=scheduler: schedulers
#                        ONLY=tools: pacemaker's tools (as root); ONLY=ais: AIS calls beside CPG messages (as root)
#                        ONLY=heartbeat: pairs of Heartbeat (as root); ONLY=faults: rings on sick networks (as root)
#                        ONLY=faults FIGURE=mixed: with one node of the reference; FIGURE=large: a power loss among 32 nodes
#                        FIGURE=start, death, plain or encrypted: only these figures of rings; the table is printed, not saved
#                        ONLY=scheduler FIGURE=slow: only the cases for which the reference needs ten minutes;
#                        FIGURE=3.0.0: against Debian 13's scheduler
#   make deb             builds Debian packages in target/deb; see docs/guide/install.md
#   make tarball         packs the sources and those of all crates in target/tarball
#   make install         installs; DESTDIR= prefix= libdir= sbindir= includedir= sysconfdir= localstatedir= mandir= unitdir=
#   make uninstall       removes the installed files; needs the same settings as make install
#   make clean           removes the target folder

DESTDIR ?=
prefix ?=
libdir ?=
sbindir ?=
includedir ?=
sysconfdir ?=
localstatedir ?=
mandir ?=
unitdir ?=
TARGET ?=
SECONDS ?= 20
SEEDS ?=
FROM ?= 0
TRACE ?=
ONLY ?=
FIGURE ?=
FIGURES ?=
MINUTES ?= 30

CARGO ?= cargo
PROFILE = dev
XTASK = @command -v $(CARGO) >/dev/null || { echo "cargo is missing: install Rust 1.90 or later, https://rustup.rs" >&2; exit 1; }; $(RUN)
RUN = $(CARGO) run --quiet --profile $(PROFILE) --package xtask --
LAYOUT = --destdir "$(DESTDIR)" --prefix "$(prefix)" --libdir "$(libdir)" --sbindir "$(sbindir)" \
	--includedir "$(includedir)" --sysconfdir "$(sysconfdir)" --localstatedir "$(localstatedir)" \
	--mandir "$(mandir)" --unitdir "$(unitdir)"

all:
	$(XTASK) build

demo: PROFILE = demo
demo clusters deb tarball:
	$(XTASK) $@

# With a test among its targets, cargo gives xtask's dependencies the features that all tests need, and builds them only once.
check pacemaker: RUN = $(CARGO) build --bin xtask --test manual && "$(TARGET_FOLDER)/debug/xtask"
TARGET_FOLDER = $(shell $(CARGO) metadata --format-version 1 --no-deps | sed 's/.*"target_directory":"\([^"]*\)".*/\1/')

check:
	$(XTASK) check --only "$(ONLY)"

soak:
	$(XTASK) clusters --only soak --soak-minutes "$(MINUTES)"

compare:
	$(XTASK) compare $(if $(ONLY),--only "$(ONLY)")

fencing lab machines moments pacemaker traps:
	$(XTASK) $@ --only "$(ONLY)"

bench:
	$(XTASK) bench $(if $(ONLY),--only "$(ONLY)") --figure "$(FIGURE)"

fuzz:
	$(XTASK) fuzz --target "$(TARGET)" --seconds "$(SECONDS)"

browser:
	$(XTASK) browser

repeats:
	$(XTASK) repeats $(if $(ONLY),--only "$(ONLY)") $(if $(ROUNDS),--rounds "$(ROUNDS)")

drill:
	$(XTASK) drill --from "$(FROM)" $(if $(SEEDS),--seeds "$(SEEDS)") $(if $(MEMBERS),--members "$(MEMBERS)") \
		$(if $(SCRIPT),--script "$(SCRIPT)")

sim:
	$(XTASK) sim --from "$(FROM)" $(if $(SEEDS),--seeds "$(SEEDS)") $(if $(TRACE),--trace) $(if $(FIGURES),--figures)

install uninstall:
	$(XTASK) $@ $(LAYOUT)

clean:
	$(CARGO) clean

.PHONY: all deb tarball demo check compare clusters soak pacemaker machines fencing lab fuzz browser repeats drill sim moments traps bench install uninstall clean
