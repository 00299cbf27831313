//! Programs and files that building and testing need, and the Debian packages that have them.

#[path = "../../src/sys/prerequisites/packages.rs"]
mod for_build;

pub(crate) use for_build::{ALREADY_CHECKED, APT, BUILD, Requirement, missing_packages, multiarch};
use for_build::{CLANG, COMPILER, DBUS, GLIB, GNUTLS, KNET, LINKER, LZMA, PKG_CONFIG, QB, XML, XSLT, ZSTD, require};

/// The crates that need a part of [`BUILD`], by the beginning of their names.
const OF_CRATES: [(&str, &[Requirement]); 10] = [
    ("capi-ccmclient", &[GLIB]),
    // Each library of Corosync or Pacemaker comes with one of these two.
    ("capi-corosync_common", &[QB]),
    ("capi-crmcommon", &[QB]),
    ("glib-sys", &[GLIB]),
    ("libdbus-sys", &[DBUS]),
    ("liblzma-sys", &[LZMA]),
    ("sys-knet", &[CLANG, KNET]),
    ("sys-tls", &[CLANG, GNUTLS]),
    ("sys-xml", &[CLANG, XML, XSLT]),
    ("zstd-sys", &[ZSTD]),
];

/// Returns the part of [`BUILD`] that some crates need.
pub(crate) fn of_crates(crates: &[&str]) -> Vec<Requirement> {
    let mut needed = vec![LINKER, COMPILER, PKG_CONFIG];
    for (beginning, requirements) in OF_CRATES {
        if crates.iter().any(|name| name.starts_with(beginning)) {
            needed.extend(requirements);
        }
    }
    needed
}

/// What building Debian packages needs.
pub(crate) const DEB: [Requirement; 3] =
    [require("dpkg-shlibdeps", "dpkg-dev"), require("strip", "binutils"), require("libplumb.so.2", "libplumb2")];

/// What building RPM packages needs.
pub(crate) const RPM: [Requirement; 3] =
    [require("rpmbuild", "rpm"), require("debugedit", "debugedit"), require("eu-strip", "elfutils")];

/// What the C programs in `capi-tests` need, beside [`STACK`].
pub(crate) const C_PROGRAMS: [Requirement; 12] = [
    require("/usr/include/corosync/cpg.h", "libcpg-dev"),
    require("/usr/include/corosync/cfg.h", "libcfg-dev"),
    require("/usr/include/corosync/cmap.h", "libcmap-dev"),
    require("/usr/include/corosync/quorum.h", "libquorum-dev"),
    require("/usr/include/corosync/votequorum.h", "libvotequorum-dev"),
    require("/usr/include/corosync/sam.h", "libsam-dev"),
    require("/usr/include/corosync/corotypes.h", "libcorosync-common-dev"),
    require("/usr/include/pacemaker/crm/cib.h", "pacemaker-dev"),
    require("c++", "g++"),
    require("/usr/lib/ocf/resource.d/pacemaker/Stateful", "pacemaker-resource-agents"),
    require("openssl", "openssl"),
    require("valgrind", "valgrind"),
];

/// What tests and benchmarks need, beside [`C_PROGRAMS`].
pub(crate) const CHECK: [Requirement; 31] = [
    require("gpg", "gpg"),
    require("gpg-agent", "gpg-agent"),
    require("curl", "curl"),
    require("pcs", "pcs"),
    require("/usr/include/cmocka.h", "libcmocka-dev"),
    require("init", "systemd-sysv"),
    require("corosync", "corosync"),
    require("ip", "iproute2"),
    require("unshare", "util-linux"),
    require("/usr/bin/strace", "strace"),
    require("groff", "groff-base"),
    require("qb-blackbox", "libqb-tools"),
    require("readelf", "binutils"),
    require("corosync-notifyd", "corosync-notifyd"),
    require("corosync-vqsim", "corosync-vqsim"),
    require("crm_diff", "pacemaker-cli-utils"),
    require("/usr/share/pacemaker/pacemaker-3.9.rng", "pacemaker-common"),
    require("/usr/lib/pacemaker/pacemaker-based", "pacemaker"),
    require("/usr/bin/dbus-daemon", "dbus-daemon"),
    require("/usr/include/stdio.h", "libc6-dev"),
    require("lintian", "lintian"),
    require("promtool", "prometheus"),
    require("zsh", "zsh"),
    require("fish", "fish"),
    require("pgrep", "procps"),
    require("/usr/include/uuid/uuid.h", "uuid-dev"),
    require("/usr/libexec/heartbeat/heartbeat", "heartbeat"),
    require("ifconfig", "net-tools"),
    // heartbeat would bring another ping, which counts differently
    require("ping4", "iputils-ping"),
    require("/usr/include/heartbeat/hb_api.h", "libheartbeat2-dev"),
    require("/usr/include/heartbeat/ha_msg.h", "cluster-glue-dev"),
];

