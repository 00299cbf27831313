//! What a cluster says about itself in the XML of `crm_mon`, and in a transition graph that may follow it.

use quick_xml::{Reader, events::Event};
use scenario::{Configuration, Host, Role, Snapshot};
use std::collections::BTreeSet;

#[derive(Debug, Default)]
pub(super) struct Status {
    pub(super) dc: Option<Host>,
    /// The nodes that have joined.
    pub(super) online: BTreeSet<Host>,
    /// The failed operations, each with its node.
    pub(super) failures: BTreeSet<String>,
    /// Nodes, each with its own state or with a resource that is active there.
    pub(super) shown: BTreeSet<(String, String)>,
    /// What the judge needs.
    pub(super) snapshot: Snapshot,
}

impl Status {
    /// Returns `None` if the text is not XML.
    pub(super) fn parse(xml: &str, configuration: &Configuration) -> Option<Status> {
        let mut reader = Reader::from_str(xml);
        let mut status = Status::default();
        let [mut id, mut role] = [String::new(), String::new()];
        // A graph names its actions again as the inputs of others.
        let mut is_input = false;
        loop {
            let element = match reader.read_event().ok()? {
                Event::Start(element) | Event::Empty(element) => element,
                Event::Eof => return Some(status),
                _ => continue,
            };
            let value = |name: &str| {
                let attribute = element.try_get_attribute(name).ok().flatten();
                attribute.map_or_default(|found| found.value.into_owned())
            };
            let host = Host::named(&value("name"));
            let snapshot = &mut status.snapshot;

            match element.name().0 {
                "current_dc" => status.dc = host,
                "resource" => [id, role] = ["id", "role"].map(value),
                "failure" => {
                    status.failures.insert(format!("{} on {}", value("op_key"), value("node")));
                }
                "node" if !value("cached").is_empty() => {
                    status.shown.insert((value("name"), format!("{id} {role}")));
                    let role = if matches!(&*role, "Promoted" | "Master") { Role::Promoted } else { Role::Started };
                    snapshot.roles.extend(configuration.resource(&id).zip(host).map(|place| (place, role)));
                }
                "node" => {
                    let states = ["online", "standby", "unclean", "pending"].into_iter();
                    let states = states.filter(|state| value(state) == "true");
                    status.shown.extend(states.map(|state| (value("name"), state.to_owned())));
                    if value("online") == "true" && value("pending") != "true" {
                        status.online.extend(host);
                        let hosts =
                            if value("unclean") == "false" { &mut snapshot.online } else { &mut snapshot.unclean };
                        hosts.extend(host);
                    }
                }
                "ban" => snapshot.bans.extend(configuration.banned_by(&value("id"))),
                name @ ("action_set" | "inputs") => is_input = name == "inputs",
                "rsc_op" | "crm_event" if !is_input => {
                    snapshot.actions.push(format!("{} on {}", value("operation_key"), value("on_node")));
                }
                _ => {}
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use scenario::{Resource, Scenario};

    #[test]
    fn a_snapshot_has_online_nodes_the_agents_resources_and_real_actions() {
        let scenario = Scenario::parse("test".as_ref(), "resources store\ncheck").unwrap();
        let snapshot = Status::parse(
            "<pacemaker-result><nodes><node name='n1' online='true' pending='false' unclean='false'/>
             <node name='n2' online='true' pending='true' unclean='false'/></nodes><resources>
             <clone><resource id='store' role='Promoted'><node name='n1' cached='true'/></resource><resource id='store' role='Stopped'/></clone>
             <resource id='power' role='Started'><node name='n2' cached='true'/></resource></resources></pacemaker-result>
             <transition_graph><synapse><action_set><rsc_op operation_key='spare_start_0' on_node='n1'/></action_set>
             <inputs><trigger><rsc_op operation_key='spare_stop_0' on_node='n2'/></trigger></inputs></synapse>
             <synapse><action_set><pseudo_event operation_key='stores_start_0'/></action_set></synapse></transition_graph>",
            &scenario.configuration,
        )
        .expect("valid XML").snapshot;
        assert_eq!(snapshot.online, [Host(0)].into());
        assert_eq!(snapshot.roles, [((Resource::Store, Host(0)), Role::Promoted)].into());
        assert_eq!(snapshot.actions, ["spare_start_0 on n1"]);
    }
}
