//! What the agents of a trial report, and what the trial orders them to do. Both are files that all hosts share.
//!
//! A call is `ACTION RESOURCE NODE`; a probe has the action `probe`. The journal's lines are `begin CALL`, `end CALL CODE`,
//! `held CALL`, `cut NODE` from the power switch, and `disk on NODE` or `disk off NODE` from `fence_disk`.

use crate::cluster::Cluster;
use std::{
    fs::{self, File},
    io,
    path::PathBuf,
};

/// Seconds for the cluster to act on a heavily loaded machine.
pub(super) const TIMEOUT: u64 = 180;
const JOURNAL: &str = "journal";
const ORDERS: &str = "orders";

/// A misbehaviour of the resource agent.
#[derive(Debug, Clone, Copy)]
pub(super) enum Order {
    /// It acts only when the order is withdrawn.
    Wait,
    /// It exits with an error until the order is withdrawn.
    Fail,
    /// It exits once with this code.
    FailOnce(u8),
    /// It never ends, not even after SIGKILL.
    Hang,
}

/// Returns the path of the order for a call.
fn order_path(cluster: &Cluster, call: &str) -> PathBuf {
    cluster.folder.join(ORDERS).join(call)
}

/// Gives the agent an order for a call.
pub(super) fn order(cluster: &Cluster, call: &str, order: Order) -> Result<(), String> {
    let text = match order {
        Order::Wait => "wait\n".to_owned(),
        Order::Fail => "fail 1\n".to_owned(),
        Order::FailOnce(code) => format!("fail-once {code}\n"),
        Order::Hang => "hang\n".to_owned(),
    };
    let (draft, path) = (order_path(cluster, "draft"), order_path(cluster, call));
    fs::write(&draft, text).and_then(|()| fs::rename(&draft, path)).map_err(|error| format!("{call}: {error}"))
}

/// Withdraws the order for a call.
pub(super) fn release(cluster: &Cluster, call: &str) -> Result<(), String> {
    fs::remove_file(order_path(cluster, call)).map_err(|error| format!("{call}: {error}"))
}

/// The lines of the journal from some moment on, including future ones.
pub(super) struct Journal {
    path: PathBuf,
    /// Number of lines before that moment.
    skipped: usize,
}

impl Journal {
    /// Creates the journal and the folder for orders, and lets the power switch report.
    pub(super) fn create(cluster: &Cluster) -> io::Result<()> {
        cluster.power.report_to(File::options().create(true).append(true).open(cluster.folder.join(JOURNAL))?);
        fs::create_dir(cluster.folder.join(ORDERS))
    }

    /// Returns the journal since the cluster's start.
    pub(super) fn whole(cluster: &Cluster) -> Journal {
        Journal { path: cluster.folder.join(JOURNAL), skipped: 0 }
    }

    /// Returns the journal from now on.
    pub(super) fn from_now(cluster: &Cluster) -> Result<Journal, String> {
        let whole = Journal::whole(cluster);
        Ok(Journal { skipped: whole.lines()?.len(), ..whole })
    }

    fn lines(&self) -> Result<Vec<String>, String> {
        let text = fs::read_to_string(&self.path).map_err(|error| format!("{}: {error}", self.path.display()))?;
        Ok(text.lines().skip(self.skipped).map(str::to_owned).collect())
    }

    /// Returns an error with the reason and the lines, except those about monitors.
    fn fail(&self, reason: &str) -> Result<(), String> {
        let mut lines = self.lines()?;
        lines.retain(|line| !line.contains(" monitor "));
        Err(format!("{reason}\n    {}", lines.join("\n    ")))
    }

    /// Returns whether the journal has this line.
    pub(super) fn has(&self, line: &str) -> bool {
        self.lines().is_ok_and(|lines| lines.iter().any(|other| other == line))
    }

    /// Waits until the journal has this line.
    pub(super) fn await_line(&self, cluster: &Cluster, line: &str) -> Result<(), String> {
        let waited = cluster.wait_until(TIMEOUT, line, |_| self.has(line));
        waited.or_else(|_| self.fail(&format!("not within {TIMEOUT} s: \"{line}\"")))
    }

    /// Fails unless `then` is in the journal, and one of the lines `causes` precedes its first occurrence.
    pub(super) fn check_order(&self, causes: &[&str], then: &str) -> Result<(), String> {
        let lines = self.lines()?;
        let Some(place) = lines.iter().position(|line| line == then) else {
            return self.fail(&format!("\"{then}\" is missing"));
        };
        if lines[..place].iter().any(|line| causes.contains(&line.as_str())) {
            return Ok(());
        }
        self.fail(&format!("\"{then}\" came before \"{}\"", causes.join("\" or \"")))
    }

    /// Fails if the journal has this line.
    pub(super) fn check_absent(&self, line: &str) -> Result<(), String> {
        if self.lines()?.iter().any(|other| other == line) {
            self.fail(&format!("\"{line}\" happened"))
        } else {
            Ok(())
        }
    }

    /// Fails unless exactly these calls began, among those that contain the words `subject`. Leaves out monitors and probes.
    pub(super) fn check_calls(&self, subject: &str, expected: &[&str]) -> Result<(), String> {
        let lines = self.lines()?;
        let calls = lines.iter().filter_map(|line| line.strip_prefix("begin "));
        let changes = calls.filter(|call| !call.starts_with("monitor ") && !call.starts_with("probe "));
        let found: Vec<&str> = changes.filter(|call| call.contains(subject)).collect();
        if found == expected { Ok(()) } else { self.fail(&format!("the calls were {found:?} instead of {expected:?}")) }
    }

    /// Fails if the power switch has cut the power of another node than these.
    pub(super) fn check_fenced_at_most(&self, nodes: &[&str]) -> Result<(), String> {
        let lines = self.lines()?;
        let mut targets = lines.iter().filter_map(|line| line.strip_prefix("cut "));
        targets.find(|node| !nodes.contains(node)).map_or(Ok(()), |node| self.fail(&format!("{node} was fenced")))
    }
}
