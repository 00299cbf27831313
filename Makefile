# make                 builds for release, and stages the result in target/stage
# make demo            shows two virtual nodes, and a virtual IP that survives a power loss (as root)
# make playground      starts three virtual nodes to play with (as root); CIB=backup.xml rehearses yours
#
# make test            runs the tests that need neither root nor upstream, like cargo test
# make lint            runs rustfmt, clippy, rustdoc and the linters for scripts
# make check           runs the tests for each change; as root, installs packages, but enables no service
# make ci              also runs the linters, the packages' tests and some real clusters
# make release-check   runs all that a release needs, for hours; goes on where it was
# make suites          lists all suites with their settings
# make suite NAME=soak runs one of them; ONLY= selects its tests
# make results         shows the newest result of each suite
# make setup           installs and downloads what system tests need, for running them with cargo
# make bench           measures upstream beside Systole
#
# make deb             builds Debian packages in target/deb; SIGNING_KEY= signs their repository
# make tarball         packs the sources and those of all crates in target/tarball
# make install         installs; DESTDIR= prefix= libdir= sbindir= includedir= sysconfdir=
#                      localstatedir= mandir= unitdir= daemondir=
# make uninstall       removes the installed files; needs the same settings
# make clean           removes the target folder

CARGO ?= cargo
NEED_CARGO = @command -v $(CARGO) >/dev/null || { echo "cargo is missing: install Rust 1.90 or later, https://rustup.rs" >&2; exit 1; };
RUN = $(CARGO) run --quiet --profile demo --package
XTASK = $(NEED_CARGO) $(if $(SYSTOLE_XTASK),"$(SYSTOLE_XTASK)",$(RUN) xtask --)
LAYOUT = --destdir "$(DESTDIR)" --prefix "$(prefix)" --libdir "$(libdir)" --sbindir "$(sbindir)" \
	--includedir "$(includedir)" --sysconfdir "$(sysconfdir)" --localstatedir "$(localstatedir)" \
	--mandir "$(mandir)" --unitdir "$(unitdir)" --daemondir "$(daemondir)"

# Sets, suites and aliases of xtask/suites.txt. make passes their settings in the environment.
SUITES = check ci release-check everything test lint audit bench browser clusters compare coverage drill fencing figures fuzz lab \
	machines moments msrv pacemaker parity repeats sanitize sim soak traps

all:
	$(XTASK) build

help:
	@sed -n '/^#/!q; s/^# \?//p' Makefile

demo:
	@echo "Building the demo's driver"
	$(NEED_CARGO) $(RUN) playground -- demo

playground:
	$(NEED_CARGO) $(RUN) playground -- playground --cib="$$CIB"

$(SUITES):
	$(XTASK) run $@

suite:
	$(XTASK) run $(or $(NAME),$(error NAME is missing; make suites lists the names))

suites:
	@sed -n 's/^# suite/suite  /; /^[a-z]/p' xtask/suites.txt; echo; cat xtask/settings.txt

results setup tarball:
	$(XTASK) $@

deb:
	$(XTASK) $@ --key="$$SIGNING_KEY"

install uninstall:
	$(XTASK) $@ $(LAYOUT)

clean:
	$(CARGO) clean

.PHONY: all help demo playground $(SUITES) suite suites results setup tarball deb install uninstall clean
