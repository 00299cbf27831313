//! Blocking AIS calls, and a CPG message on the same ring. Debian has no openais, so only corosync differs between the sides.

use super::table::{Figure, MEDIAN, Side, Table};
use std::path::Path;
use testkit::ais::{Ais, Build, Corosync};
use xtask::{Result, layout};

/// Sizes of the rings. On one node, the ring costs almost nothing, and the figures show the way through aisd.
const RINGS: [(usize, &str); 2] = [(3, "three nodes"), (1, "one node")];

/// Measures the daemons and libraries in one of cargo's folders.
pub(super) fn measure(seconds: u32, built: &Path) -> Result<Table> {
    if let Some(reason) = testkit::lan::missing_bridges() {
        return Err(format!("no virtual hosts: {reason}"));
    }
    let build = Build::in_folder(built);
    let program = build.compile(&layout::root().join("capi-tests/bench/ais.c"));
    let mut table = Table::new("medians of 9 rounds, or of 3 for sections", "section", MEDIAN);
    for (nodes, name) in RINGS {
        for side in Side::BOTH {
            let corosync = side.choose(Corosync::Debian.program(), built.join("corosync"));
            let mut cluster = Ais::start_bridged(nodes, &corosync, build.aisd());
            for host in 1..nodes {
                cluster.spawn(host, &program, &["member"]);
            }
            let output = cluster.run(0, &program, &[&seconds.to_string()]);
            table.add(side, Figure::parse_all(&output).into_iter().map(|figure| figure.prefixed(name)));
        }
    }
    Ok(table)
}
