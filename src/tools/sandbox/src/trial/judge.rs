//! The rules of a trial. The judge reads what `files/observer` and the power switch report, one line for each event:
//!
//! - `begin NODE ACTION`
//! - `end NODE ACTION STATUS STATE`, where the state is the exit status of a monitor directly after the action. For a stop, the
//!   status of a second stop and the names of the service's remaining processes follow.
//! - `cut nNUMBER`

use super::subject::Subject;
use crate::Result;
use std::collections::BTreeMap;
use virtual_hosts::{claims::Claims, lan};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Role {
    #[default]
    Stopped,
    Started,
    Promoted,
}

impl Role {
    /// Returns the role that a monitor's exit status stands for, or `None` for a failure.
    fn of(status: &str) -> Option<Role> {
        match status {
            "7" => Some(Role::Stopped),
            "0" | "190" => Some(Role::Started),
            "8" | "191" => Some(Role::Promoted),
            _ => None,
        }
    }
}

/// What is known about the resource since the nodes have booted.
#[derive(Debug)]
pub(super) struct Judge<'a> {
    subject: &'a Subject,
    names: &'a [String],
    claims: Claims<usize, Role>,
    /// The role on each node where the last monitor has found the resource working.
    working: BTreeMap<usize, Role>,
    /// The action that has begun and not ended on each node.
    busy: BTreeMap<usize, String>,
    /// The node that may lose its power.
    victim: Option<usize>,
    has_lost_victim: bool,
    /// The actions that have failed. The cluster may still recover.
    failures: Vec<String>,
}

