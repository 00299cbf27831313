//! Debian's command line tools whose output is compared. Values that differ between any two runs are removed first.

use crate::host::Outcome;

/// A command whose output is compared.
#[derive(Debug, Clone, Copy)]
pub struct Tool {
    /// The program and its arguments.
    pub command: &'static [&'static str],
    /// Removes times, pids, versions and counters from the output.
    pub normalise: fn(Outcome) -> Outcome,
}

/// All commands whose output is compared.
pub const ALL: &[Tool] = &[
    Tool { command: &["corosync-quorumtool", "-s"], normalise: without_date },
    Tool { command: &["corosync-quorumtool", "-l"], normalise: as_is },
    Tool { command: &["corosync-cpgtool"], normalise: without_pids },
    Tool { command: &["corosync-cmapctl"], normalise: without_counters },
    Tool { command: &["corosync-cmapctl", "-m", "stats"], normalise: without_counters },
    Tool { command: &["corosync-cfgtool", "-s"], normalise: as_is },
    Tool { command: &["corosync-cfgtool", "-n"], normalise: as_is },
    Tool { command: &["corosync-cfgtool", "-a", "1"], normalise: as_is },
];

/// Returns the outcome unchanged, for tools whose output is the same in every run.
fn as_is(outcome: Outcome) -> Outcome {
    outcome
}

/// Replaces each line of standard output with the result of `change`. `None` removes the line.
fn map_lines(outcome: Outcome, change: impl Fn(&str) -> Option<String>) -> Outcome {
    let stdout = outcome.stdout.lines().filter_map(change).map(|line| line + "\n").collect();
    Outcome { stdout, ..outcome }
}

/// Replaces the time in quorumtool's `Date:` line with `TIME`.
fn without_date(outcome: Outcome) -> Outcome {
    map_lines(outcome, |line| Some(if line.starts_with("Date:") { "Date: TIME".to_owned() } else { line.to_owned() }))
}

/// Replaces the pids in cpgtool's member lines, which hold a group's name, a pid and a node id.
fn without_pids(outcome: Outcome) -> Outcome {
    map_lines(outcome, |line| {
        let pid = |word: &str| word.len() > 1 && word.bytes().all(|byte| byte.is_ascii_digit());
        let words: Vec<&str> = line.split('\t').map(|word| if pid(word.trim()) { "PID" } else { word }).collect();
        Some(words.join("\t"))
    })
}

/// Replaces numbers that count or measure with N in cmapctl's lines, `key (type) = value`. Removes pids and addresses from the
/// keys of connections.
fn without_counters(outcome: Outcome) -> Outcome {
    let mut lines: Vec<String> = outcome.stdout.lines().filter_map(without_counter).collect();
    // The keys of connections contain addresses, so that their order and repetition mean nothing.
    lines.sort();
    lines.dedup();
    Outcome { stdout: lines.into_iter().map(|line| line + "\n").collect(), ..outcome }
}

/// Replaces the value in one of cmapctl's lines with `N` if it is a counter, and pid and address in its key. `None` if
/// the line is not `key (type) = value`, or has a key that corosync publishes only since 3.1.10 (a link's port) or 3.2.
fn without_counter(line: &str) -> Option<String> {
    let (key, rest) = line.split_once(" (")?;
    let is_port = key.starts_with("runtime.config.") && key.ends_with(".mcastport");
    if is_port || key.starts_with("runtime.services.votequorum.4.") {
        return None;
    }
    let (kind, value) = rest.split_once(") = ")?;
    let changing = key.starts_with("stats.") || key.starts_with("runtime.");
    let steady = ["runtime.config.", "runtime.votequorum.", "runtime.members.", "runtime.force_gather"];
    let value =
        if changing && kind != "str" && !steady.iter().any(|prefix| key.starts_with(prefix)) { "N" } else { value };
    Some(format!("{} ({kind}) = {value}", without_connection(key)))
}

/// Replaces pid and address in keys such as `stats.ipcs.service0.123.0x55d0.sent`.
fn without_connection(key: &str) -> String {
    if !key.starts_with("stats.ipcs.service") {
        return key.to_owned();
    }
    let parts: Vec<&str> = key.split('.').collect();
    match parts.as_slice() {
        [stats, ipcs, service, _, _, rest @ ..] if !rest.is_empty() => {
            format!("{stats}.{ipcs}.{service}.PID.CONNECTION.{}", rest.join("."))
        }
        _ => key.to_owned(),
    }
}

/// Returns what a script prints on a host if the tools in `folder` come first. It may use the functions in `session.sh`.
#[must_use]
pub fn session(host: &crate::host::Host, folder: &str, script: &str) -> String {
    let script = format!("PATH={folder}:$PATH\n{}\n{script}", include_str!("session.sh"));
    crate::pacemaker::shell(host, &script).stdout
}

#[cfg(test)]
mod tests {
    use super::*;

    fn printed(stdout: &str) -> Outcome {
        Outcome { status: "exit 0".to_owned(), stdout: stdout.to_owned(), stderr: String::new() }
    }

    #[test]
    fn only_dates_pids_and_counters_are_replaced() {
        assert_eq!(without_date(printed("Date:   Sun\nQuorate: Yes\n")).stdout, "Date: TIME\nQuorate: Yes\n");
        assert_eq!(without_pids(printed("g\t\t      1234\t         1 (a)\n")).stdout, "g\t\tPID\t         1 (a)\n");
        let map = "stats.srp.mtt (u32) = 17\nruntime.config.totem.token (u32) = 1000\ntotem.version (u32) = 2\n";
        let expected = "runtime.config.totem.token (u32) = 1000\nstats.srp.mtt (u32) = N\ntotem.version (u32) = 2\n";
        assert_eq!(without_counters(printed(map)).stdout, expected);
    }

    #[test]
    fn keys_of_connections_lose_pid_and_address() {
        let line = "stats.ipcs.service0.77.0x1.procname (str) = tool";
        assert_eq!(without_counter(line).unwrap(), "stats.ipcs.service0.PID.CONNECTION.procname (str) = tool");
    }
}
