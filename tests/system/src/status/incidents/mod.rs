//! Causes ten incidents. On each node that has stayed up, `cluster-status why` must name the cause and the downtime from its journal.

pub(super) mod evidence;

use super::{Lab, TIMEOUT, items};
use std::{
    fs,
    time::{SystemTime, UNIX_EPOCH},
};
use testkit::cluster::Member;
use testkit::lan::host_name;
use xtask::{Result, stage::Stage};

const CONFIGURATION: &str =
    "primitive power POWER pcmk_host_list='n1 n2 n3' pcmk_reboot_retries=1 pcmk_reboot_timeout=5
primitive db NOTED params motd=secret op monitor interval=1
primitive web NOTED op monitor interval=1
primitive store NOTED op monitor interval=2 op monitor interval=1 role=Promoted
clone stores store meta promotable=true migration-threshold=1
colocation web-with-db inf: web db
order db-first db web
location needs-link db rule -inf: defined link and link eq down
node 1: n1 attributes master-store=5
node 2: n2 attributes master-store=5
node 3: n3 attributes master-store=5
property stonith-max-attempts=1000 stonith-timeout=5
rsc_defaults resource-stickiness=100";
/// Seconds that corosync may need to notice a loss in this cluster.
const DETECTION: f64 = 7.0;
/// Seconds by which the journal's times may differ from the agent's on a busy machine.
const TOLERANCE: f64 = 1.5;

/// How an incident begins on the node of its resource.
enum Fault {
    /// A script runs there.
    Script(&'static str),
    /// The node is the DC, and shuts down.
    Shutdown,
    /// The node loses its power. The first fencings fail.
    LossWithoutFencing,
    /// The node is the DC, and loses its power.
    LossOfDc,
}

/// An incident: the resource that is asked for, the fault, and what the answer must contain. `HERE` stands for the resource's node,
/// and `THERE` for the next one.
const INCIDENTS: [(&str, Fault, &[&str]); 10] = [
    (
        "web",
        Fault::Script("touch /run/sick-db"),
        &["began with db: its monitor failed on HERE: 'no space left'. This affected web"],
    ),
    (
        "db",
        Fault::Script("touch /run/broken-db /run/sick-db"),
        &[
            "its monitor failed on HERE",
            "The start of db on HERE failed",
            "because its start failed on HERE: 'no license'",
        ],
    ),
    (
        "web",
        Fault::Script("crm_resource --ban -r db"),
        &["location cli-ban-db-on-HERE kept it away from HERE", "was added by root with crm_resource on HERE"],
    ),
    (
        "web",
        Fault::Script("attrd_updater -n link -U down"),
        &["location needs-link kept it away from HERE, where link was down"],
    ),
    ("web", Fault::Script("crm_standby -v on"), &["HERE was in standby"]),
    (
        "store",
        Fault::Script("crm configure location lead stores role=Promoted 1000: THERE"),
        &["store had no promoted instance", "location lead preferred THERE", "The promote of store on THERE failed"],
    ),
    ("web", Fault::Shutdown, &["HERE was shutting down"]),
    (
        "db",
        Fault::Script("touch /run/stuck-web /run/sick-web"),
        &["began with web: its stop failed on HERE", "HERE was fenced at"],
    ),
    ("web", Fault::LossWithoutFencing, &["HERE was lost", "after fencing had failed"]),
    ("web", Fault::LossOfDc, &["HERE was lost", "HERE was fenced at"]),
];

/// Takes back all that the incidents do.
const UNDO: &str = "crm_resource --clear -r db; cibadmin -D -X '<rsc_location id=\"lead\"/>'
for node in n1 n2 n3; do attrd_updater -N $node -n link -D; crm_standby -N $node -D; done; crm_resource --cleanup";

fn now() -> f64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs_f64()
}

impl Lab {
    /// Returns the option that names a host's journal.
    fn journal(&self, host: usize) -> String {
        format!("--journal={}-journal-{}", self.calls.display(), host_name(host))
    }

    /// Starts the service on a host, and waits until it sees the cluster.
    fn serve(&mut self, host: usize) -> Result<()> {
        let (viewer, journal) = (self.viewer.clone(), self.journal(host));
        // The shell stays, because nsenter stops itself when its own child is stopped.
        let script = r#""$0" "$@" & echo $! > /run/cluster-status.pid; wait"#;
        self.cluster.spawn_background(host, "cluster-status", &["sh", "-c", script, &viewer, "--serve", &journal])?;
        self.await_journal(host)
    }

    fn await_journal(&self, host: usize) -> Result<()> {
        self.shell(
            host,
            &format!("touch /run/slow; until '{}' incidents '{}'; do sleep 0.3; done", self.viewer, self.journal(host)),
        )
        .map(drop)
    }

    fn find(&self, test: &str) -> Result<usize> {
        (0..3).find(|host| self.shell(*host, test).is_ok()).ok_or(format!("no node passes {test}"))
    }

    /// Returns the host on which a resource works in its highest role.
    fn host_of(&self, resource: &str) -> Result<usize> {
        self.find(&format!("grep -q {} /run/resource-agents/noted-{resource}", resource == "store"))
    }

