//! Cuts the power of each node of ten clusters. What `cluster-status check` has predicted must happen.

use super::{Lab, TIMEOUT, items};
use serde_json::Value;
use std::{collections::BTreeSet, thread, time::Duration};
use testkit::{
    cluster::{DEBIAN, Member, SYSTOLE, conf::TWO_NODES},
    lan::host_name,
};
use xtask::{Result, stage::Stage};

/// Time for which the predicted state must last. The cluster has noticed the loss and acted on it by then.
const HOLD: Duration = Duration::from_secs(12);

const POWER: &str = "primitive power POWER pcmk_host_list='n1 n2 n3'";
const SHOP: &str = "primitive db NOTED op monitor interval=60\nprimitive web NOTED op monitor interval=60
    colocation web-with-db inf: web db\norder db-first db web";
const REPLICATED: &str = "primitive db NOTED op monitor interval=60 op monitor interval=59 role=Promoted\nprimitive web NOTED
    clone dbs db meta promotable=true\ncolocation web-with-db inf: web dbs:Promoted\norder db-first dbs:promote web:start
    node 1: n1 attributes master-db=30\nnode 2: n2 attributes master-db=20\nnode 3: n3 attributes master-db=10";
const SIZED: &str = "property placement-strategy=utilization\nprimitive a NOTED utilization memory=3
    primitive b NOTED utilization memory=3\nprimitive c NOTED utilization memory=3
    node 1: n1 utilization memory=4\nnode 2: n2 utilization memory=4";

/// A cluster, and what the check must find.
pub(super) struct Case {
    pub(super) name: &'static str,
    pub(super) members: &'static [Member],
    quorum: &'static str,
    configuration: &'static [&'static str],
    /// A part of the finding about its hidden weakness. Empty if it survives each loss.
    weakness: &'static str,
}

const fn case(
    name: &'static str,
    members: &'static [Member],
    configuration: &'static [&'static str],
    weakness: &'static str,
) -> Case {
    Case { name, members, quorum: "", configuration, weakness }
}

pub(super) const CASES: [Case; 10] = [
    case("colocation", &[DEBIAN; 3], &[POWER, SHOP], ""),
    Case { quorum: TWO_NODES, ..case("two nodes", &[SYSTOLE; 2], &[POWER, SHOP], "") },
    case("promotion", &[DEBIAN, SYSTOLE, DEBIAN], &[POWER, REPLICATED], ""),
    case(
        "groups and clones",
        &[SYSTOLE; 3],
        &[
            POWER,
            "primitive a NOTED\nprimitive b NOTED\ngroup g a b\nprimitive fs NOTED\nclone all fs
        order fs-first all g\nprimitive solo NOTED\ncolocation apart -inf: solo g",
        ],
        "",
    ),
    Case {
        quorum: TWO_NODES,
        ..case(
            "levels",
            &[DEBIAN; 2],
            &[POWER, SHOP, "primitive other POWER pcmk_host_list=n9\nfencing_topology other power"],
            "",
        )
    },
    case("capacity", &[DEBIAN; 3], &[POWER, SIZED, "node 3: n3 utilization memory=4"], "short of capacity"),
    case(
        "forgotten bans",
        &[SYSTOLE, DEBIAN, SYSTOLE],
        &[POWER, SHOP, "location old-1 db -inf: n2\nlocation old-2 web -inf: n3\nlocation home db 10: n1"],
        "old-",
    ),
    case("no two_node", &[DEBIAN; 2], &[POWER, SHOP], "no quorum"),
    case(
        "misspelled node",
        &[SYSTOLE; 3],
        &["primitive power POWER pcmk_host_list='nl n2 n3'", SHOP, "location home db 10: n1"],
        "can fence n1",
    ),
    case(
        "pinned promotion",
        &[DEBIAN; 3],
        &[POWER, REPLICATED, "location pin dbs rule $role=Promoted -inf: #uname ne n1"],
        "pin",
    ),
];

/// A working resource: its id, its node, and whether it is promoted.
type Placement = BTreeSet<(String, String, bool)>;

/// Returns what runs on the hosts with power, according to the agents' own files.
fn observe(lab: &Lab) -> Placement {
    let mut found = Placement::new();
    for host in 0..lab.cluster.size() {
        let files = lab.shell(host, "cd /run/resource-agents; grep -sH . noted-* || true").unwrap_or_default();
        let states = files.lines().filter_map(|line| line.strip_prefix("noted-")?.split_once(':'));
        found.extend(states.map(|(id, state)| (id.to_owned(), host_name(host), state == "true")));
    }
    found
}

/// Returns a placement with the changes that the check predicts for a fault.
fn predict(mut placement: Placement, fault: &Value) -> Placement {
    for (id, instances) in fault["changed"].as_object().into_iter().flatten() {
        placement.retain(|(own, ..)| own != id);
        let describe =
            |own: &Value| (id.clone(), own["node"].as_str().unwrap_or_default().to_owned(), own["promoted"] == true);
        placement.extend(items(instances).iter().map(describe));
    }
    placement
}

impl Case {
    /// Starts the cluster anew, checks it, and cuts the power of one node.
    pub(super) fn compare(&self, host: usize, stage: &Stage) -> Result<()> {
        let lines: Vec<&str> = self.configuration.iter().flat_map(|part| part.lines()).map(str::trim).collect();
        let node = host_name(host);
        let mut lab =
            Lab::start(&format!("{} {node}", self.name), (self.members, self.quorum), &lines.join("\n"), stage)?;
        let check = lab.ask(0, "check")?;
        let mut losses = items(&check["findings"]).iter().filter(|finding| finding["kind"] == "node-loss");
        let is_named = losses.any(|finding| finding["text"].as_str().is_some_and(|text| text.contains(self.weakness)));
        if check["survives_node_loss"] != self.weakness.is_empty() || is_named == self.weakness.is_empty() {
            return Err(format!("the weakness is `{}`, but the check finds {}", self.weakness, check["findings"]));
        }
        let fault = items(&check["faults"]).iter().find(|fault| fault["kind"] == "node-loss" && fault["node"] == node);
        let fault = fault.ok_or("the check does not simulate the loss")?;
        let before = observe(&lab);
        if before.is_empty() {
            return Err("nothing runs".to_owned());
        }
        let predicted = (predict(before, fault), fault["fenced"].clone());
        let _ignored = std::fs::remove_file(&lab.calls); // the agents create it again
        lab.cluster.power_off(host);
        let state = || {
            let fenced: BTreeSet<String> = lab.cluster.power.power_cuts().into_iter().map(|cut| cut.host).collect();
            (observe(&lab), fenced.into_iter().collect::<Value>())
        };
        let _ignored = lab.cluster.wait_until(TIMEOUT.into(), "", |_| state() == predicted); // compared below
        thread::sleep(HOLD);
        let (actual, calls) = (state(), std::fs::read_to_string(&lab.calls).unwrap_or_default());
        let restarts = |(id, node, _): &&(String, String, bool)| calls.contains(&format!("stop {id} {node} "));
        let restarted: BTreeSet<&str> = actual.0.iter().filter(restarts).map(|(id, ..)| id.as_str()).collect();
        if actual != predicted || fault["restarted"] != restarted.iter().copied().collect::<Value>() {
            return Err(format!(
                "predicted {predicted:?} with the restarts {}, but got {actual:?} with {restarted:?}",
                fault["restarted"]
            ));
        }
        Ok(())
    }
}
