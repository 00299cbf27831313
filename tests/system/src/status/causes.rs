//! Moves a resource for ten reasons. `cluster-status why` must name each.

use super::{Lab, TIMEOUT};
use testkit::cluster::{DEBIAN, SYSTOLE};
use testkit::lan::host_name;
use xtask::{Result, stage::Stage};

const CONFIGURATION: &str = "primitive power POWER pcmk_host_list='n1 n2 n3'
primitive db NOTED op monitor interval=1 meta migration-threshold=3 utilization memory=2
primitive web NOTED op monitor interval=1 meta migration-threshold=1
primitive batch NOTED meta target-role=Stopped
colocation web-with-db inf: web db
colocation db-apart -inf: db batch
order db-first db web
node 1: n1 utilization memory=4
node 2: n2 utilization memory=4
node 3: n3 utilization memory=4
property placement-strategy=utilization node-health-strategy=migrate-on-red
rsc_defaults resource-stickiness=1";

/// A script that runs on the node with `db`, the script that undoes it on the DC, and what the story of `web` must contain.
/// `HERE` stands for that node, and `THERE` for another one. The last one cuts the node's power.
const CAUSES: [(&str, &str, &[&str]); 10] = [
    (
        "for n in 1 2 3; do touch /run/sick-db; until crm_failcount -G -r db | grep -q value=$n; do sleep 0.3; done; crm_resource --wait; done",
        "crm_resource --cleanup",
        &[
            "web moved from HERE",
            "It began with db: its monitor failed on HERE for the third time (migration-threshold=3): 'no space left'. This affected web, because it was colocated with db (colocation web-with-db).",
        ],
    ),
    (
        "touch /run/broken-db /run/sick-db; until crm_failcount -G -r db | grep -q INFINITY; do sleep 0.3; done; rm /run/broken-db",
        "crm_resource --cleanup",
        &["web moved from HERE", "It began with db: its start failed on HERE: 'no license'"],
    ),
    (
        "touch /run/sick-web",
        "crm_resource --cleanup",
        &["web moved from HERE", "its monitor failed on HERE (migration-threshold=1)"],
    ),
    (
        "crm_resource --ban -r db",
        "crm_resource --clear -r db",
        &["location cli-ban-db-on-HERE kept it away from HERE", "This affected web, because "],
    ),
    (
        "crm configure location likes web 100: THERE",
        "crm configure delete likes",
        &["web moved from HERE to THERE", "location likes preferred THERE"],
    ),
    ("crm_standby -v on", "crm_standby -N HERE -D", &["web moved from HERE", "HERE was in standby"]),
    ("attrd_updater -n '#health-disk' -U red", "attrd_updater -N HERE -n '#health-disk' -D", &["HERE was unhealthy"]),
    (
        "crm_attribute -z -N HERE -n memory -v 1",
        "crm_attribute -z -N HERE -n memory -v 4",
        &["web moved from HERE", "It began with db: HERE was short of capacity"],
    ),
    (
        "crm configure location pin batch inf: HERE; crm resource start batch",
        "crm resource stop batch",
        &[
            "web moved from HERE",
            "It began with batch",
            "This affected db, because it had to run apart from batch (colocation db-apart)",
        ],
    ),
    ("", "", &["web moved from HERE", "HERE was lost"]),
];

pub(super) fn compare(stage: &Stage) -> Result<()> {
    let mut lab = Lab::start("causes", (&[DEBIAN, SYSTOLE, DEBIAN], ""), CONFIGURATION, stage)?;
    let find = |lab: &Lab, test: &str| {
        (0..3).find(|host| lab.shell(*host, test).is_ok()).ok_or(format!("no node passes {test}"))
    };
    let (has_web, is_dc) = ("test -e /run/resource-agents/noted-web", "test $(crmadmin -Dq) = $(uname -n)");
    let mut differences = Vec::new();
    for (cause, undo, expected) in CAUSES {
        let here = find(&lab, has_web)?;
        let there = (here + 1) % 3;
        let fill = |text: &str| text.replace("THERE", &host_name(there)).replace("HERE", &host_name(here));
        if cause.is_empty() {
            lab.cluster.power_off(here);
        } else {
            lab.shell(here, &fill(cause)).map(drop)?;
        }
        lab.cluster.wait_until(TIMEOUT.into(), &format!("a move after `{cause}`"), |_| {
            find(&lab, has_web).is_ok_and(|host| host != here)
        })?;
        lab.settle(there)?;
        let dc = find(&lab, is_dc)?;
        let text = lab.ask(dc, "why web")?["text"].as_str().unwrap_or_default().to_owned();
        println!("{}", text.lines().next().unwrap_or_default());
        if !expected.iter().all(|part| text.contains(&fill(part))) || text.contains("Another node") {
            differences.push(format!("after `{}`: {text}", fill(cause)));
        }
        let other = (0..3).find(|host| *host != dc && lab.cluster.has_power(*host)).unwrap_or_default();
        let answer = lab.ask(other, "why web")?;
        if answer["ask"][0] != host_name(dc) {
            differences.push(format!("{} does not name the DC: {answer}", host_name(other)));
        }
        lab.shell(dc, &fill(undo))?;
        lab.settle(dc)?;
    }
    if differences.is_empty() { Ok(()) } else { Err(differences.join("\n")) }
}
