//! The memory that the whole stack takes from a node.

use super::repeats::Plan;
use super::table::{Figure, MEDIAN, Side, Table};
use harness::trials::find_dc;
use testkit::cluster::{DEBIAN, Members, SYSTOLE};
use xtask::{Result, packages, stage::Stage};

const RESOURCES: usize = 50;

pub(super) fn measure(stage: &Stage) -> Result<Table> {
    packages::for_pacemaker()?;
    let mut table = Table::new("one run", "resource", MEDIAN);

    for side in Side::BOTH {
        let plan = Plan { resources: RESOURCES, ..Plan::failovers(Members(vec![side.choose(DEBIAN, SYSTOLE); 3]), 0) };
        let cluster = plan.start_cluster(0, stage)?;
        let sizes = cluster.run_checked(find_dc(&cluster)?, 60, &["sh", "-c", include_str!("scripts/memory.sh")])?;
        table.add(side, Figure::parse_all(&sizes));
    }
    Ok(table)
}