impl<'a> Judge<'a> {
    pub(super) fn new(subject: &'a Subject, names: &'a [String]) -> Judge<'a> {
        let (working, busy) = Default::default();
        Judge {
            subject,
            names,
            claims: Claims::default(),
            working,
            busy,
            victim: None,
            has_lost_victim: false,
            failures: Vec::new(),
        }
    }

    pub(super) fn allow_loss_of(&mut self, node: usize) {
        self.victim = Some(node);
    }

    /// Returns the role in which the resource serves its clients.
    pub(super) fn serving_role(&self) -> Role {
        if self.subject.promoted_max.is_some() { Role::Promoted } else { Role::Started }
    }

    /// Returns the nodes on which the resource serves its clients.
    pub(super) fn serving(&self) -> impl Iterator<Item = usize> {
        self.working.iter().filter(|(_, role)| **role >= self.serving_role()).map(|(node, _)| *node)
    }

    /// Returns the highest role that the resource may have on a node.
    pub(super) fn claim(&self, node: usize) -> Role {
        self.claims.claim(node)
    }

    pub(super) fn is_busy(&self) -> bool {
        !self.busy.is_empty()
    }

    pub(super) fn failures(&self) -> &[String] {
        &self.failures
    }

    /// Takes note of an event. Fails with the rule that it breaks.
    pub(super) fn handle_event(&mut self, line: &str) -> Result<()> {
        let unknown = || format!("the trial has got an unknown event: {line}");
        let find = |name: &str| self.names.iter().position(|known| known == name).ok_or_else(unknown);

        match line.split_whitespace().collect::<Vec<_>>()[..] {
            ["begin", name, action] => self.begin(find(name)?, action),
            ["end", name, action, status, state, ref rest @ ..] => {
                let node = find(name)?;

                // An agent may refuse to touch what a power loss has left, as those for databases do. The node is then fenced again.
                let is_refusal = status != "0" && self.has_lost_victim && self.victim == Some(node);
                if action == "stop" && !is_refusal {
                    check_stop(name, status, state, rest)?;
                }
                self.end(node, action, status, state)?;
            }
            ["cut", outlet] => {
                let node = (0..self.names.len()).find(|node| lan::host_name(*node) == outlet).ok_or_else(unknown)?;
                self.lose(node)?;
            }
            _ => return Err(unknown()),
        }

        self.check_count(Role::Started, self.subject.active_max, "runs")?;
        self.check_count(Role::Promoted, self.subject.promoted_max.unwrap_or(usize::MAX), "is promoted")
    }

    fn begin(&mut self, node: usize, action: &str) {
        let target = match action {
            "start" => Role::Started,
            "promote" => Role::Promoted,
            _ => Role::Stopped,
        };

        // The executor kills the observer together with an action, whatever that has done so far.
        if let Some(killed) = self.busy.insert(node, action.to_owned()) {
            self.failures.push(format!("{killed} on {} has exceeded its timeout", self.names[node]));
            self.claims.set_role(node, self.claims.claim(node));
        }
        self.claims.set_target(node, target);
        self.working.remove(&node);
    }

    fn end(&mut self, node: usize, action: &str, status: &str, state: &str) -> Result<()> {
        let name = &self.names[node];
        let before = self.claims.claim(node);
        let role = Role::of(state);
        let is_active = role > Some(Role::Stopped);

        let flaw = match (action, status) {
            ("monitor", _) if is_active && before == Role::Stopped => {
                Some(format!("monitor reports success on {name}, where the resource has not been started"))
            }
            ("crash", _) if is_active => {
                Some(format!("monitor still reports success on {name} after the service was killed"))
            }
            ("start", "0") if !is_active => Some(format!(
                "start on {name} has returned too early or without effect: monitor then exits with {state}"
            )),
            ("promote", "0") if role != Some(Role::Promoted) => Some(format!(
                "promote on {name} has returned too early or without effect: monitor then exits with {state}"
            )),
            ("demote", "0") if role == Some(Role::Promoted) => {
                Some(format!("demote on {name} has succeeded, but monitor still reports the promoted role"))
            }
            _ => None,
        };
        flaw.map_or(Ok(()), Err)?;

        // A monitor may find nothing where nothing is meant to work, as in a probe or after a crash.
        let has_failed =
            if action == "monitor" { !is_active && self.working.contains_key(&node) } else { status != "0" };
        if has_failed {
            self.failures.push(format!("{action} on {name} has exited with {status}"));
        }

        // After a failure, the resource may have any role that it had or was about to get.
        let unknown = if action == "crash" { Role::Stopped } else { before };
        self.claims.set_role(node, role.unwrap_or(unknown));
        self.claims.set_target(node, Role::Stopped);
        self.busy.remove(&node);
        match role {
            Some(role) if is_active && !has_failed => self.working.insert(node, role),
            _ => self.working.remove(&node),
        };
        Ok(())
    }

    fn lose(&mut self, node: usize) -> Result<()> {
        if self.victim != Some(node) {
            let cause = self.busy.get(&node).map_or_default(|action| format!(", where {action} had not ended"));
            return Err(format!("the cluster has fenced {}{cause}", self.names[node]));
        }
        self.has_lost_victim = true;
        self.claims.clear(|place| place == node);
        self.working.remove(&node);
        self.busy.remove(&node);
        Ok(())
    }

    fn check_count(&self, role: Role, max: usize, verb: &str) -> Result<()> {
        let holders: Vec<&str> = self.claims.holders(|_| role).into_iter().map(|node| &*self.names[node]).collect();
        if holders.len() > max {
            return Err(format!("{} {verb} on {} at once", self.subject.id, holders.join(" and ")));
        }
        Ok(())
    }
}

