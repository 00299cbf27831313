//! What both tests need on their hosts.

use testkit::{heartbeat::HeartbeatHosts, library, needs};

/// The address that moves.
pub(crate) const ADDRESS: &str = "10.77.0.100";
/// The host that is no node, and uses the address.
pub(crate) const CLIENT: usize = 2;

/// Boots two nodes and the client, on two networks. Returns `None` if the test is skipped.
pub(crate) fn boot() -> Option<HeartbeatHosts> {
    let files = ["/usr/sbin/pacemakerd", "/usr/sbin/crm_mon", "/usr/bin/ping", "/usr/sbin/ifconfig"];
    needs::has_files(&files, "pacemaker pacemaker-cli-utils iputils-ping net-tools")
        .then(|| HeartbeatHosts::boot(3, 2))?
}

/// Replaces Debian's daemons of corosync and pacemaker with Systole's.
pub(crate) fn install_systole(cluster: &HeartbeatHosts, host: usize) {
    for name in ["corosync", "pacemakerd"] {
        cluster.install(host, &library::program(name), &format!("/usr/sbin/{name}"), 0o755);
    }
    for name in ["attrd", "based", "controld", "execd", "fenced", "schedulerd"].map(|name| format!("pacemaker-{name}"))
    {
        cluster.install(host, &library::program(&name), &format!("/usr/lib/pacemaker/{name}"), 0o755);
    }
}

/// Returns a command that succeeds on the host with [`ADDRESS`].
pub(crate) fn has_address() -> String {
    format!("ip -o address | grep -F ' {ADDRESS}/'")
}

/// Waits until a host has the address, and the client reaches it.
pub(crate) fn await_address(cluster: &HeartbeatHosts, host: usize) {
    cluster.await_success(host, &has_address());
    cluster.await_success(CLIENT, &format!("ping -c1 -W1 {ADDRESS}"));
}
