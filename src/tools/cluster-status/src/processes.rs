//! Notices that pacemakerd has replaced a daemon. That can be so quick that no question goes unanswered.

use std::{collections::BTreeMap, fs};
use sys_process::ProcessStat;

/// The daemons. The kernel keeps only the first 15 bytes of a name.
const DAEMONS: [&str; 6] = ["based", "fenced", "execd", "attrd", "schedulerd", "controld"];

/// The parent's and the own process id of each daemon that was seen.
#[derive(Default)]
pub(crate) struct Children(BTreeMap<String, (u32, u32)>);

impl Children {
    /// Returns the names of the daemons that have a new process under the same pacemakerd.
    pub(crate) fn find_replaced(&mut self) -> Vec<String> {
        let read = |entry: fs::DirEntry| {
            let pid: u32 = entry.file_name().to_str()?.parse().ok()?;
            let ProcessStat { name, parent, .. } = ProcessStat::read(pid).ok()?;
            let name = name.strip_prefix("pacemaker-")?;
            let daemon = DAEMONS.iter().find(|daemon| name.len() == 5 && daemon.starts_with(name))?;
            (sys_os::process_name(parent)? == "pacemakerd").then(|| (format!("pacemaker-{daemon}"), (parent, pid)))
        };

        let mut replaced = Vec::new();
        for (name, ids) in fs::read_dir("/proc").into_iter().flatten().flatten().filter_map(read) {
            if self.0.insert(name.clone(), ids).is_some_and(|(parent, pid)| parent == ids.0 && pid != ids.1) {
                replaced.push(name);
            }
        }
        replaced
    }
}
