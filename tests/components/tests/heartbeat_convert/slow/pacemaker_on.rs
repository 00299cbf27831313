//! Runs pacemaker over Heartbeat's media, configured only by ha.cf.

use crate::slow::hosts::{self, ADDRESS, await_address, has_address};
use testkit::heartbeat::{HEARTBEAT, HeartbeatHosts, Origin, ha_cf};

const HA_CF: &str = "keepalive 500ms\ndeadtime 5\ninitdead 30\npacemaker on\n\
    ucast e0 10.77.0.1\nucast e0 10.77.0.2\nmcast e1 239.0.0.7 694 1 0\n";

/// Returns a configuration with an address that prefers n1.
fn configuration() -> String {
    format!(
        r#"<configuration>
             <resources>
               <primitive id="address" class="ocf" provider="heartbeat" type="IPaddr2">
                 <instance_attributes id="a"><nvpair id="ip" name="ip" value="{ADDRESS}"/></instance_attributes>
               </primitive>
             </resources>
             <constraints><rsc_location id="home" rsc="address" node="n1" score="10"/></constraints>
           </configuration>"#
    )
}

/// Waits until the same membership of pacemaker has both nodes.
fn await_pair(cluster: &HeartbeatHosts) {
    for host in [0, 1] {
        cluster.await_success(host, "crm_mon -1 | grep -F 'Online: [ n1 n2 ]'");
    }
}

/// Checks that corosync runs without a socket that could send a packet.
fn assert_only_heartbeat_has_network_sockets(cluster: &HeartbeatHosts, host: usize) {
    let network = cluster.output(host, "ss --all --numeric --processes --udp --tcp --raw --packet");
    assert!(network.contains("\"heartbeat\"") && !network.contains("\"corosync\""), "{network}");
    assert!(cluster.output(host, "ss --all --processes --unix").contains("\"corosync\""));
}

#[test]
fn address_survives_a_split_a_clean_stop_and_a_power_loss() {
    let Some(mut cluster) = hosts::boot() else { return };
    cluster.configure(&(ha_cf(2) + HA_CF), "");
    cluster.output(1, "[ $(hostname) = n2 ] && hostname N2"); // ha.cf ignores the case of names
    start_pair(&cluster);
    (0..2).for_each(|host| assert_only_heartbeat_has_network_sockets(&cluster, host));

    cluster.lan().split(&[0]);
    await_address(&cluster, 1);
    cluster.lan().heal_all();
    await_pair(&cluster);
    cluster.await_success(1, &format!("! {}", has_address()));
    await_address(&cluster, 0);

    cluster.stop(0);
    cluster.output(0, &format!("! {} && ! pgrep -r D,R,S 'corosync|pacemaker'", has_address()));
    await_address(&cluster, 1);
    cluster.start(0, Origin::Systole);
    await_address(&cluster, 0);
    cluster.output(1, &format!("! {}", has_address()));

    cluster.power_off(0);
    await_address(&cluster, 1);

    // Without Heartbeat, corosync would take itself for the last node.
    cluster.output(1, "kill -KILL $(cat /run/heartbeat.pid)");
    cluster.await_success(1, "! pgrep -r D,R,S -x corosync");
}

/// Starts n1 and n2 with the address on n1.
fn start_pair(cluster: &HeartbeatHosts) {
    (0..2).for_each(|host| hosts::install_systole(cluster, host));
    (0..2).for_each(|host| cluster.start(host, Origin::Systole));
    await_pair(cluster);
    cluster.output(0, "crm_attribute -n stonith-enabled -v false && corosync-cfgtool -R");
    cluster.output(0, &format!("cibadmin --modify --xml-text '{}'", configuration()));
    await_address(cluster, 0);
}

#[test]
fn a_clean_stop_after_a_crash_stops_the_address() {
    let Some(cluster) = hosts::boot() else { return };
    cluster.configure(&(ha_cf(2) + HA_CF), "");
    start_pair(&cluster);
    cluster.output(0, "kill -KILL $(cat /run/heartbeat.pid)");
    cluster.await_success(0, &format!("{HEARTBEAT} -s; [ $? = 1 ]"));
    cluster.start(0, Origin::Systole);
    cluster.await_status(0, 0, "active");
    cluster.stop(0);
    cluster.output(0, &format!("! {} && ! pgrep -r D,R,S 'corosync|pacemaker'", has_address()));
    await_address(&cluster, 1);
}

#[test]
fn attributes_stay_with_their_nodes_when_a_node_joins() {
    let Some(cluster) = hosts::boot() else { return };
    let configure = |nodes: &str| {
        let settings = format!("node {nodes}\nkeepalive 500ms\ndeadtime 5\ninitdead 30\npacemaker on\nbcast e0\n");
        cluster.configure(&ha_cf(2).replace("node n1 n2\n", &settings), "");
    };
    configure("n1 n2");
    start_pair(&cluster);
    cluster.output(0, "crm_attribute -N n2 -n site -v east -l forever");
    cluster.await_success(1, "grep east /var/lib/pacemaker/cib/cib.xml");
    for host in [0, 1] {
        cluster.stop(host);
        // release 0.1.0+901 has the ids only in the CIB
        cluster.output(host, "rm -f /var/lib/heartbeat/nodeids");
    }

    configure("n1 n2 n0");
    cluster.output(2, "[ $(hostname) = n3 ] && hostname n0");
    hosts::install_systole(&cluster, 2);
    (0..3).for_each(|host| cluster.start(host, Origin::Systole));
    cluster.await_success(2, "crm_mon -1 | grep -F 'Online: [ n0 n1 n2 ]'");
    assert_eq!(cluster.output(2, "crm_node -l | sort"), "1 n1 member\n2 n2 member\n3 n0 member\n");
    assert_eq!(cluster.output(2, "crm_attribute -N n2 -n site -Gq -l forever"), "east\n");
}
