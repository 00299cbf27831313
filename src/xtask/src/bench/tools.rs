//! The tools that agents call: Debian's, then Systole's, below Debian's daemons on one node.

use super::table::{self, Figure};
use crate::{Result, run, stage::Stage};
use std::path::Path;
use testkit::{host::Host, node::Node, stack::trials::CONTROLLER_PATH};

/// Number of rounds. The table has the medians.
const ROUNDS: usize = 3;
/// Number of calls for each figure.
const CALLS: u32 = 100;

const COMMANDS: [(&str, &str); 6] = [
    ("crm_attribute", "-N n1 -l reboot -n a -v 1"),
    ("crm_attribute", "-N n1 -l reboot -n a -Gq"),
    ("attrd_updater", "-n a -U 1"),
    ("crm_node", "-n"),
    ("crm_master", "-r r -N n1 -l reboot -v 1"),
    ("crm_standby", "-G"),
];

/// Measures both implementations, prints the table and saves it.
pub(super) fn measure(stage: &Stage) -> Result<()> {
    let node = Node::start("make bench", CONTROLLER_PATH, CONTROLLER_PATH).ok_or("no virtual host")?;
    let (mut reference, mut systole) = (Vec::new(), Vec::new());
    for round in 1..=ROUNDS {
        println!("tools, round {round} of {ROUNDS}");
        for (tool, options) in COMMANDS {
            let figure = |value| Figure::without_size(&format!("`{tool} {options}`, µs of processor time"), value);
            reference.push(figure(cost(&node.host, Path::new(tool), options)?));
            systole.push(figure(cost(&node.host, &stage.program(tool), options)?));
        }
    }
    let rows = table::format_comparison("", &reference, &systole);
    println!("\n{rows}");
    let heading = table::pacemaker_heading(&format!("medians of {ROUNDS} rounds of {CALLS} calls"));
    table::save("tools", &format!("{heading}\n\n{rows}"))
}

/// Returns the processor time of a call in microseconds, with that of the shell which makes it.
fn cost(host: &Host, tool: &Path, options: &str) -> Result<f64> {
    let script = format!(
        r#"TIMEFORMAT='%U %S'; {{ time for call in {{1..{CALLS}}}; do "$0" {options} >&3 2>&3; done; }} 3>&2 2>&1"#
    );
    let times = run::output(host.command("bash").args(["-ec", &script]).arg(tool).env("LC_ALL", "C"))?;
    let seconds = times.split_whitespace().map(|time| time.parse::<f64>().map_err(|error| format!("{times}: {error}")));
    Ok(seconds.sum::<Result<f64>>()? * 1e6 / f64::from(CALLS))
}
