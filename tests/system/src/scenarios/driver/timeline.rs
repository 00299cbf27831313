//! What happened in a run, read from the file that agents and the harness append to.
//!
//! A line is `SECONDS NODE KIND ...`. A container on a node is `NODE/NAME`. The power switch writes `cut HOST`, which only the driver reads.
//!
//! | kind | meaning |
//! |---|---|
//! | `call RESOURCE ACTION`, `done RESOURCE ACTION CODE` | an action other than a recurring monitor or a notification |
//! | `monitor RESOURCE INTERVAL`, `found RESOURCE CODE` | a recurring monitor, and its failure |
//! | `notify RESOURCE pre\|post ACTION NAME=LIST...` | a notification with its variables |
//! | `role RESOURCE ROLE`, `manual RESOURCE` | the true role has changed; a user starts the resource |
//! | `held RESOURCE ACTION`, `misbehaves RESOURCE ACTION` | an action waits for its release; it will fail or hang once |
//! | `attempt TARGET OUTLET`, `unfence TARGET OUTLET KIND` | a fence agent runs |
//! | `boots`, `killed`, `ended pacemaker\|corosync STATUS` | the node boots; its pacemaker will start again; a daemon has exited |
//! | `alert KIND NAME=VALUE;...` | an alert agent runs with these variables |
//! | `answer COMMAND: LINE` | a tool has printed a line, or ended with a status |
//! | `note TEXT` | a remark for people |
//! | `fenced [from disks]`, `reset`, `down` | the node was fenced, has reset itself, or was turned off |
//! | `phase NAME`, `step TEXT`, `trouble TEXT` | the harness begins a phase or a step; a step has failed |
//! | `failure TEXT`, `shown TEXT` | `crm_mon` reports a new failure, or a part of the final state |
//! | `attribute NAME VALUE`, `cib CHECKSUM` | a node's attribute, and its copy of the CIB, at the end of a phase |

use std::{
    fs::{self, File},
    io::{self, BufRead, BufReader, Write},
    path::Path,
};

/// The version of what the harness records. Raising it discards the cached timelines.
pub(crate) const FORMAT: u32 = 2;

/// The phase in which the configuration is loaded. Resources race for their first places, so only the result is compared.
pub(crate) const FIRST_PHASE: &str = "setup";
/// The phase in which the settled cluster is watched.
pub(crate) const LAST_PHASE: &str = "end";

/// Opens the timeline in a directory for reading and appending.
pub(super) fn open(directory: &Path) -> io::Result<File> {
    File::options().create(true).read(true).append(true).open(directory.join("timeline"))
}

/// A timeline that is still being written.
pub(super) struct Timeline {
    writer: File,
    reader: BufReader<File>,
    text: String,
    /// The beginning of a line that is not complete yet.
    line: String,
}

impl Timeline {
    pub(super) fn follow(directory: &Path) -> io::Result<Timeline> {
        Ok(Timeline {
            writer: open(directory)?,
            reader: BufReader::new(open(directory)?),
            text: String::new(),
            line: String::new(),
        })
    }

    /// Returns the lines that were read.
    pub(super) fn text(&self) -> &str {
        &self.text
    }

    /// Returns the next line, or `None` if there is none yet.
    pub(super) fn read_line(&mut self) -> io::Result<Option<String>> {
        self.reader.read_line(&mut self.line)?;
        if !self.line.ends_with('\n') {
            return Ok(None);
        }
        self.text += &self.line;
        Ok(Some(std::mem::take(&mut self.line)))
    }

    /// Appends an event, with the clock that the agents use.
    pub(super) fn report(&self, node: &str, text: &str) -> io::Result<()> {
        let uptime = fs::read_to_string("/proc/uptime")?;
        let line = format!("{} {node} {}\n", uptime.split(' ').next().unwrap_or_default(), text.replace('\n', " "));
        (&self.writer).write_all(line.as_bytes())
    }
}

/// A line of a timeline.
pub(crate) struct Event<'a> {
    pub(crate) seconds: f64,
    pub(crate) node: &'a str,
    pub(crate) text: &'a str,
}

/// Returns the events of a timeline.
pub(crate) fn events(timeline: &str) -> impl Iterator<Item = Event<'_>> {
    timeline.lines().filter_map(|line| {
        let (seconds, rest) = line.split_once(' ')?;
        let (node, text) = rest.split_once(' ')?;
        Some(Event { seconds: seconds.parse().ok()?, node, text })
    })
}

/// Returns two timelines in columns, with their steps side by side and times since each step.
pub(crate) fn side_by_side(left: &str, right: &str) -> String {
    const WIDTH: usize = 66;
    let sections = |timeline| {
        let mut sections: Vec<Vec<String>> = vec![Vec::new()];
        let mut begin = None;
        for Event { seconds, node, text } in events(timeline) {
            let kind = text.split(' ').next().unwrap_or_default();
            if matches!(kind, "step" | "phase") && text != "step settle" {
                sections.push(vec![format!("--- {text}")]);
                begin = Some(seconds);
            } else if let Some(section) = sections.last_mut()
                && !matches!(kind, "monitor" | "step" | "role" | "cib" | "note")
            {
                section.push(format!("{:5.1} {node} {text}", seconds - begin.unwrap_or(seconds)));
            }
        }
        sections
    };

    let mut lines = Vec::new();
    for (left, right) in sections(left).into_iter().zip(sections(right)) {
        for row in 0..left.len().max(right.len()) {
            let [left, right] = [&left, &right].map(|column| column.get(row).map_or("", String::as_str));
            lines.push(format!("{left:WIDTH$.WIDTH$} | {right:.WIDTH$}"));
        }
    }
    lines.join("\n")
}
