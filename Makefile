# make                 builds for release, and stages the result in target/stage
# make demo            shows two virtual nodes, and a virtual IP that survives a power loss
# make playground      starts three virtual nodes to play with (as root); CIB=backup.xml rehearses yours
#
# make check           runs the tests for each change; as root, installs packages, but enables no service
# make ci              also runs the linters, the packages' tests and some real clusters
# make release-check   runs all that a release needs, for hours; goes on where it was
# make suites          describes the suites, their parts and settings. Each suite is a target, such as:
#   make test          the tests that need neither root nor upstream, like cargo test
#   make lint          rustfmt, clippy, rustdoc and the linters for scripts
#   make bench         measures upstream beside Systole
# make results         shows the newest result of each part
# make gaps            lists what the upstream that is installed below ROOT= has and Systole lacks
# make store-api       stores the C API of that Pacemaker for the tests
# make setup           installs and downloads what system tests need, for running them with cargo
#
# make deb             builds Debian packages in target/deb; SIGNING_KEY= signs their repository
# make tarball         packs the sources and those of all crates in target/tarball
# make install         installs; DESTDIR= prefix= libdir= sbindir= includedir= sysconfdir=
#                      localstatedir= mandir= unitdir= daemondir=
# make uninstall       removes the installed files; needs the same settings
# make libs            builds only C libraries: all, or those in LIBS="cpg quorum" or LIBS=corosync;
#                      PROGRAMS="corosync corosync-tools" adds programs; PACEMAKER_ABI=2.1 or 3.0
# make install-libs    builds and installs these, with the settings of make install; prefix=/usr/local
# make uninstall-libs  removes them; needs the same settings
# make clean           removes the target folder

CARGO ?= cargo
NEED_CARGO = @command -v $(CARGO) >/dev/null || { echo "cargo is missing: install Rust 1.100 or later, https://rustup.rs" >&2; exit 1; };
RUN = $(CARGO) run --quiet --profile demo --package
XTASK = $(NEED_CARGO) $(if $(SYSTOLE_XTASK),"$(SYSTOLE_XTASK)",$(RUN) xtask --)
LAYOUT = --destdir "$(DESTDIR)" --prefix "$(prefix)" --libdir "$(libdir)" --sbindir "$(sbindir)" \
	--includedir "$(includedir)" --sysconfdir "$(sysconfdir)" --localstatedir "$(localstatedir)" \
	--mandir "$(mandir)" --unitdir "$(unitdir)" --daemondir "$(daemondir)"
SELECTION = --libs "$(LIBS)" --programs "$(PROGRAMS)"

# See xtask/suites.txt. make passes their settings in the environment.
SETS = check ci release-check
SUITES = abi audit bench chaos clusters components debian-testing fuzz guides kernels lint packages parity rings sanitize sim status test traps upstream

all:
	$(XTASK) build

help:
	@sed -n '/^#/!q; s/^# \?//p' Makefile

demo:
	@echo "Building the demo's driver"
	$(NEED_CARGO) $(RUN) playground -- demo

playground:
	$(NEED_CARGO) $(RUN) playground -- playground --cib="$$CIB"

$(SETS) $(SUITES):
	$(XTASK) run $@

suites:
	@cat xtask/help.txt; echo; sed -n 's/^# \(part\)\(  *set\)/\1  \2/p' xtask/suites.txt; grep '^[a-z]' xtask/suites.txt | LC_ALL=C sort

results setup tarball:
	$(XTASK) $@

gaps: all
	$(NEED_CARGO) SYSTOLE_STAGED_BUILD=release $(RUN) system-abi -- "$$ROOT"

store-api:
	$(NEED_CARGO) $(RUN) system-abi -- --store "$$ROOT"

deb:
	$(XTASK) $@ --key="$$SIGNING_KEY"

install uninstall:
	$(XTASK) $@ $(LAYOUT)

libs:
	$(XTASK) $@ $(SELECTION)

install-libs uninstall-libs:
	$(XTASK) $@ $(SELECTION) $(LAYOUT)

clean:
	$(CARGO) clean

.PHONY: all help demo playground $(SETS) $(SUITES) suites results gaps store-api setup tarball deb install uninstall libs install-libs uninstall-libs clean
