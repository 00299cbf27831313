//! The demo for a machine that can't run virtual hosts: the same failover in the simulator.

use std::process::Command;
use xtask::{Result, layout, run};

const SIMULATOR: &str = "pacemaker-sim";

/// Parts of the simulator's events in the order in which they must happen, with their meanings.
const EVENTS: [(&str, &str); 6] = [
    ("{lost} loses its power", "{lost}, which has the virtual IP, loses its power"),
    ("Removing all {lost} attributes", "the token has timed out: the new membership is {left} alone (two_node)"),
    ("Requesting fencing", "Pacemaker can't know whether {lost} still uses the virtual IP, so it requests fencing"),
    ("{left} fences {lost}", "the fence device confirms that {lost} is off"),
    ("{left}: Start of address begins", "Pacemaker starts the virtual IP on {left}"),
    ("{left}: address is Started", "{left} has the virtual IP"),
];

/// Builds the simulator and prints the timeline of its failover. `reason` says why there are no virtual hosts.
pub(super) fn show(reason: &str) -> Result<()> {
    println!("\nBuilding the simulator, without optimisation");
    run::logged(
        "building",
        run::cargo()
            .args(["build", "--profile", "demo", "--package", SIMULATOR, "--target-dir"])
            .arg(layout::target()?),
    )?;
    let trace = run::output(Command::new(layout::target()?.join("demo").join(SIMULATOR)).arg("failover"))?;

    println!("\nSIMULATED failover of two nodes, in simulated seconds since the power loss\n\n{}", timeline(&trace)?);
    println!(
        "This was SIMULATED. Systole's Corosync and Pacemaker code made the decisions, but the clock, the network, the agents\n\
         and the fence device were models, so the times are not measurements.\n{}",
        describe_lack(reason)
    );
    Ok(())
}

/// Says what is missing for real daemons.
pub(super) fn describe_lack(reason: &str) -> String {
    format!("A real failover can't run here: {reason}.")
}

/// Checks that the trace of a built simulator has all events of the timeline.
pub fn check(built: &std::path::Path) -> Result<()> {
    timeline(&run::output(Command::new(built.join(SIMULATOR)).arg("failover"))?).map(drop)
}

/// Returns a line for each of [`EVENTS`]. Each line of the trace begins with its time in seconds.
fn timeline(trace: &str) -> Result<String> {
    let [lost, left] = if trace.contains("n1 loses its power") { ["n1", "n2"] } else { ["n2", "n1"] };
    let name = |text: &str| text.replace("{lost}", lost).replace("{left}", left);

    let mut lines = trace.lines();
    let mut begin = None;
    let mut timeline = String::new();
    for (event, meaning) in EVENTS {
        let event = name(event);
        let line = lines.find(|line| line.contains(&event));
        let time = line.and_then(|line| line.split_whitespace().next()?.parse::<f64>().ok());
        let time = time.ok_or_else(|| format!("the simulated failover lacks the event `{event}`"))?;
        timeline += &format!("  {:6.2}  {}\n", time - *begin.get_or_insert(time), name(meaning));
    }
    Ok(timeline)
}
