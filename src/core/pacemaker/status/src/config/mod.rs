//! Reads the configuration: creates nodes and resources, all of them offline and stopped.

mod bundle;
mod clone;
mod container;
mod definition;
mod element;
mod node;
mod remote;
mod resource;
mod template;

pub(crate) use clone::create_instance;
pub(crate) use node::add_node_attributes;
pub(crate) use remote::{Guest, link_remote_node};
pub(crate) use resource::create_generated;

use bundle::read_bundle;
use clone::{make_anonymous, read_clone};
use resource::create_configured;

use crate::{NoQuorumPolicy, Options, Status};
use core_cib_model::options::NO_QUORUM_POLICY;
use core_types::{Level, leading_integer};
use std::collections::BTreeMap;

/// Creates all configured nodes and resources. Resources are sorted by priority; equal ones stay in document order.
pub(crate) fn read(status: &mut Status) {
    note_options(status);
    node::read_nodes(status);
    let guests = if status.input.is_configuration_only { Vec::new() } else { remote::read_remote_nodes(status) };
    resource::read_resources(status);
    guests.into_iter().for_each(|guest| remote::create_guest_connection(status, guest));
    let mut order = status.resources.outermost().to_vec();
    for rsc in &order {
        remote::link_container(status, *rsc);
        link_remote_node(status, *rsc);
    }
    order.sort_by_key(|rsc| std::cmp::Reverse(status[*rsc].priority));
    status.resources.reorder(order);
    read_tags(status);
}

fn read_tags(status: &mut Status) {
    let cib = &status.input.cib;
    let tags = status.input.section("tags").into_iter().flat_map(|section| cib.elements(section));
    for (tag, name) in tags.filter_map(|tag| Some((tag, cib.id(tag)?))) {
        cib.elements(tag).filter_map(|member| cib.id(member)).for_each(|member| status.tags.add(name, member));
    }
}

/// Notes disabled startup probes, an unusual `no-quorum-policy`, and a lack of quorum.
fn note_options(status: &mut Status) {
    const OPTIONS: &str = "unpack_config";
    let Options { startup_probes, fencing_enabled, has_quorum, no_quorum_policy, .. } = status.options;
    if !startup_probes {
        status.note(Level::Info, OPTIONS, |_| "Startup probes: disabled (dangerous)".to_owned());
    }
    let panics = status.options.all.get(NO_QUORUM_POLICY) == NoQuorumPolicy::Suicide;
    let effect = match no_quorum_policy {
        NoQuorumPolicy::Suicide => "On loss of quorum: Fence all remaining nodes",
        NoQuorumPolicy::Ignore => "On loss of quorum: Ignore",
        _ if panics && fencing_enabled => "Resetting no-quorum-policy to 'stop': cluster has never had quorum",
        _ => "",
    };
    if !effect.is_empty() {
        status.note(Level::Notice, OPTIONS, |_| effect.to_owned());
    }
    if !has_quorum && no_quorum_policy != NoQuorumPolicy::Ignore {
        let text = "Fencing and resource management disabled due to lack of quorum";
        status.note(Level::Warning, "cluster_status", |_| text.to_owned());
    }
}

/// Converts capacities to numbers. Invalid ones are 0.
fn parse_utilization(values: &BTreeMap<String, String>) -> BTreeMap<String, i32> {
    let parse = |value: &str| {
        let (number, _) = leading_integer(value)?;
        i32::try_from(number.clamp(i32::MIN.into(), i32::MAX.into())).ok()
    };
    values.iter().map(|(name, value)| (name.clone(), parse(value).unwrap_or(0))).collect()
}

/// Converts names and values into a map of parameters or meta-attributes.
fn to_map<const N: usize>(pairs: [(&str, &str); N]) -> BTreeMap<String, String> {
    pairs.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}
