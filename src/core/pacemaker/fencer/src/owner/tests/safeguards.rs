//! Each safeguard of the fencer, turned on and off.

use super::*;
use core_messages::departure::Safeguards;

/// Creates a cluster in which n1 is the usual delegate and n2 the alternative.
fn pair(disabled: &str, usual: Device) -> Cluster {
    let unverified = working("a").change(|offer| offer.verified = false);
    let mut cluster = Cluster::new([("n1", vec![usual]), ("n2", vec![unverified])]);
    for node in cluster.nodes.values_mut() {
        node.owner.set_safeguards(Safeguards::parse(disabled));
    }
    cluster
}

fn fence_twice(cluster: &mut Cluster) {
    for client in ["c", "d"] {
        cluster.fence("n1", client, "off", "n3");
        cluster.advance(6.0);
    }
}

#[test]
fn hung_delegates_come_last_prevents_that_every_attempt_times_out() {
    for (disabled, is_on) in [("all", false), ("none", true)] {
        let mut cluster = pair(disabled, Device::new("a", Behaviour::TimesOut));
        fence_twice(&mut cluster);
        assert_eq!(cluster.is_success("d"), Some(is_on));
        assert_eq!(cluster.has_logged("rule=HungDelegatesComeLast"), is_on);
    }
}

#[test]
fn hung_delegates_come_last_leaves_a_delegate_whose_alternative_is_frozen() {
    for disabled in ["all", "none"] {
        let mut cluster = pair(disabled, Device::new("a", Behaviour::TimesOut));
        cluster.nodes.get_mut("n2").unwrap().answers = false;
        fence_twice(&mut cluster);
        assert_eq!(cluster.used, ["n1: off n3 a"; 2]);
    }
}

/// Returns how often n3 is rebooted if a second client asks for that before the agent has exited.
fn count_reboots(disabled: &str, returns_meanwhile: bool) -> usize {
    let mut cluster = pair(disabled, working("a").lasting(5));
    cluster.fence("n1", "c", "reboot", "n3");
    cluster.advance(3.0);
    if returns_meanwhile {
        cluster.join("n3", vec![]);
        cluster.kill("n3");
    }

    cluster.fence("n1", "d", "reboot", "n3");
    cluster.advance(10.0);
    assert_eq!(cluster.is_success("d"), Some(true));
    cluster.used.len()
}

#[test]
fn returned_nodes_are_fenced_again_prevents_a_success_for_an_earlier_boot() {
    assert_eq!(["all", "none"].map(|disabled| count_reboots(disabled, true)), [1, 2]);
}

#[test]
fn returned_nodes_are_fenced_again_leaves_requests_for_the_same_loss() {
    assert_eq!(["all", "none"].map(|disabled| count_reboots(disabled, false)), [1, 1]);
}
