# Commands for building, testing and installing Systole. src/xtask does the work (cargo run -p xtask -- help).
#
#   make                 builds for release and stages the result below the target folder
#   make demo            shows two virtual nodes on this machine, and a virtual IP that survives a power loss (as root)
#   make playground      starts three virtual nodes to play with (as root); CIB=backup.xml rehearses your own cluster
#   make check           runs the tests; as root, installs the Debian packages that it needs, but enables no service.
#                        On other systems than Debian 12, it works in a Debian 12 root below target
#   make test            runs the tests that need neither root nor upstream; ONLY=controller selects test programs
#   make lint            runs rustfmt, clippy, rustdoc and the linters for scripts
#   make everything      runs all suites, which takes hours; after an interruption or a failure, it goes on where it was
#   make release-check   runs each kind of suite on the release build of one commit; see CONTRIBUTING.md
#   make help            prints this text, the table of suites, and their settings
#   make deb             builds Debian packages in target/deb; SIGNING_KEY= signs their repository; see docs/guide/install.md
#   make tarball         packs the sources and those of all crates in target/tarball
#   make install         installs; DESTDIR= prefix= libdir= sbindir= includedir= sysconfdir= localstatedir= mandir= unitdir=
#                        daemondir=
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
daemondir ?=
TARGET ?=
SECONDS ?= 20
SEEDS ?=
FROM ?= 0
TRACE ?=
ONLY ?=
FIGURE ?=
FIGURES ?=
MINUTES ?= 30
TEST_BUILD ?=
STAGED ?=
BUILD = $(if $(TEST_BUILD),--test-build) $(if $(STAGED),--staged)

CARGO ?= cargo
XTASK = @command -v $(CARGO) >/dev/null || { echo "cargo is missing: install Rust 1.90 or later, https://rustup.rs" >&2; exit 1; }; \
	$(if $(SYSTOLE_XTASK),"$(SYSTOLE_XTASK)",$(RUN))
RUN = $(CARGO) run --quiet --package xtask --
LAYOUT = --destdir "$(DESTDIR)" --prefix "$(prefix)" --libdir "$(libdir)" --sbindir "$(sbindir)" \
	--includedir "$(includedir)" --sysconfdir "$(sysconfdir)" --localstatedir "$(localstatedir)" \
	--mandir "$(mandir)" --unitdir "$(unitdir)" --daemondir "$(daemondir)"

all:
	$(XTASK) build

help:
	@sed -n '/^#/!q; s/^# \?//p' Makefile; echo; cat src/xtask/suites.txt

demo playground: RUN = $(CARGO) run --quiet --profile demo --no-default-features --package xtask --
audit demo lint sanitize tarball:
	$(XTASK) $@

deb:
	$(XTASK) $@ --key="$$SIGNING_KEY"

msrv release-check:
	$(XTASK) $@ --minimum-rust="$$MINIMUM_RUST"

playground:
	$(XTASK) $@ --cib="$$CIB"

browser:
	$(XTASK) $@ $(BUILD)

# With a test among its targets, cargo gives xtask's dependencies the features that all tests need, and builds them only once.
check test lint pacemaker sanitize release-check: RUN = $(CARGO) build --bin xtask --test manual && "$(TARGET_FOLDER)/debug/xtask"
TARGET_FOLDER = $(shell $(CARGO) metadata --format-version 1 --no-deps | sed 's/.*"target_directory":"\([^"]*\)".*/\1/')

check test:
	$(XTASK) $@ --only "$(ONLY)"

soak:
	$(XTASK) clusters $(BUILD) --only soak --soak-minutes "$(MINUTES)"

compare:
	$(XTASK) compare $(if $(ONLY),--only "$(ONLY)")

machines:
	$(XTASK) $@ $(BUILD) --only "$(ONLY)"

everything fencing moments traps:
	$(XTASK) $@ --only "$(ONLY)"

clusters lab pacemaker:
	$(XTASK) $@ $(BUILD) --only "$(ONLY)"

bench figures:
	$(XTASK) $@ $(if $(ONLY),--only "$(ONLY)") --figure "$(FIGURE)"

fuzz:
	$(XTASK) fuzz --target "$(TARGET)" --seconds "$(SECONDS)"

repeats:
	$(XTASK) repeats $(BUILD) $(if $(ONLY),--only "$(ONLY)") $(if $(ROUNDS),--rounds "$(ROUNDS)")

drill:
	$(XTASK) drill $(BUILD) --from "$(FROM)" $(if $(SEEDS),--seeds "$(SEEDS)") $(if $(MEMBERS),--members "$(MEMBERS)") \
		$(if $(SCRIPT),--script "$(SCRIPT)")

parity:
	$(XTASK) parity $(BUILD) --cib="$$CIB" --only "$(ONLY)" --from "$(FROM)" $(if $(SEEDS),--seeds "$(SEEDS)")

sim:
	$(XTASK) sim --from "$(FROM)" $(if $(SEEDS),--seeds "$(SEEDS)") $(if $(TRACE),--trace) $(if $(FIGURES),--figures)

install uninstall:
	$(XTASK) $@ $(LAYOUT)

clean:
	$(CARGO) clean

.PHONY: all help audit msrv sanitize release-check everything deb tarball demo playground check test lint compare clusters soak pacemaker machines fencing lab fuzz browser repeats drill parity sim moments traps bench figures install uninstall clean
