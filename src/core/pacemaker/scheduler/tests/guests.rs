//! Resources on guests, where the reference decides badly.

use core_cib_model::values::DateTime;
use core_scheduler::{Events, Settings, inject, schedule};
use core_status::{Input, Status};
use core_xml::{Document, Limits};

/// A group that can run on guests only, when everything is stopped.
const CIB: &str = "\
<cib have-quorum='1'>
  <configuration>
    <crm_config>
      <cluster_property_set id='options'><nvpair id='fencing' name='stonith-enabled' value='false'/></cluster_property_set>
    </crm_config>
    <nodes><node id='1' uname='node1'/><node id='2' uname='node2'/></nodes>
    <resources>
      <primitive id='vm1' class='ocf' provider='heartbeat' type='VirtualDomain'>
        <meta_attributes id='meta1'><nvpair id='remote1' name='remote-node' value='guest1'/></meta_attributes>
      </primitive>
      <primitive id='vm2' class='ocf' provider='heartbeat' type='VirtualDomain'>
        <meta_attributes id='meta2'><nvpair id='remote2' name='remote-node' value='guest2'/></meta_attributes>
      </primitive>
      <group id='web'>
        <primitive id='ip' class='ocf' provider='heartbeat' type='IPaddr2'/>
        <primitive id='apache' class='ocf' provider='heartbeat' type='apache'/>
      </group>
    </resources>
    <constraints>
      <rsc_location id='not-1' rsc='web' node='node1' score='-INFINITY'/>
      <rsc_location id='not-2' rsc='web' node='node2' score='-INFINITY'/>
    </constraints>
  </configuration>
  <status>
    <node_state id='1' uname='node1' in_ccm='true' crmd='online' join='member' expected='member'/>
    <node_state id='2' uname='node2' in_ccm='true' crmd='online' join='member' expected='member'/>
  </status>
</cib>";

fn read(cib: Document) -> Status {
    Status::read(Input::new(cib, DateTime::from_timestamp(0), core_types::Release::OLDEST))
}

/// The reference starts the members on different guests, because it does not know the names of guests that are down.
#[test]
fn a_group_starts_on_one_guest() {
    let cib = Document::parse(CIB, Limits::default()).unwrap();
    let summary = schedule(read(cib), Settings::default()).summary();
    let place = |name: &str| {
        let line = summary.iter().find(|line| line.split_whitespace().nth(1) == Some(name));
        line.and_then(|line| line.split_once('(')).map(|(_, place)| place.trim())
    };
    assert_eq!(place("apache"), Some("guest1 )"), "{summary:#?}");
    assert_eq!(place("ip"), place("apache"));
}

/// Returns the nodes on which `vm1` must stop before its failed guest counts as fenced. It runs on node1, and has further `results`.
fn hosts_before_fencing(results: &[&str], disabled: &str) -> Vec<String> {
    let device = "<resources><primitive id='power' class='stonith' type='fence_apc'/>";
    let options = format!("value='true'/><nvpair id='switch' name='disabled-safeguards' value='{disabled}'");
    let cib = CIB.replace("value='false'", &options).replace("<resources>", device);
    let cib = Document::parse(&cib, Limits::default()).unwrap();
    let results = ["vm1_start_0@node1=0", "guest1_start_0@node1=0", "vm1_monitor_10000@node1=1"].iter().chain(results);
    let events = Events { results: results.map(ToString::to_string).collect(), ..Events::default() };
    let (cib, _) = inject(&read(cib.clone()), cib, &events, 1000).unwrap();

    let graph = schedule(read(cib), Settings::default()).write_graph(0);
    let named = |parent, key| {
        graph.walk(parent).nodes().filter(|it| graph.attribute(*it, "operation_key") == Some(key)).collect::<Vec<_>>()
    };
    let is_fencing =
        |synapse: &_| !named(graph.child(*synapse, Some("action_set")).unwrap(), "stonith-guest1-reboot").is_empty();
    let fencing = graph.elements(graph.root()).find(is_fencing).expect("the guest is fenced");

    let hosts = named(fencing, "vm1_stop_0").into_iter().filter_map(|stop| graph.attribute(stop, "on_node"));
    let mut hosts: Vec<_> = hosts.map(str::to_owned).collect();
    hosts.sort_unstable();
    hosts
}

#[test]
fn guests_stop_everywhere_prevents_a_recovery_while_the_guest_may_run() {
    let second_copy = ["vm1_start_0@node2=0"];

    assert_eq!(hosts_before_fencing(&second_copy, "GuestsStopEverywhere").len(), 1);
    assert_eq!(hosts_before_fencing(&second_copy, "none"), ["node1", "node2"]);
}

#[test]
fn guests_stop_everywhere_leaves_a_guest_with_one_host_alone() {
    for disabled in ["GuestsStopEverywhere", "none"] {
        assert_eq!(hosts_before_fencing(&[], disabled), ["node1"]);
    }
}
