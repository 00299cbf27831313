//! Blocking AIS calls. Debian has no reference for them, so they are compared with a CPG message on the same ring.

use super::table::{self, Figure};
use crate::{Result, layout};
use std::path::Path;
use test_ais::{Ais, Build, Corosync};

/// Sizes of the rings. On one node, the ring costs almost nothing, and the figures show the way through aisd.
const NODES: [usize; 2] = [3, 1];

/// Measures the daemons and libraries in one of cargo's folders, prints the table and saves it.
pub(super) fn measure(seconds: u32, built: &Path) -> Result<()> {
    if let Some(reason) = testkit::lan::missing_bridges() {
        return Err(format!("no virtual hosts: {reason}"));
    }
    let build = Build::in_folder(built);
    let program = build.compile(&layout::root().join("capi-tests/bench/ais.c"));
    let mut text = format!(
        "`make bench` (medians; calls as multiples of the CPG round trip; {}):\n\n\
         | corosync | nodes | CPG round trip, µs | write | read | lock | 10,000 sections / 1,000 |\n\
         |---|---|---|---|---|---|---|\n",
        table::describe_machine()
    );
    for nodes in NODES {
        for (name, corosync) in [("Systole", built.join("corosync")), ("reference", Corosync::Debian.program())] {
            println!("AIS on a ring of {nodes}; corosync: {name}");
            let mut cluster = Ais::start_bridged(nodes, &corosync, build.aisd());
            for host in 1..nodes {
                cluster.spawn(host, &program, &["member"]);
            }
            let output = cluster.run(0, &program, &[&seconds.to_string()]);
            let cells = format_cells(&output).ok_or_else(|| format!("a figure is missing in: {output}"))?;
            text += &format!("| {name} | {nodes} | {cells} |\n");
        }
    }
    println!("\n{text}");
    table::save("ais", &text)
}

/// Converts the program's output to the round trip and the ratios.
fn format_cells(output: &str) -> Option<String> {
    let figures: Vec<Figure> = output.lines().filter_map(Figure::parse_line).collect();
    let median = |name, size| table::median(&table::sorted_values(&figures, name, size));
    let round_trip = median("cpg", 1000)?;
    let cells = [
        round_trip,
        median("write", 1000)? / round_trip,
        median("read", 1000)? / round_trip,
        median("lock", 0)? / round_trip,
        median("sections", 10_000)? / median("sections", 1000)?,
    ];
    Some(cells.map(table::format_value).join(" | "))
}