    /// Returns when the agents say that a resource first left its highest role after a time, and when it last reached it.
    fn true_times(&self, resource: &str, since: f64) -> (Option<f64>, Option<f64>) {
        let text = fs::read_to_string(format!("{}-times", self.calls.display())).unwrap_or_default();
        let times = |action: &'static str| {
            let lines = text.lines().filter_map(move |line| line.strip_suffix(&format!(" {action} {resource}")));
            lines
                .filter_map(|time| time.parse::<f64>().ok())
                .map(|time| time / 1000.0)
                .filter(move |time| *time > since)
        };
        let (fall, rise) = if resource == "store" { ("demote", "promote") } else { ("stop", "start") };
        (times(fall).next(), times(rise).next_back())
    }

    fn why(&self, host: usize, resource: &str) -> Result<serde_json::Value> {
        self.ask(host, &format!("why {resource} '{}'", self.journal(host)))
    }

    /// Begins an incident on a host.
    fn inject(&mut self, fault: &Fault, here: usize, fill: &dyn Fn(&str) -> String) -> Result<()> {
        let there = (here + 1) % 3;
        match fault {
            Fault::Script(script) => {
                self.shell(there, "touch /run/humble-store")?;
                // the node may be fenced before the script has ended
                self.shell(here, &fill(script))
                    .map(drop)
                    .or_else(|error| if self.cluster.has_power(here) { Err(error) } else { Ok(()) })
            }
            Fault::Shutdown => self
                .shell(here, "pkill -x pacemakerd; while pgrep -x -r R,S,D pacemakerd; do sleep 0.2; done")
                .map(drop),
            Fault::LossOfDc => {
                self.cluster.power_off(here);
                Ok(())
            }
            Fault::LossWithoutFencing => {
                self.cluster.power.set_broken(true);
                self.cluster.power_off(here);
                let awaited = fill("HERE was lost, and its fencing has failed");
                let result = self.cluster.wait_until(TIMEOUT.into(), &awaited, |_| {
                    let text = self.why(there, "web").map_or_default(|answer| answer["text"].to_string());
                    text.contains("web has been down since") && text.contains(&awaited)
                });
                self.cluster.power.set_broken(false);
                result
            }
        }
    }

    /// Brings a host back that has stopped or lost its power. Its journal must have a gap then.
    fn bring_back(&mut self, host: usize) -> Result<()> {
        let gaps = |lab: &Lab| {
            Ok::<_, String>(items(&lab.ask(host, &format!("incidents '{}'", lab.journal(host)))?["gaps"]).len())
        };
        if self.cluster.has_power(host) {
            self.cluster.start_pacemaker(host)?;
        } else {
            self.cluster.power_on(host)?;
            self.serve(host)?;
        }
        self.cluster.await_online(&[0, 1, 2])?;
        self.cluster.wait_until(TIMEOUT.into(), "a gap in the journal", |_| gaps(self).is_ok_and(|gaps| gaps > 1))
    }
}

/// Runs the incidents on a cluster with these members.
pub(super) fn compare(members: &[Member], stage: &Stage) -> Result<()> {
    let kind = members[0];
    let mut lab = Lab::start(&format!("incidents-{kind}"), (members, ""), CONFIGURATION, stage)?;
    (0..3).try_for_each(|host| lab.serve(host))?;
    let mut differences = Vec::new();
    for (resource, fault, expected) in &INCIDENTS {
        if matches!(fault, Fault::Shutdown | Fault::LossOfDc) {
            let dc = lab.find("test $(crmadmin -Dq) = $(uname -n)")?;
            if lab.host_of(resource)? != dc {
                lab.shell(
                    dc,
                    "crm_resource --move -r db -N $(uname -n); crm_resource --wait; crm_resource --clear -r db",
                )?;
            }
        }
        // a resource that fails again sooner stays in the same incident
        lab.shell(0, "sleep 11")?;
        let (here, begin) = (lab.host_of(resource)?, now());
        let there = (here + 1) % 3;
        let fill = |text: &str| text.replace("THERE", &host_name(there)).replace("HERE", &host_name(here));
        lab.inject(fault, here, &fill)?;
        lab.cluster.wait_until(TIMEOUT.into(), &format!("{resource} works again"), |_| {
            lab.true_times(resource, begin).1.is_some()
        })?;
        lab.settle(there)?;
        let is_gone = !lab.cluster.has_power(here) || matches!(fault, Fault::Shutdown);
        let (fall, rise) = lab.true_times(resource, begin);
        let downtime = rise.unwrap_or_default() - fall.unwrap_or(begin);
        let mut stories = Vec::new();
        for host in (0..3).filter(|host| *host != here || !is_gone) {
            let answer = lab.why(host, resource)?;
            let (text, told) =
                (answer["text"].as_str().unwrap_or_default(), answer["downtime"].as_f64().unwrap_or(-1.0));
            let unnoticed = if fall.is_some() { 0.0 } else { DETECTION };
            let is_timely = (downtime - unnoticed - TOLERANCE..downtime + TOLERANCE).contains(&told);
            if !is_timely || !expected.iter().all(|part| text.contains(&fill(part))) || text.contains("secret") {
                differences.push(format!("{} after {downtime:.1} s of downtime: {text}", host_name(host)));
            }
            if stories.is_empty() {
                println!("{kind}, down for {downtime:.1} s: {}", text.replace('\n', " "));
            }
            stories.push(answer["story"].clone());
        }
        if stories.iter().any(|story| *story != stories[0]) {
            differences.push(format!("the nodes tell {stories:?}"));
        }
        if is_gone {
            lab.bring_back(here)?;
        }
        (0..3).try_for_each(|host| lab.shell(host, "rm -f /run/broken-* /run/humble-* /run/stuck-*").map(drop))?;
        lab.shell(there, UNDO)?;
        lab.settle(there)?;
    }
    if differences.is_empty() { Ok(()) } else { Err(differences.join("\n")) }
}
