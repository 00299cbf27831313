//! Prepares a user's configuration for a scenario.
//!
//! The playground's rehearsal replaces whatever would really run. This module adds what a comparison needs: the suite's node
//! names, short intervals, and nothing that is random or was turned off for the moment.

use super::configuration::{MEMBERS, Real};
use core_xml::Form;
use playground::{
    cib_file,
    rehearsal::{self, Rewriter},
};
use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
    sync::LazyLock,
};
use testkit::scheduler_cases::DEBIAN;
use xtask::{Result, packages};

/// The beginning of a scenario's name that names one of upstream's scheduler cases.
pub(super) const PREFIX: &str = "real=";

/// Settings that would keep the cluster idle, make it wait, or describe the user's hardware.
const UNUSED: &str = "standby maintenance maintenance-mode stop-all-resources is-managed \
    dc-deadtime load-threshold transition-delay crmd-transition-delay cluster-recheck-interval \
    start-delay interval-origin timeout failure-timeout \
    have-watchdog fence-reaction cluster-infrastructure cluster-name \
    pcmk_host_list pcmk_host_map pcmk_host_check pcmk_delay_max pcmk_delay_base";

impl Real {
    /// Reads one of upstream's scheduler cases. Downloads them the first time.
    pub(super) fn of_case(name: &str) -> Result<Real> {
        static SOURCES: LazyLock<Result<PathBuf>> = LazyLock::new(|| packages::pacemaker_source_of(DEBIAN[0]));
        let path = SOURCES.clone()?.join(format!("cts/scheduler/xml/{name}.xml"));
        Real::of_file(&path)
    }

    /// Reads a CIB in one of the forms in which people save it.
    pub(super) fn of_file(path: &Path) -> Result<Real> {
        cib_file::read(path).and_then(|cib| Real::of(&cib)).map_err(|cause| format!("{}: {cause}", path.display()))
    }

    fn of(cib: &str) -> Result<Real> {
        let mut original = Rewriter::new(cib)?;
        let is_device = |primitive| original.agent_part(primitive, "class") == "stonith";
        let fencing = original.value(original.section("crm_config"), "stonith-enabled").map(str::to_ascii_lowercase);
        let needs_device = !matches!(fencing.as_deref(), Some("false" | "no" | "off" | "0"));
        if needs_device && !original.all("primitive").into_iter().any(is_device) {
            original.add_fence_device();
        }
        let setup = rehearsal::plan(&original.cib.text(original.cib.root(), Form::Formatted))?;
        let members = setup.nodes.len();
        if !(2..=MEMBERS.len()).contains(&members) {
            return Err(format!("it has {members} nodes, and scenarios need 2 to {}", MEMBERS.len()));
        }

        let mut rewriter = Rewriter::new(&setup.cib)?;
        rename_nodes(&mut rewriter, &setup.nodes.iter().map(|node| &*node.name).collect::<Vec<_>>());
        disable_settings(&mut rewriter);
        shorten_intervals(&mut rewriter);

        let mut primitives = rewriter.all("primitive").into_iter();
        let first = primitives.find(|primitive| rewriter.agent_part(*primitive, "class") != "stonith");
        Ok(Real {
            members,
            names: setup.nodes.into_iter().map(|node| node.name).collect(),
            notes: setup.notes,
            xml: rewriter.cib.text(rewriter.section("configuration"), Form::Formatted),
            tickets: rewriter.all("rsc_ticket").into_iter().map(|ticket| rewriter.get(ticket, "ticket")).collect(),
            first_primitive: rewriter.get(first.ok_or("it has no resources")?, "id"),
        })
    }
}

fn rename_nodes(rewriter: &mut Rewriter, names: &[&str]) {
    for element in rewriter.cib.walk(rewriter.cib.root()).nodes().collect::<Vec<_>>() {
        for attribute in ["uname", "node", "value", "target"] {
            let value = rewriter.get(element, attribute);
            if let Some(index) = names.iter().position(|name| name.eq_ignore_ascii_case(&value)) {
                rewriter.cib.set_attribute(element, attribute, MEMBERS[index]);
            }
        }
    }
}

fn disable_settings(rewriter: &mut Rewriter) {
    let pairs = rewriter.all("nvpair");
    let referenced: BTreeSet<String> = pairs.iter().map(|pair| rewriter.get(*pair, "id-ref")).collect();

    for pair in pairs {
        let name = rewriter.get(pair, "name");
        let is_stopped = name == "target-role" && rewriter.get(pair, "value").eq_ignore_ascii_case("stopped");
        if is_stopped || UNUSED.split(' ').any(|unused| unused == name) {
            if referenced.contains(&rewriter.get(pair, "id")) {
                rewriter.disable(pair);
            } else {
                // This frees the id, which the cluster and its tools use when they set the option again.
                rewriter.cib.remove(pair);
            }
        }
    }
}

fn shorten_intervals(rewriter: &mut Rewriter) {
    for operations in rewriter.all("operations") {
        // The monitors of a resource need different intervals.
        let mut milliseconds = 3500;
        for operation in rewriter.below(operations, "op") {
            rewriter.cib.set_attribute(operation, "timeout", "60s");
            rewriter.cib.remove_attributes(operation, |name| matches!(name, "start-delay" | "interval-origin"));
            if rewriter.get(operation, "interval").contains(|digit| matches!(digit, '1'..='9')) {
                rewriter.cib.set_attribute(operation, "interval", &format!("{milliseconds}ms"));
                milliseconds += 250;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Real;

    #[test]
    fn a_configuration_gets_the_nodes_of_the_suite_and_keeps_its_agents() {
        let real = Real::of(include_str!("../../../../../xtask/playground/src/files/every-kind.xml")).unwrap();
        assert_eq!(real.members, 4);
        assert!(real.xml.contains("uname=\"n2\""));
        assert!(!real.xml.contains("\"Beta.example.com\""));
        assert!(real.xml.contains("type=\"fence_external_ipmi\""));
    }
}
