//! The load of this node.

use core_controller::Load;
use std::{fs, time::Instant};

/// A reader of the load. The CIB manager's part is an average since the last reading.
#[derive(Default)]
pub(crate) struct LoadMeter {
    /// Processor time of the CIB manager in ticks, and when it was read.
    last: Option<(u64, Instant)>,
}

/// Ticks in a second of the kernel's counters for processes, on all of Debian's architectures.
const TICKS: f64 = 100.0;

impl LoadMeter {
    /// Returns the load average of the last minute, and the CIB manager's share of one core since the last call. Values
    /// that cannot be read are 0.
    pub(crate) fn read(&mut self) -> Load {
        let average = fs::read_to_string("/proc/loadavg").ok();
        let average = average.and_then(|text| text.split(' ').next()?.parse().ok()).unwrap_or(0.0);
        let now = Instant::now();
        let ticks = sys_pacemaker_daemon::find_process("pacemaker-based").and_then(processor_time);
        let last = std::mem::replace(&mut self.last, ticks.map(|ticks| (ticks, now)));
        let cib = last.zip(ticks).map_or(0.0, |((before, then), ticks)| {
            ticks.saturating_sub(before) as f64 / TICKS / (now - then).as_secs_f64().max(0.001)
        });
        Load { average, cib }
    }
}

/// Returns the processor time of a process in ticks.
fn processor_time(pid: u32) -> Option<u64> {
    Some(sys_process::ProcessStat::read(pid).ok()?.cpu_time)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_running_process_has_used_a_processor() {
        // on a busy machine, the first tick can take long
        let until = Instant::now() + std::time::Duration::from_secs(60);
        while processor_time(std::process::id()) == Some(0) && Instant::now() < until {}
        assert!(processor_time(std::process::id()).is_some_and(|ticks| ticks > 0));
        assert_eq!(processor_time(u32::MAX), None);
    }
}
