//! What it costs a cluster of three nodes to start and to refresh its resources, and ten times as many.

use super::repeats::Plan;
use super::table::{Figure, MEDIAN, Side, Table};
use harness::trials::find_dc;
use testkit::cluster::{DEBIAN, Members, SYSTOLE};
use xtask::{Result, packages, stage::Stage};

/// Numbers of resources.
const SIZES: [usize; 2] = [50, 500];

/// Prints the costs of the CIB manager and the controller so far, and those of `crm_mon`. `$0` is the program that measures a call.
const COSTS: &str = include_str!("scripts/growth-costs.sh");

/// Refreshes the `$0` resources, and prints what that has cost the node's daemons.
const REFRESH: &str = include_str!("scripts/growth-refresh.sh");

pub(super) fn measure(stage: &Stage) -> Result<Table> {
    packages::for_pacemaker()?;
    let meter = super::compile_program("cost")?.display().to_string();
    let mut table = Table::new("one run", "resource", MEDIAN);
    for side in Side::BOTH {
        let costs = |resources: usize| -> Result<Vec<Figure>> {
            let plan = Plan { resources, ..Plan::failovers(Members(vec![side.choose(DEBIAN, SYSTOLE); 3]), 0) };
            let cluster = plan.start_cluster(0, stage)?;
            let dc = find_dc(&cluster)?;
            let size = resources.to_string();
            let start = cluster.run_checked(dc, 60, &["sh", "-c", COSTS, &meter, &size])?;
            let refresh = cluster.run_checked(dc, 1800, &["sh", "-ec", REFRESH, &size])?;
            Ok([start, refresh].iter().flat_map(|output| Figure::parse_all(output)).collect())
        };
        let (few, many) = (costs(SIZES[0])?, costs(SIZES[1])?);
        let factors = few.iter().zip(&many).map(|(few, many)| {
            Figure::without_size(
                format!("{}, {} / {} resources", few.name, many.size, few.size),
                many.value / few.value,
            )
        });
        table.add(side, factors.collect::<Vec<_>>().into_iter().chain(few).chain(many));
    }
    Ok(table)
}
