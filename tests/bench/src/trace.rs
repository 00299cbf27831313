//! Reports when an executor's agents start and end, as recorded by the kernel: the agents themselves can't measure this.

use std::{collections::HashMap, fs, path::PathBuf, process::Command};
use xtask::{Result, layout};

/// The recorded kernel events, with a filter for processes. The kernel cuts names of processes to 15 bytes.
const EVENTS: [(&str, &str); 3] = [
    ("sched_process_fork", "parent_comm == \"pacemaker-execd\""),
    ("sched_process_exit", "comm == \"Agent\""),
    ("sched_waking", "comm == \"pacemaker-execd\""),
];

/// Size of each processor's buffer for events, in KiB.
const BUFFER_KIB: &str = "8192";

/// A recording of events, in its own instance of ftrace (`Documentation/trace/ftrace.rst` of Linux).
pub(super) struct Trace {
    mounted: PathBuf,
}

/// One agent's process.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Process {
    /// The time of its start, in us of CLOCK_MONOTONIC.
    pub(super) forked: f64,
    /// The time of its end, before its parent can notice it.
    pub(super) ended: f64,
    /// The time at which it last woke its parent after that. `None` if the parent was awake.
    pub(super) woke: Option<f64>,
}

impl Trace {
    /// Starts recording.
    ///
    /// # Errors
    /// The kernel can't record these events.
    pub(super) fn start() -> Result<Trace> {
        let mounted = layout::target()?.join("bench/tracing");
        fs::create_dir_all(&mounted).map_err(|error| format!("{}: {error}", mounted.display()))?;
        let status = Command::new("mount").args(["-t", "tracefs", "tracefs"]).arg(&mounted).status();
        if !status.is_ok_and(|status| status.success()) {
            return Err("tracefs can't be mounted".to_owned());
        }
        let trace = Trace { mounted };
        fs::create_dir(trace.instance_folder())
            .map_err(|error| format!("{}: {error}", trace.instance_folder().display()))?;
        trace.write_setting("buffer_size_kb", BUFFER_KIB)?;
        trace.write_setting("trace_clock", "mono")?;
        for (event, of) in EVENTS {
            trace.write_setting(&format!("events/sched/{event}/filter"), of)?;
            trace.write_setting(&format!("events/sched/{event}/enable"), "1")?;
        }
        Ok(trace)
    }

    /// Returns the folder of this recording's ftrace instance, below the mounted tracefs.
    fn instance_folder(&self) -> PathBuf {
        self.mounted.join("instances/systole-bench")
    }

    /// Writes a value to a control file of the ftrace instance.
    fn write_setting(&self, name: &str, value: &str) -> Result<()> {
        let path = self.instance_folder().join(name);
        fs::write(&path, value).map_err(|error| format!("{}: {error}", path.display()))
    }

    /// Returns all processes that started and ended, in the order of their ends.
    pub(super) fn processes(&self) -> Result<Vec<Process>> {
        let path = self.instance_folder().join("trace");
        let text = fs::read_to_string(&path).map_err(|error| format!("{}: {error}", path.display()))?;
        Ok(parse_processes(&text))
    }
}

impl Drop for Trace {
    fn drop(&mut self) {
        // fails if something was not set up
        let _ignored = fs::remove_dir(self.instance_folder());
        let _ignored = Command::new("umount").arg(&self.mounted).status();
    }
}

/// Returns the agents whose fork and exit are both in a trace, in the order of their exits. A line looks like
/// `Agent-4666 [000] ..... 768.565084: sched_process_exit: comm=Agent pid=4666 prio=120`.
fn parse_processes(text: &str) -> Vec<Process> {
    let mut forked: HashMap<&str, f64> = HashMap::new();
    let (mut processes, mut last) = (Vec::<Process>::new(), HashMap::new());
    for line in text.lines() {
        let mut words = line.split_whitespace();
        let Some((_, by)) = words.next().and_then(|task| task.rsplit_once('-')) else { continue };
        let mut words = words.skip_while(|word| !word.ends_with(':'));
        let (Some(time), Some(event)) = (words.next(), words.next()) else { continue };
        let Ok(seconds) = time.trim_end_matches(':').parse::<f64>() else { continue };
        let at = seconds * 1e6;
        match event {
            "sched_process_fork:" => {
                let child = words.find_map(|word| word.strip_prefix("child_pid="));
                forked.extend(child.map(|child| (child, at)));
            }
            "sched_process_exit:" => {
                let Some(forked) = forked.remove(by) else { continue };
                last.insert(by, processes.len());
                processes.push(Process { forked, ended: at, woke: None });
            }
            _ => {
                if let Some(process) = last.get(by).and_then(|index| processes.get_mut(*index)) {
                    process.woke = Some(at);
                }
            }
        }
    }
    processes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn starts_and_ends_of_a_process_are_matched() {
        let text = "# tracer: nop\n\
             \x20pacemaker-execd-50 [001] ..... 10.000001: sched_process_fork: comm=pacemaker-execd pid=50 child_comm=pacemaker-execd child_pid=51\n\
             \x20pacemaker-execd-50 [001] ..... 10.000002: sched_process_fork: comm=pacemaker-execd pid=50 child_comm=pacemaker-execd child_pid=52\n\
             \x20Agent-52 [000] ..... 10.000500: sched_process_exit: comm=Agent pid=52 prio=120\n\
             \x20Agent-52 [000] d..5. 10.000510: sched_waking: comm=pacemaker-execd pid=50 prio=120 target_cpu=001\n\
             \x20Agent-52 [000] d..5. 10.000550: sched_waking: comm=pacemaker-execd pid=50 prio=120 target_cpu=001\n\
             \x20execd-60 [001] d..5. 10.000560: sched_waking: comm=pacemaker-execd pid=50 prio=120 target_cpu=001\n\
             \x20Agent-9 [000] ..... 10.000600: sched_process_exit: comm=Agent pid=9 prio=120\n";
        let found = parse_processes(text);
        assert_eq!(found.len(), 1);
        let times = [found[0].ended - found[0].forked, found[0].woke.unwrap() - found[0].ended];
        assert_eq!(times.map(f64::round), [498.0, 50.0]);
    }
}
