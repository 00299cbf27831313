//! Compares the answers of `cluster-status` with what real clusters do.

mod advice;
mod breakages;
mod causes;
mod changes;
mod databases;
mod exports;
mod incidents;
mod losses;
mod preflight;
mod sources;

use harness::{Test, hosts};
use serde_json::Value;
use std::{fs, os::unix::fs::PermissionsExt, path::PathBuf, thread, time::Duration};
use testkit::{
    cluster::{Cluster, DEBIAN, Member, SYSTOLE, conf::NetworkSettings, power::AGENT},
    lan::host_name,
};
use xtask::{
    Result,
    layout::{self, VIEWER},
    stage::Stage,
};

/// The agent of Debian's that the trials' own replaces.
const AGENT_PATH: &str = "/usr/lib/ocf/resource.d/pacemaker/Stateful";
/// Seconds for a command, and for the cluster to act.
const TIMEOUT: u32 = 90;

/// A running cluster whose agents note their calls.
struct Lab {
    cluster: Cluster,
    /// The path of `cluster-status`.
    viewer: String,
    calls: PathBuf,
}

impl Lab {
    /// Starts a cluster, and loads a configuration in the syntax of crmsh. In it, `NOTED` stands for the agent, and `POWER` for
    /// the fence agent with the switch's address.
    fn start(name: &str, (members, quorum): (&[Member], &str), configuration: &str, stage: &Stage) -> Result<Lab> {
        let folder = layout::target()?.join("pacemaker/forecasts").join(name.replace(' ', "-"));
        let settings = NetworkSettings { token: 2000, ..NetworkSettings::KNET };
        let mut cluster = hosts::start(&folder, members, settings, quorum, stage)?;
        let (agent, calls) = (folder.join("agent"), folder.join("calls"));
        fs::write(&agent, include_str!("agent").replace("@CALLS@", &calls.to_string_lossy()))
            .and_then(|()| fs::set_permissions(&agent, fs::Permissions::from_mode(0o755)))
            .map_err(|error| format!("{}: {error}", agent.display()))?;
        (0..members.len()).try_for_each(|host| cluster.replace(host, &agent, AGENT_PATH))?;
        cluster.start_all()?;
        let lab = Lab { cluster, viewer: stage.program(VIEWER).to_string_lossy().into_owned(), calls };
        lab.configure(configuration)?;
        Ok(lab)
    }

    /// Adds to the configuration, and waits until that has taken effect.
    fn configure(&self, configuration: &str) -> Result<()> {
        self.shell(0, &format!("crm --force configure load update - <<'END'\n{configuration}\nEND"))?;
        self.settle(0)
    }

    /// Runs a script on a host, with the same abbreviations as in configurations.
    fn shell(&self, host: usize, script: &str) -> Result<String> {
        let switch = self.cluster.power.address;
        let power = format!("stonith:{AGENT} params ip={} ipport={}", switch.ip(), switch.port());
        let script = script.replace("NOTED", "ocf:pacemaker:Stateful").replace("POWER", &power);
        self.cluster.run_checked(host, TIMEOUT, &["sh", "-ec", &script])
    }

    /// Waits until the cluster has nothing to do.
    fn settle(&self, host: usize) -> Result<()> {
        thread::sleep(Duration::from_secs(1));
        // A transition can make another move possible, which the DC only finds when it plans again. A new value makes it plan.
        let wait = "until timeout 15 crm_resource --wait; do attrd_updater -n recheck -U value++; done";
        self.shell(host, &format!("{wait}; until crmadmin -S $(crmadmin -Dq) | grep -q S_IDLE; do sleep 0.3; done"))
            .map(drop)
    }

    /// Asks `cluster-status` on a host, whatever its exit status.
    fn ask(&self, host: usize, question: &str) -> Result<Value> {
        let text = self.shell(host, &format!("'{}' {question} --json 2>&1 || true", self.viewer))?;
        // lines of progress may come first
        let answer = text.lines().last().unwrap_or_default();
        serde_json::from_str(answer).map_err(|_| format!("{question} on {}: {text}", host_name(host)))
    }
}

/// Returns the elements of a JSON list, or none for other values.
fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// Returns all tests.
#[must_use]
pub fn tests() -> Vec<Test> {
    let mut tests = vec![Test::new("check/preview", changes::compare), Test::new("check/why", causes::compare)];
    tests.push(Test::new("check/sources-remote", sources::ask_on_remote_node));
    for case in &losses::CASES {
        for host in 0..case.members.len() {
            let name = format!("check/{} without {}", case.name, host_name(host));
            tests.push(Test::new(name, move |stage| case.compare(host, stage)));
        }
    }
    for member in [SYSTOLE, DEBIAN] {
        let members = [member; 3];
        tests.push(Test::new(format!("check/sources-{member}"), move |stage| sources::silence_each(&members, stage)));
        tests.push(Test::new(format!("journal/triggers-{member}"), move |stage| {
            incidents::evidence::compare(&members, stage)
        }));
        tests.push(Test::new(format!("journal/incidents-{member}"), move |stage| incidents::compare(&members, stage)));
    }
    [tests, breakages::tests(), databases::tests(), advice::tests(), preflight::tests()].into_iter().flatten().collect()
}
