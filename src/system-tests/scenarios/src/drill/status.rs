//! What a cluster says about itself, according to Debian's tools.

use quick_xml::{Reader, events::Event};
use scenario::{Host, Resource, Role, Snapshot};
use xtask::Result;

/// Prints the status, and the transition that the reference's scheduler wants. It runs on the DC, whose time of day counts.
pub(super) const QUERY: &str = "crm_mon --output-as=xml &&
crm_simulate --live-check --quiet --save-graph /run/drill/graph.xml >/dev/null && cat /run/drill/graph.xml";

/// Reads the output of [`QUERY`].
pub(super) fn parse_snapshot(output: &str) -> Result<Snapshot> {
    let mut reader = Reader::from_str(output);
    let mut snapshot = Snapshot::default();
    let mut parents: Vec<String> = Vec::new();
    let mut resource = None;
    loop {
        let (element, has_children) = match reader.read_event().map_err(|error| format!("invalid status: {error}"))? {
            Event::Start(element) => (element, true),
            Event::Empty(element) => (element, false),
            Event::End(_) => {
                parents.pop();
                continue;
            }
            Event::Eof => return Ok(snapshot),
            _ => continue,
        };
        let value = |name: &str| {
            element.try_get_attribute(name).ok().flatten().map(|found| found.value.into_owned()).unwrap_or_default()
        };
        match (parents.last().map_or("", String::as_str), element.name().0) {
            ("nodes", "node") if [value("online"), value("pending")] == ["true", "false"] => {
                let hosts = if value("unclean") == "false" { &mut snapshot.online } else { &mut snapshot.unclean };
                hosts.extend(Host::named(&value("name")));
            }
            (_, "resource") => {
                let role =
                    if matches!(&*value("role"), "Promoted" | "Master") { Role::Promoted } else { Role::Started };
                resource = Resource::named(&value("id")).map(|resource| (resource, role));
            }
            ("resource", "node") => {
                let place = resource.zip(Host::named(&value("name")));
                snapshot.roles.extend(place.map(|((resource, role), host)| ((resource, host), role)));
            }
            ("bans", "ban") => snapshot.bans.extend(scenario::banned_by(&value("id"))),
            ("action_set", "rsc_op" | "crm_event") => {
                snapshot.actions.push(format!("{} on {}", value("operation_key"), value("on_node")));
            }
            _ => {}
        }
        parents.extend(has_children.then(|| element.name().0.to_owned()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_snapshot_has_online_nodes_the_agents_resources_and_real_actions() {
        let snapshot = parse_snapshot(
            "<pacemaker-result><nodes><node name='n1' online='true' pending='false' unclean='false'/>
             <node name='n2' online='true' pending='true' unclean='false'/></nodes><resources>
             <clone><resource id='store' role='Promoted'><node name='n1'/></resource><resource id='store' role='Stopped'/></clone>
             <resource id='power' role='Started'><node name='n2'/></resource></resources></pacemaker-result>
             <transition_graph><synapse><action_set><rsc_op operation_key='spare_start_0' on_node='n1'/></action_set>
             <inputs><trigger><rsc_op operation_key='spare_stop_0' on_node='n2'/></trigger></inputs></synapse>
             <synapse><action_set><pseudo_event operation_key='stores_start_0'/></action_set></synapse></transition_graph>",
        )
        .expect("valid XML");
        assert_eq!(snapshot.online, [Host(0)].into());
        assert_eq!(snapshot.roles, [((Resource::Store, Host(0)), Role::Promoted)].into());
        assert_eq!(snapshot.actions, ["spare_start_0 on n1"]);
    }
}
