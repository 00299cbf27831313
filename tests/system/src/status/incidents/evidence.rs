//! Causes incidents that look alike in the CIB. `why` must name their triggers, and tell the ways of losing a node apart.

use super::{Lab, TIMEOUT, now};
use nix::sys::signal::Signal;
use serde_json::Value;
use testkit::cluster::Member;
use xtask::{Result, stage::Stage};

/// The group prefers n1, where all faults happen. Either device could fence, so only the fencer's log says which one did.
const CONFIGURATION: &str = "primitive power POWER pcmk_host_list='n1 n2 n3' pcmk_off_retries=1 pcmk_reboot_retries=1
primitive dead POWER pcmk_host_list='n1 n2 n3' broken=1 pcmk_off_retries=1 pcmk_reboot_retries=1
fencing_topology n1: power dead
primitive fs NOTED op monitor interval=1 timeout=8 meta migration-threshold=1
primitive db NOTED op monitor interval=5
primitive web NOTED op monitor interval=5
group shop fs db web
location home shop 100: n1
location spare shop 50: n2
location needs-gateway shop rule -inf: defined pingd and pingd eq 0
property stonith-max-attempts=1000";

/// A script on n1 that interrupts `web`, what the answer must contain, and whether the interruption is planned.
const TRIGGERS: [(&str, &str, bool); 9] = [
    ("crm_resource -r db -p port -v secret", "parameter port of db was added by root with crm_resource on n1", true),
    ("attrd_updater -n pingd -U 0", "attribute pingd of n1 was set to 0", false),
    ("attrd_updater -n pingd -U 1", "attribute pingd of n1 changed from 0 to 1", false),
    ("touch /run/hung-fs", "began with fs: its monitor failed on n1", false),
    ("crm_resource --cleanup -r fs", "the failures of fs on n1 were cleared", true),
    (
        "crm_resource -r fs -m -p failure-timeout -v 30; touch /run/sick-fs",
        "the failure of fs on n1 expired after 30 s",
        false,
    ),
    ("crm_standby -v on", "attribute standby of n1 was added by root", true),
    (
        "crm_standby -D; crm_resource --wait; crm_resource --move -r shop -N n2 --lifetime PT25S",
        "a time-based rule",
        true,
    ),
    (
        "crm_resource --ban -r shop; crm_resource --wait; echo false > /run/resource-agents/noted-web
         crm_resource --refresh -r web",
        "web was found active on several nodes at once (n1 and n2)",
        false,
    ),
];

/// How n1 leaves the cluster.
#[derive(Debug)]
enum Loss {
    /// A script runs on this host.
    Script(usize, &'static str),
    CutCable,
    PowerCut,
    /// Corosync is stopped, with or without the service, and resumes after the first fencing has failed.
    Freeze {
        has_service: bool,
    },
}

/// Revokes a ticket that a resource on n1 must not run without.
const LOSE_TICKET: &str = r#"crm_ticket --ticket site --grant --force
cibadmin -M -o configuration -X '<configuration>
  <resources><primitive id="geo" class="ocf" provider="pacemaker" type="Stateful"/></resources>
  <constraints>
    <rsc_location id="geo-n1" rsc="geo" node="n1" score="INFINITY"/>
    <rsc_ticket id="deadman" rsc="geo" ticket="site" loss-policy="fence"/>
  </constraints></configuration>'
crm_resource --wait
crm_ticket --ticket site --revoke --force"#;

/// Commands that stop the monitor of `web`, and that start it again.
const BLINDFOLDS: [[&str; 2]; 2] = [
    ["crm_attribute -n maintenance-mode -v true", "crm_attribute -n maintenance-mode -D"],
    [
        r#"cibadmin -M -X '<op id="web-monitor-5" enabled="false"/>'"#,
        r#"cibadmin -M -X '<op id="web-monitor-5" enabled="true"/>'"#,
    ],
];
/// Seconds for which `web` is then dead. That is more than its monitor's interval and timeout.
const UNWATCHED: f64 = 27.0;

/// Each loss with the name of its cause, and what the answer must contain.
const LOSSES: [(Loss, &str, &str); 9] = [
    (
        Loss::Script(0, "kill -KILL $(cat /run/corosync.pid)"),
        "corosync_exited",
        "requested by the cluster's controller on n",
    ),
    (Loss::CutCable, "network", "cut off from the cluster network"),
    (Loss::PowerCut, "halted", "power loss"),
    (Loss::Freeze { has_service: false }, "corosync_stalled", "without CPU time"),
    (Loss::Script(2, "stonith_admin --reboot n1"), "requested", "requested by stonith_admin on n3"),
    (Loss::Script(0, "touch /run/stuck-db /run/sick-db"), "scheduled", "the stop of db on n1 failed: 'device is busy'"),
    (Loss::Script(1, "attrd_updater -N n1 -n terminate -U true"), "scheduled", "was requested'"),
    (Loss::Script(1, LOSE_TICKET), "scheduled", "deadman ticket was lost"),
    (Loss::Freeze { has_service: true }, "paused", "the power switch at <ip> does not answer"),
];

fn text_of(answer: &Value) -> &str {
    answer["text"].as_str().unwrap_or_default()
}

impl Lab {
    /// Waits until a host's answer for a resource or node passes a test, and returns it.
    fn await_answer(&self, host: usize, name: &str, is_right: impl Fn(&Value) -> bool) -> Result<Value> {
        let has_answer = |_: &_| self.why(host, name).is_ok_and(|answer| is_right(&answer));
        let result = self.cluster.wait_until(TIMEOUT.into(), "the expected answer", has_answer);
        let answer = self.why(host, name)?;
        result.map_err(|_| format!("why {name} on n{}: {answer}", host + 1))?;
        Ok(answer)
    }