/// Up to Debian 13, this program is in `util-linux`, which every system has.
const PIVOT_ROOT: Requirement = require("pivot_root", "util-linux-extra");

/// Packages for virtual hosts with Debian's pacemaker.
pub(crate) const STACK: [Requirement; 10] = [
    PIVOT_ROOT,
    require("corosync", "corosync"),
    require("ip", "iproute2"),
    require("unshare", "util-linux"),
    require("pacemakerd", "pacemaker"),
    require("crm_mon", "pacemaker-cli-utils"),
    require("crm", "crmsh"),
    require("/usr/lib/ocf/resource.d/heartbeat/IPaddr2", "resource-agents"),
    require("ping4", "iputils-ping"),
    // for its agent Filesystem
    require("modprobe", "kmod"),
];

/// What a sandbox runs.
pub(crate) const SANDBOX: [Requirement; 3] = [require("ip", "iproute2"), require("unshare", "util-linux"), PIVOT_ROOT];

/// What the sandbox's tests need, beside [`CHECK`].
pub(crate) const SANDBOX_USERS: [Requirement; 1] = [require("newuidmap", "uidmap")];

/// What the sandbox's long tests run.
pub(crate) const SANDBOX_SERVICES: [Requirement; 10] = [
    require("/usr/lib/ocf/resource.d/heartbeat/pgsqlms", "resource-agents-paf"),
    require("/usr/lib/postgresql/15/bin/postgres", "postgresql-15"),
    require("corosync-qdevice", "corosync-qdevice"),
    require("corosync-qnetd", "corosync-qnetd"),
    require("curl", "curl"),
    require("mariadbd", "mariadb-server"),
    require("nginx", "nginx-light"),
    require("pgrep", "procps"),
    require("pytest-3", "python3-pytest"),
    require("redis-server", "redis-server"),
];

/// What the playground needs, beside [`BUILD`] and [`STACK`].
pub(crate) const PLAYGROUND: [Requirement; 9] = [
    require("/usr/lib/ocf/resource.d/pacemaker/Stateful", "pacemaker-resource-agents"),
    require("bzip2", "bzip2"),
    require("curl", "curl"),
    require("nginx", "nginx-light"),
    require("pcs", "pcs"),
    require("pgrep", "procps"),
    require("script", "bsdutils"),
    require("xmllint", "libxml2-utils"),
    require("xz", "xz-utils"),
];

/// What the linters need, beside [`BUILD`].
pub(crate) const LINT: [Requirement; 3] =
    [require("shellcheck", "shellcheck"), require("pyflakes3", "pyflakes3"), require("mypy", "mypy")];

