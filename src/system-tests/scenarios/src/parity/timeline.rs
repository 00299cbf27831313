//! What happened in a run, read from the file that agents and the harness append to.
//!
//! A line is `SECONDS NODE KIND ...`. A container on a node is `NODE/NAME`.
//!
//! | kind | meaning |
//! |---|---|
//! | `call RESOURCE ACTION`, `done RESOURCE ACTION CODE` | an action other than a recurring monitor or a notification |
//! | `monitor RESOURCE INTERVAL`, `found RESOURCE CODE` | a recurring monitor, and its failure |
//! | `notify RESOURCE pre\|post ACTION NAME=LIST...` | a notification with its variables |
//! | `role RESOURCE ROLE`, `manual RESOURCE` | the true role has changed; a user starts the resource |
//! | `attempt TARGET`, `unfence TARGET` | a fence agent runs |
//! | `fenced [from disks]`, `reset`, `down` | the node was fenced, has reset itself, or was turned off |
//! | `phase NAME`, `step TEXT`, `trouble TEXT` | the harness begins a phase or a step; a step has failed |
//! | `failure TEXT`, `shown TEXT` | `crm_mon` reports a new failure, or a part of the final state |
//! | `attribute NAME VALUE`, `cib CHECKSUM` | a node's attribute, and its copy of the CIB, at the end of a phase |

/// The version of what the harness records. Raising it discards the cached timelines.
pub(super) const FORMAT: u32 = 2;

/// The phase in which the configuration is loaded. Resources race for their first places, so only the result is compared.
pub(super) const FIRST_PHASE: &str = "setup";
/// The phase in which the settled cluster is watched.
pub(super) const LAST_PHASE: &str = "end";

/// A line of a timeline.
pub(super) struct Event<'a> {
    pub(super) seconds: f64,
    pub(super) node: &'a str,
    pub(super) text: &'a str,
}

/// Returns the events of a timeline.
pub(super) fn events(timeline: &str) -> impl Iterator<Item = Event<'_>> {
    timeline.lines().filter_map(|line| {
        let (seconds, rest) = line.split_once(' ')?;
        let (node, text) = rest.split_once(' ')?;
        Some(Event { seconds: seconds.parse().ok()?, node, text })
    })
}

/// Returns two timelines in columns, with their steps side by side and times since each step.
pub(super) fn side_by_side(left: &str, right: &str) -> String {
    const WIDTH: usize = 66;
    let sections = |timeline| {
        let mut sections: Vec<Vec<String>> = vec![Vec::new()];
        let mut begin = None;
        for Event { seconds, node, text } in events(timeline) {
            let kind = text.split(' ').next().unwrap_or_default();
            if matches!(kind, "step" | "phase") && text != "step Settle" {
                sections.push(vec![format!("--- {text}")]);
                begin = Some(seconds);
            } else if let Some(section) = sections.last_mut()
                && !matches!(kind, "monitor" | "step" | "role" | "cib")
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
