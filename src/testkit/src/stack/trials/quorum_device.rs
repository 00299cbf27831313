//! Steps for two members with a quorum device, whose `corosync-qnetd` runs on the client's host.

use super::{SHORT_TIMEOUT, Stack, TIMEOUT, members, run_script};

/// Creates certificates, and starts `corosync-qnetd` on the client's host and corosync with `corosync-qdevice` on the
/// members. Both members must then count three votes.
pub(super) fn set_up(stack: &mut Stack) -> Result<(), String> {
    let server = stack.client();
    run_script(
        stack,
        server,
        "mkdir -p /run/corosync-qnetd /etc/corosync/qnetd; chown coroqnetd: /run/corosync-qnetd /etc/corosync/qnetd
         rm -rf /etc/corosync/qnetd/nssdb; corosync-qnetd-certutil -i
         cp /etc/corosync/qnetd/nssdb/qnetd-cacert.crt $0",
    )?;
    for host in members(stack) {
        stack.start_corosync(host).map_err(|error| error.to_string())?;
        run_script(
            stack,
            host,
            "mkdir -p /run/corosync-qdevice /etc/corosync/qdevice/net; corosync-qdevice-net-certutil -i -c $0/qnetd-cacert.crt",
        )?;
    }
    let kept = "/etc/corosync/qdevice/net/nssdb";
    run_script(stack, 0, &format!("corosync-qdevice-net-certutil -r -n clusters; cp {kept}/qdevice-net-node.crq $0"))?;
    run_script(
        stack,
        server,
        "corosync-qnetd-certutil -s -c $0/qdevice-net-node.crq -n clusters
         cp /etc/corosync/qnetd/nssdb/cluster-clusters.crt $0; chown -R coroqnetd: /etc/corosync/qnetd",
    )?;
    run_script(
        stack,
        0,
        &format!("corosync-qdevice-net-certutil -M -c $0/cluster-clusters.crt; cp {kept}/qdevice-net-node.p12 $0"),
    )?;
    run_script(stack, 1, "corosync-qdevice-net-certutil -m -c $0/qdevice-net-node.p12")?;
    stack.spawn_background(server, "qnetd", &["corosync-qnetd", "-f"])?;
    members(stack)
        .into_iter()
        .try_for_each(|host| stack.spawn_background(host, "qdevice", &["corosync-qdevice", "-f"]))?;
    stack.wait_until(TIMEOUT, "three votes of three on both hosts", |stack| {
        members(stack).iter().all(|host| quorum_status(stack, *host).contains("Total votes:      3\n"))
    })
}

/// Returns the output of `corosync-quorumtool -s` on a host. Empty if the tool cannot be run.
fn quorum_status(stack: &Stack, host: usize) -> String {
    stack.run(host, SHORT_TIMEOUT, &["corosync-quorumtool", "-s"]).map(|output| output.stdout).unwrap_or_default()
}

/// Cuts the two members off from each other. Only `n1` must stay quorate, because `ffsplit` favours the lowest node id.
/// They must form one ring again when the network heals.
pub(super) fn split_members(stack: &mut Stack) -> Result<(), String> {
    stack.lan().cut_direction(0, 0, 1);
    stack.lan().cut_direction(0, 1, 0);
    stack.wait_until(TIMEOUT, "n1 alone is quorate, n2 is not", |stack| {
        let (first, second) = (quorum_status(stack, 0), quorum_status(stack, 1));
        let alone = |output: &str, word: &str| output.contains("Nodes:            1\n") && output.contains(word);
        alone(&first, "Quorate:          Yes") && alone(&second, "Quorate:          No")
    })?;
    stack.lan().heal_all();
    stack.await_ring(&members(stack))
}