/// Other software that runs on clusters.
pub(crate) const CLUSTER_SOFTWARE: [Requirement; 22] = [
    require("sos", "sosreport"),
    require("gdb", "gdb"),
    require("/usr/lib/ocf/resource.d/pacemaker/Stateful", "pacemaker-resource-agents"),
    require("pgrep", "procps"),
    require("python3", "python3"),
    require("init", "systemd-sysv"),
    require("/lib/systemd/system/dbus.service", "dbus"),
    require("sbd", "sbd"),
    require("curl", "curl"),
    require("xmllint", "libxml2-utils"),
    require("dpkg-source", "dpkg-dev"),
    require("corosync-notifyd", "corosync-notifyd"),
    require("corosync-qdevice", "corosync-qdevice"),
    require("corosync-qnetd", "corosync-qnetd"),
    require("pcs", "pcs"),
    require("nginx", "nginx-light"),
    require("/usr/lib/postgresql/15/bin/postgres", "postgresql-15"),
    require("/usr/lib/ocf/resource.d/heartbeat/pgsqlms", "resource-agents-paf"),
    require("mariadbd", "mariadb-server"),
    require("bc", "bc"),
    require("redis-server", "redis-server"),
    require("/usr/lib/ocf/resource.d/pacemaker/booth-site", "booth-pacemaker"),
];

/// What pacemaker's tests of its fencer need, beside [`BUILD`].
pub(crate) const FENCING: [Requirement; 8] = [
    require("corosync", "corosync"),
    require("unshare", "util-linux"),
    require("/usr/sbin/fence_watchdog", "pacemaker"),
    require("stonith_admin", "pacemaker-cli-utils"),
    require("/usr/share/pacemaker/api/api-result.rng", "pacemaker-common"),
    require("xmllint", "libxml2-utils"),
    require("dpkg-source", "dpkg-dev"),
    require("/usr/lib/python3/dist-packages/psutil/__init__.py", "python3-psutil"),
];

/// What pacemaker's lab needs, beside [`BUILD`] and [`STACK`].
pub(crate) const LAB: [Requirement; 5] = [
    require("/usr/include/pacemaker/crm/lrmd.h", "pacemaker-dev"),
    require("dpkg-source", "dpkg-dev"),
    require("/usr/bin/python3", "python3"),
    require("iptables", "iptables"),
    require("killall", "psmisc"),
];

/// What the tests of the web page need, beside a cluster.
pub(crate) const BROWSER: [Requirement; 2] = [require("chromium", "chromium"), require("curl", "curl")];

/// What the tests of the web page's layout need, beside [`CHECK`].
pub(crate) const WEBDRIVER: [Requirement; 2] =
    [require("chromium", "chromium"), require("chromedriver", "chromium-driver")];

/// What the drill needs, beside [`STACK`]. The path of libfaketime itself depends on the processor.
pub(crate) const DRILL: [Requirement; 2] = [require("pkill", "procps"), require("faketime", "faketime")];

/// What builds the C examples, beside [`CHECK`].
pub(crate) const EXAMPLES: [Requirement; 2] = [require("cmake", "cmake"), require("meson", "meson")];

/// What makes a Debian system.
pub(crate) const DEBOOTSTRAP: [Requirement; 2] = [
    require("debootstrap", "debootstrap"),
    require("/usr/share/keyrings/debian-archive-keyring.gpg", "debian-archive-keyring"),
];

/// What a build for arm64 needs, beside [`BUILD`].
pub(crate) const ARM64: [Requirement; 1] = [require("ld.lld", "lld")];

/// What makes the images of members with their own kernels.
pub(crate) const MACHINES: [Requirement; 2] = [require("mke2fs", "e2fsprogs"), require("patchelf", "patchelf")];

/// A program whose package can't be installed beside the others. It is only unpacked.
pub(crate) const UNPACKED: Requirement = require("usr/sbin/pacemaker-remoted", "pacemaker-remote");

/// Returns the package that has a program.
pub(crate) fn find_package(program: &str) -> Option<&'static str> {
    BUILD
        .iter()
        .chain(&DEB)
        .chain(&C_PROGRAMS)
        .chain(&CHECK)
        .chain(&STACK)
        .chain(&CLUSTER_SOFTWARE)
        .chain(&DRILL)
        .chain(&FENCING)
        .chain(&LAB)
        .chain(&DEBOOTSTRAP)
        .chain(&ARM64)
        .chain(&MACHINES)
        .find(|requirement| requirement.file == program)
        .map(|requirement| requirement.package)
}
