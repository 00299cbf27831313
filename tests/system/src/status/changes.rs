//! Applies 20 changes to one cluster. `cluster-status preview` must list exactly the calls of agents that follow each.

use super::{Lab, items};
use serde_json::Value;
use std::fs;
use testkit::cluster::DEBIAN;
use xtask::{Result, stage::Stage};

/// The intervals are so long that each monitor only runs once.
const CONFIGURATION: &str = "primitive power POWER pcmk_host_list='n1 n2 n3'
primitive ip NOTED op monitor interval=1000
primitive web NOTED params port=80 motd=hello op monitor interval=1000
group shop ip web
primitive vm NOTED op monitor interval=1000 meta allow-migrate=true
primitive db NOTED op monitor interval=1000 op monitor interval=999 role=Promoted
clone dbs db meta promotable=true notify=true
order db-first dbs:promote shop:start
location home shop 10: n1
location vm-home vm 10: n2
node 1: n1 attributes master-db=30
node 2: n2 attributes master-db=20
node 3: n3 attributes master-db=10
rsc_defaults resource-stickiness=1";

/// Commands that change a copy of the CIB, each with a part of the cause that its disruptions must have. It is empty if
/// there may be none.
const CHANGES: [(&str, &str); 20] = [
    ("crm_resource -r web -p port -v 8080", "parameter port of web"),
    ("crm_resource -r web -p motd -v bye", ""),
    ("crm_resource -r ip -p port -v 1", "parameter port of ip"),
    ("crm_resource -r web -m -p target-role -v Stopped", "target-role of web"),
    ("crm_resource -r web -m -d target-role", ""),
    ("crm configure location away shop -inf: n1", "location away"),
    ("crm configure location vm-away vm 100: n3", "location vm-away"),
    ("crm configure primitive mail NOTED op monitor interval=1000", ""),
    ("crm configure colocation mail-with-vm inf: mail vm; crm configure location mail-away mail -inf: n3", "mail"),
    ("crm_attribute -N n2 -n master-db -v 90", "attribute master-db of n2"),
    ("crm_attribute -N n2 -n standby -v on", "standby of n2"),
    ("crm_attribute -N n2 -n standby -D", "standby of n2"),
    ("crm_resource -r dbs -m -p clone-max -v 2", "clone-max of dbs"),
    ("cibadmin -M -X '<op id=\"web-monitor-1000\" interval=\"2000\"/>'", ""),
    ("crm configure primitive log NOTED; crm configure modgroup shop add log after ip", "primitive log of shop"),
    (
        "cibadmin -D -X '<rsc_location id=\"mail-away\"/>'; cibadmin -D -X '<rsc_colocation id=\"mail-with-vm\"/>'; cibadmin -D -X '<primitive id=\"mail\"/>'",
        "mail",
    ),
    ("crm_attribute -n maintenance-mode -v true", ""),
    ("crm_attribute -n maintenance-mode -v false", ""),
    ("crm configure rsc_ticket site ticket-a: shop", "ticket site"),
    ("crm_attribute -n stop-all-resources -v true", "option stop-all-resources"),
];

pub(super) fn compare(stage: &Stage) -> Result<()> {
    let lab = Lab::start("changes", (&[DEBIAN; 3], ""), CONFIGURATION, stage)?;
    let mut differences = Vec::new();
    for (change, cause) in CHANGES {
        lab.shell(
            0,
            &format!("cd /run; cibadmin -Q > old.xml; cp old.xml new.xml; export CIB_file=/run/new.xml; {change}"),
        )?;
        let preview = lab.ask(0, "preview /run/new.xml")?;
        let describe = |call: &Value| {
            ["task", "resource", "node", "interval"].map(|field| call[field].to_string().replace('"', "")).join(" ")
        };
        let mut predicted: Vec<String> =
            items(&preview["calls"]).iter().filter(|call| call["resource"] != "power").map(describe).collect();
        fs::write(&lab.calls, "").map_err(|error| error.to_string())?;
        lab.shell(0, "cd /run; crm_diff --no-version -o old.xml -n new.xml | cibadmin --patch --xml-pipe")?;
        lab.settle(0)?;
        let mut actual: Vec<String> =
            fs::read_to_string(&lab.calls).unwrap_or_default().lines().map(str::to_owned).collect();
        predicted.sort();
        actual.sort();
        let disruptions = items(&preview["disruptions"]);
        println!("{change}: {} calls, {} disruptions", actual.len(), disruptions.len());
        if predicted != actual {
            differences.push(format!("{change}: predicted {predicted:?}, but got {actual:?}"));
        }
        let is_explained = |own: &Value| own["causes"].to_string().contains(cause) && !items(&own["causes"]).is_empty();
        if disruptions.is_empty() != cause.is_empty() || !disruptions.iter().all(is_explained) {
            differences
                .push(format!("{change}: the cause is `{cause}`, but the preview has {}", preview["disruptions"]));
        }
    }
    if differences.is_empty() { Ok(()) } else { Err(differences.join("\n")) }
}