    fn check_trigger(&self, (script, expected, is_planned): (&str, &str, bool)) -> Result<()> {
        self.shell(0, script)?;
        for host in 0..3 {
            self.await_answer(host, "web", |answer| {
                let text = text_of(answer);
                text.contains(expected)
                    && text.contains("web started on")
                    && answer["planned"] == is_planned
                    && !text.contains("secret")
            })?;
        }
        println!("{}", text_of(&self.why(1, "web")?));
        self.settle(1)?;

        if script.contains("hung") {
            self.await_answer(1, "fs", |answer| answer["unnoticed"] == 9.0)?;
        }

        // The saved inputs alone must give the same cause, although in other words for failures.
        let dc = self.find("test $(crmadmin -Dq) = $(uname -n)")?;
        let saved = self.ask(dc, "why web --inputs /var/lib/pacemaker/pengine")?;
        let recorded = self.why(dc, "web")?;
        let cause = |answer: &Value| (answer["story"][0]["resource"].clone(), answer["trigger"]["change"].clone());
        if cause(&saved) == cause(&recorded) { Ok(()) } else { Err(format!("the saved inputs say {saved}")) }
    }

    /// Ends `web` while no monitor runs. That time must be part of its downtime.
    fn check_unwatched_death(&self, [stop, start]: [&str; 2]) -> Result<()> {
        self.shell(0, stop)?;
        self.settle(0)?;
        self.shell(0, &format!("rm /run/resource-agents/noted-web; sleep {UNWATCHED}"))?;

        let end = now().floor();
        self.shell(0, start)?;
        self.await_answer(1, "web", |answer| {
            answer["time"].as_f64() >= Some(end) && answer["unnoticed"].as_f64() >= Some(UNWATCHED)
        })?;
        self.settle(0)
    }

    /// Makes n1 leave, and waits until it is fenced.
    fn lose(&mut self, loss: &Loss) -> Result<()> {
        let begin = now();
        match loss {
            Loss::Script(host, script) => drop(self.shell(*host, script)?),
            Loss::CutCable => self.cluster.lan().cut(0, 0),
            Loss::PowerCut => self.cluster.power_off(0),
            Loss::Freeze { has_service } => {
                let send = |signal: Signal| {
                    if *has_service {
                        self.shell(0, &format!("kill -{} $(cat /run/cluster-status.pid)", signal as i32))?;
                    }
                    self.cluster.signal_corosync(0, signal)
                };
                self.cluster.power.set_broken(true);
                send(Signal::SIGSTOP)?;
                let failed = self.await_answer(1, "web", |answer| text_of(answer).contains("does not answer"));

                // It must not rejoin before the next attempt.
                self.cluster.lan().cut(0, 0);
                send(Signal::SIGCONT)?;
                self.shell(0, "sleep 3")?;
                self.cluster.power.set_broken(false);
                println!("{}", text_of(&failed?));
            }
        }

        let answer = self.await_answer(1, "n1", |answer| answer["node"]["fenced"].as_f64() > Some(begin))?;
        if matches!(loss, Loss::CutCable | Loss::PowerCut) && !text_of(&answer).contains("cannot be told apart") {
            return Err(format!("the peers cannot know the cause yet, but say {answer}"));
        }
        Ok(())
    }

    /// `count` is the number of losses with this cause, including this one.
    fn check_loss(&mut self, (loss, cause, expected): &(Loss, &str, &str), count: usize) -> Result<()> {
        let lost = self.lose(loss);
        self.settle(1)?;
        self.cluster.lan().heal_all();
        self.bring_back(0)?;
        self.settle(1)?;
        lost?;

        for host in [1, 2, 0] {
            let answer = self.await_answer(host, "n1", |answer| {
                answer["node"]["cause"] == *cause
                    && answer["node"]["devices"][0] == "power"
                    && text_of(answer).contains(expected)
            })?;
            if host == 1 {
                println!("{}", text_of(&answer));
            }
        }
        self.await_answer(1, "web", |answer| answer["trigger"]["kind"] == "node_joined" && answer["planned"] == false)?;
        self.shell(
            1,
            &format!(
                "curl -s localhost:9664/metrics | grep 'node_losses{{cause=\"{cause}\",node=\"n1\",period=\"1d\"}} {count}$'
             curl -s 'localhost:9665/why/n1?json' | grep '\"cause\":\"{cause}\"'
             ! cibadmin -Q | grep cluster-status-observations"
            ),
        )
        .map(drop)
    }
}

/// Runs the incidents on a cluster with these members.
pub(crate) fn compare(members: &[Member], stage: &Stage) -> Result<()> {
    let mut lab = Lab::start(&format!("evidence-{}", members[0]), (members, ""), CONFIGURATION, stage)?;
    (0..3).try_for_each(|host| lab.serve(host))?;

    let mut errors: Vec<String> = TRIGGERS.into_iter().filter_map(|own| lab.check_trigger(own).err()).collect();
    lab.shell(0, "crm_resource --clear -r shop")?;
    lab.settle(1)?;
    errors.extend(BLINDFOLDS.into_iter().filter_map(|own| lab.check_unwatched_death(own).err()));
    for (index, own) in LOSSES.iter().enumerate() {
        let count = LOSSES[..=index].iter().filter(|(_, cause, _)| *cause == own.1).count();
        errors.extend(lab.check_loss(own, count).err().map(|error| format!("{:?}: {error}", own.0)));
    }
    if errors.is_empty() { Ok(()) } else { Err(errors.join("\n")) }
}
