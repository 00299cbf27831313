# Builds the RPM packages of the version $1 in the directory $0, from its systole.spec and the files that are built already.
mkdir "$0/SOURCES"
tar -c --transform "s,^,systole-$1/," COPYRIGHT LICENSES Makefile conf man packaging | xz -0 > "$0/SOURCES/systole-$1.tar.xz"
cd "$0"
sed -i '/^make$/d; s/^cargo run .* -- /"$SYSTOLE_XTASK" /' systole.spec

# Debian's rpm lacks these settings of Red Hat's.
sed -i 's/^%prep/%debug_package\n\n&/' systole.spec
set -- -D '_unitdir /usr/lib/systemd/system' -D '_sysusersdir /usr/lib/sysusers.d' -D '_rundir /run' \
  -D '_debugsource_packages 1' -D '_debuginfo_subpackages 1' -D '_missing_build_ids_terminate_build 1'
rpmbuild -bb --nodeps "$@" -D "_topdir $0" -D '_binary_payload w1.zstdio' systole.spec > log 2>&1 || { tail log >&2; exit 1; }

for package in RPMS/*/systole-standalone-* RPMS/*/systole-debuginfo-*; do
  rpm2archive --nocompression - < "$package" | tar -x --wildcards '*/pacemaker-controld*'
done
where_is_main() { gdb --batch -ex 'info line controld/src/main.rs:1' "$1" 2>&1; }
where_is_main usr/libexec/pacemaker/pacemaker-controld | grep -i 'no symbol table\|no source file\|no line'
where_is_main usr/lib/debug/usr/libexec/pacemaker/pacemaker-controld*.debug | grep 'src/daemons/controld/src/main.rs'
