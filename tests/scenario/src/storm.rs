//! Storms: scenarios in which two to five members have a fault every few seconds, and must recover afterwards.
//!
//! The simulator draws the faults while the cluster runs, so that it can aim them at steps of the protocols.

use crate::{
    configuration::{Configuration, write_set},
    custom::Pairs,
    file::Scenario,
    names::Host,
    step::Step,
    syntax::Text,
    variety::choose_pairs,
};
use std::time::Duration;
use virtual_hosts::random::Random;

/// Options to choose from. None is a cause to stop a resource or to fence a node.
const OPTIONS: [(&str, &[&str]); 5] = [
    ("batch-limit", &["2", "3"]),
    ("concurrent-fencing", &["true", "false"]),
    ("dc-deadtime", &["5s"]),
    ("node-action-limit", &["1"]),
    ("transition-delay", &["100ms", "1s"]),
];
const CLONE_OPTIONS: [(&str, &[&str]); 2] = [("interleave", &["true"]), ("notify", &["true"])];
const OPERATION_DEFAULTS: [(&str, &[&str]); 1] = [("record-pending", &["false"])];

/// Time until a new cluster must run.
const START: Duration = Duration::from_secs(60);
/// Time with faults.
const FAULTS: Duration = Duration::from_secs(90);
/// Time after the faults in which everything must be well again. Nodes may boot, and a last fencing may take its time.
const RECOVERY: Duration = Duration::from_secs(300);
/// Time after which everything must still be well.
const CALM: Duration = Duration::from_secs(20);
/// Time for the repair of a failure that had not been noticed before.
const REPAIR: Duration = Duration::from_secs(10);
/// Time for a failover, which must not depend on the return of the lost node.
const FAILOVER: Duration = Duration::from_secs(30);

const MEMBERS: [&str; 5] = ["n1", "n2", "n3", "n4", "n5"];

/// What differs between the clusters. All have a fence device and the group `service`.
struct Layout {
    members: usize,
    has_alone: bool,
    /// The options of the clone, if there is one.
    clone: Option<Pairs>,
    options: Pairs,
    operation_defaults: Pairs,
}

fn write_primitive(id: &str, interval: u32) -> String {
    format!(
        "<primitive id='{id}' class='ocf' provider='sim' type='Sim'>\
         <operations><op id='{id}-m' name='monitor' interval='{interval}s' timeout='20s'/></operations></primitive>"
    )
}

impl Layout {
    /// Returns the scenario in which this cluster starts, takes the steps `between`, and loses the node with the virtual IP.
    fn into_scenario(self, seed: u64, between: &[(Duration, Step)]) -> Scenario {
        let names = &MEMBERS[..self.members];
        let options = [&[("stonith-enabled", "true"), ("cluster-recheck-interval", "60s")], &self.options[..]].concat();
        let device = format!(
            "<primitive id='power' class='stonith' type='fence_sim'>{}\
             <operations><op id='power-m' name='monitor' interval='60s'/></operations></primitive>",
            write_set("instance_attributes", "power-i", &[("pcmk_host_list", &names.join(" "))])
        );
        let group =
            format!("<group id='service'>{}{}</group>", write_primitive("address", 5), write_primitive("database", 7));

        let mut cib = vec![
            ("crm_config", write_set("cluster_property_set", "cib-bootstrap-options", &options)),
            ("resources", device),
            ("resources", group),
        ];
        cib.extend(self.has_alone.then(|| ("resources", write_primitive("alone", 6))));
        cib.extend(self.clone.map(|options| {
            let options = write_set("meta_attributes", "everywhere-m", &options);
            ("resources", format!("<clone id='everywhere'>{options}{}</clone>", write_primitive("each", 9)))
        }));
        cib.push(("rsc_defaults", write_set("meta_attributes", "d", &[("resource-stickiness", "100")])));
        cib.push(("op_defaults", write_set("meta_attributes", "o", &self.operation_defaults)));

        let nodes: Vec<Host> = names.iter().filter_map(|name| Host::named(name)).collect();
        let mut configuration = Configuration { nodes: nodes.leak(), ..Configuration::default() };
        for (section, element) in cib {
            configuration.custom.add(section, Text(element.leak())).expect("valid XML");
        }

        let address = configuration.resource("address").expect("a member of the group");
        let start = [(Duration::ZERO, Step::AwaitHealth(START))];
        let failover = [(Duration::ZERO, Step::Lose(address)), (Duration::ZERO, Step::AwaitHealth(FAILOVER))];
        Scenario { seed, configuration, steps: [&start, between, &failover].concat(), ..Scenario::default() }
    }
}

impl Scenario {
    /// Returns a seed's storm without its faults, which belong between [`Step::BusyUsers`] and [`Step::Recover`].
    #[must_use]
    pub fn storm(seed: u64) -> Scenario {
        let random = &mut Random::new(seed);
        let layout = Layout {
            members: random.choose(&[2, 3, 3, 5]),
            has_alone: random.permille(700),
            clone: random.permille(700).then(|| choose_pairs(random, &CLONE_OPTIONS)),
            options: choose_pairs(random, &OPTIONS),
            operation_defaults: choose_pairs(random, &OPERATION_DEFAULTS),
        };
        let steps = [
            (Duration::ZERO, Step::BusyUsers),
            (FAULTS, Step::Recover),
            (Duration::ZERO, Step::AwaitHealth(RECOVERY)),
            (CALM, Step::AwaitHealth(REPAIR)),
        ];
        layout.into_scenario(seed, &steps)
    }

    /// Returns only the failover of such a cluster, with two members, all resources and default options.
    #[must_use]
    pub fn failover(seed: u64) -> Scenario {
        let none = Pairs::new;
        Layout { members: 2, has_alone: true, clone: Some(none()), options: none(), operation_defaults: none() }
            .into_scenario(seed, &[])
    }
}
