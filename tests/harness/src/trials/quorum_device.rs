//! Steps for two members with a quorum device, whose `corosync-qnetd` runs on the client's host.

use super::{Cluster, SHORT_TIMEOUT, TIMEOUT, members, run_script};

/// Creates certificates, and starts `corosync-qnetd` on the client's host and corosync with `corosync-qdevice` on the
/// members. Both members must then count three votes.
pub(super) fn set_up(cluster: &mut Cluster) -> Result<(), String> {
    let server = cluster.client();
    run_script(
        cluster,
        server,
        "mkdir -p /run/corosync-qnetd /etc/corosync/qnetd; chown coroqnetd: /run/corosync-qnetd /etc/corosync/qnetd
         rm -rf /etc/corosync/qnetd/nssdb; corosync-qnetd-certutil -i
         cp /etc/corosync/qnetd/nssdb/qnetd-cacert.crt $0",
    )?;
    for host in members(cluster) {
        cluster.start_corosync(host)?;
        run_script(
            cluster,
            host,
            "mkdir -p /run/corosync-qdevice /etc/corosync/qdevice/net; corosync-qdevice-net-certutil -i -c $0/qnetd-cacert.crt",
        )?;
    }
    let kept = "/etc/corosync/qdevice/net/nssdb";
    run_script(
        cluster,
        0,
        &format!("corosync-qdevice-net-certutil -r -n clusters; cp {kept}/qdevice-net-node.crq $0"),
    )?;
    run_script(
        cluster,
        server,
        "corosync-qnetd-certutil -s -c $0/qdevice-net-node.crq -n clusters
         cp /etc/corosync/qnetd/nssdb/cluster-clusters.crt $0; chown -R coroqnetd: /etc/corosync/qnetd",
    )?;
    run_script(
        cluster,
        0,
        &format!("corosync-qdevice-net-certutil -M -c $0/cluster-clusters.crt; cp {kept}/qdevice-net-node.p12 $0"),
    )?;
    run_script(cluster, 1, "corosync-qdevice-net-certutil -m -c $0/qdevice-net-node.p12")?;
    cluster.spawn_background(server, "qnetd", &["corosync-qnetd", "-f"])?;
    members(cluster)
        .into_iter()
        .try_for_each(|host| cluster.spawn_background(host, "qdevice", &["corosync-qdevice", "-f"]))?;
    cluster.wait_until(TIMEOUT, "three votes of three on both hosts", |cluster| {
        members(cluster).iter().all(|host| quorum_status(cluster, *host).contains("Total votes:      3\n"))
    })
}

/// Returns the output of `corosync-quorumtool -s` on a host. Empty if the tool cannot be run.
fn quorum_status(cluster: &Cluster, host: usize) -> String {
    cluster.run(host, SHORT_TIMEOUT, &["corosync-quorumtool", "-s"]).map_or_default(|output| output.stdout)
}

/// Cuts the two members off from each other. Only `n1` must stay quorate, because `ffsplit` favours the lowest node id.
/// They must form one ring again when the network heals.
pub(super) fn split_members(cluster: &mut Cluster) -> Result<(), String> {
    cluster.lan().cut_direction(0, 0, 1);
    cluster.lan().cut_direction(0, 1, 0);
    cluster.wait_until(TIMEOUT, "n1 alone is quorate, n2 is not", |cluster| {
        let (first, second) = (quorum_status(cluster, 0), quorum_status(cluster, 1));
        let alone = |output: &str, word: &str| output.contains("Nodes:            1\n") && output.contains(word);
        alone(&first, "Quorate:          Yes") && alone(&second, "Quorate:          No")
    })?;
    cluster.lan().heal_all();
    cluster.await_ring(&members(cluster))
}