/// Fails unless a stop has ended all of the service, and can be repeated.
fn check_stop(name: &str, status: &str, state: &str, rest: &[&str]) -> Result<()> {
    let (second, left) = rest.split_first().unwrap_or((&"0", &[]));
    if status != "0" {
        let detail = if Role::of(state) == Some(Role::Stopped) { ", although the resource is stopped" } else { "" };
        return Err(format!("stop on {name} has exited with {status}{detail}; that gets a node fenced"));
    }
    if !left.is_empty() {
        return Err(format!("stop on {name} has left a process: {}", left.join(" ")));
    }
    if Role::of(state) != Some(Role::Stopped) {
        return Err(format!("stop on {name} has succeeded, but monitor then exits with {state} instead of 7"));
    }
    if *second != "0" {
        return Err(format!(
            "stop on {name} exits with {second} when the resource is stopped already; it must succeed"
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    /// Judges events that are separated by commas. n1 may lose its power.
    fn judge(promoted_max: Option<usize>, events: &str) -> Result<()> {
        list_failures(promoted_max, events).map(drop)
    }

    fn list_failures(promoted_max: Option<usize>, events: &str) -> Result<Vec<String>> {
        let subject = Subject {
            id: "db".to_owned(),
            top: "db".to_owned(),
            agent: "agent".into(),
            is_clone: promoted_max.is_some(),
            active_max: if promoted_max.is_some() { 2 } else { 1 },
            promoted_max,
            interval: Duration::ZERO,
        };
        let names = ["n1", "n2"].map(str::to_owned);
        let mut judge = Judge::new(&subject, &names);
        judge.allow_loss_of(0);
        events.split(',').try_for_each(|event| judge.handle_event(event))?;
        Ok(judge.failures)
    }

    #[test]
    fn a_resource_is_active_from_the_beginning_of_its_start_to_the_end_of_its_stop() {
        let twice = Err("db runs on n1 and n2 at once".to_owned());
        assert_eq!(judge(None, "begin n1 start, begin n2 start"), twice);
        assert_eq!(judge(None, "begin n1 start, end n1 start 0 0, begin n1 stop, begin n2 start"), twice);
        assert_eq!(judge(None, "begin n1 start, begin n1 stop, begin n2 start"), twice);
        assert_eq!(
            judge(None, "begin n1 start, end n1 start 0 0, begin n1 stop, end n1 stop 0 7 0, begin n2 start"),
            Ok(())
        );
    }

    #[test]
    fn only_a_power_cut_ends_the_role_of_a_node_that_is_cut_off() {
        let promoted = "begin n1 promote, end n1 promote 0 8";
        assert_eq!(judge(Some(1), &format!("{promoted}, cut n1, begin n2 promote")), Ok(()));
        assert_eq!(
            judge(Some(1), &format!("{promoted}, begin n2 promote")),
            Err("db is promoted on n1 and n2 at once".to_owned())
        );
    }

    #[test]
    fn a_monitor_only_fails_where_the_resource_has_worked() {
        let started = "end n1 monitor 7 7, begin n1 start, end n1 start 0 0";
        assert_eq!(list_failures(None, &format!("{started}, end n1 crash 0 7, end n1 monitor 7 7")), Ok(vec![]));
        assert_eq!(
            list_failures(None, &format!("{started}, end n1 monitor 1 1")),
            Ok(vec!["monitor on n1 has exited with 1".to_owned()])
        );
    }

    #[test]
    fn a_stop_may_only_fail_on_a_node_that_has_lost_its_power() {
        assert_eq!(judge(None, "cut n1, end n1 stop 1 1 1, cut n1"), Ok(()));
        assert!(judge(None, "cut n1, end n2 stop 1 1 1").is_err());
    }

    #[test]
    fn each_fault_of_an_agent_is_named() {
        for (events, flaw) in [
            ("end n1 monitor 0 0", "has not been started"),
            ("begin n1 start, end n1 start 0 0, end n1 crash 0 0", "after the service was killed"),
            ("end n1 start 0 7", "start on n1 has returned too early"),
            ("end n1 promote 0 0", "promote on n1 has returned too early"),
            ("end n1 demote 0 8", "still reports the promoted role"),
            ("end n1 stop 0 7 0 sleep", "left a process: sleep"),
            ("end n1 stop 0 0 0", "instead of 7"),
            ("end n1 stop 0 7 1", "stopped already"),
            ("end n1 stop 1 7 1", "although the resource is stopped"),
            ("cut n2", "has fenced n2"),
        ] {
            let found = judge(Some(1), events).unwrap_err();
            assert!(found.contains(flaw), "{events}: {found}");
        }
    }
}
