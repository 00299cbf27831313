//! Whole clusters that lose a node, again and again.

use super::repeats::{Fault, Plan, Round};
use super::table::{Figure, HIGHEST, MEDIAN, Side, Table, sorted};
use std::time::Duration;
use testkit::cluster::{DEBIAN, Members, SYSTOLE};
use xtask::{Result, packages, stage::Stage};

/// Number of rounds after which the daemons' memory should stop growing.
const WARM_UP_ROUNDS: usize = 5;

/// A cluster and its fault.
struct Case {
    name: &'static str,
    nodes: usize,
    /// Numbers of rounds on the reference and on Systole.
    rounds: (u32, u32),
    /// What differs from [`Plan::failovers`].
    adjust: fn(&mut Plan),
}

const CASES: [Case; 10] = [
    Case {
        name: "2 nodes, the DC fails",
        nodes: 2,
        rounds: (10, 10),
        adjust: |plan| (plan.token, plan.loses_dc) = (3000, Some(true)),
    },
    Case {
        name: "2 nodes, the other node fails",
        nodes: 2,
        rounds: (10, 10),
        adjust: |plan| (plan.token, plan.loses_dc) = (3000, Some(false)),
    },
    Case {
        name: "2 nodes, `token: 1000`, the DC fails",
        nodes: 2,
        rounds: (10, 10),
        adjust: |plan| plan.loses_dc = Some(true),
    },
    Case {
        name: "2 nodes, `token: 300`, the DC fails",
        nodes: 2,
        rounds: (0, 10),
        adjust: |plan| (plan.token, plan.loses_dc) = (300, Some(true)),
    },
    Case { name: "2 nodes, split", nodes: 2, rounds: (10, 10), adjust: |plan| plan.only = Fault::Split },
    Case { name: "8 nodes, 100 resources", nodes: 8, rounds: (3, 10), adjust: |plan| plan.resources = 100 },
    Case { name: "8 nodes, 500 resources", nodes: 8, rounds: (0, 3), adjust: |plan| plan.resources = 500 },
    Case {
        name: "16 nodes, 100 resources, `token_coefficient: 0`",
        nodes: 16,
        rounds: (0, 5),
        adjust: |plan| (plan.resources, plan.token_coefficient) = (100, Some(0)),
    },
    Case {
        name: "16 nodes, 100 sticky resources, `token_coefficient: 0`",
        nodes: 16,
        rounds: (0, 5),
        adjust: |plan| (plan.resources, plan.token_coefficient, plan.sticky) = (100, Some(0), true),
    },
    Case { name: "16 nodes, 500 resources", nodes: 16, rounds: (0, 3), adjust: |plan| plan.resources = 500 },
];

/// Measures the clusters whose number of nodes is `figure`, or those of two.
pub(super) fn measure(figure: &str, stage: &Stage) -> Result<Table> {
    packages::for_pacemaker()?;
    let nodes = if figure.is_empty() { "2" } else { figure };
    if !CASES.iter().any(|case| case.nodes.to_string() == nodes) {
        return Err(format!("failover has no figure `{figure}`: use 8 or 16"));
    }
    let (mut table, mut counts) = (Table::new("", "", MEDIAN), Vec::new());
    for case in CASES.iter().filter(|case| case.nodes.to_string() == nodes) {
        for side in Side::BOTH {
            let members = Members(vec![side.choose(DEBIAN, SYSTOLE); case.nodes]);
            let mut plan = Plan::failovers(members, side.choose(case.rounds.0, case.rounds.1));
            (case.adjust)(&mut plan);
            if plan.rounds > 0 {
                let figures = figures(&plan, &plan.repeat(0, plan.rounds, stage)?);
                table.add(side, figures.into_iter().map(|figure| figure.prefixed(case.name)));
            }
        }
        counts.push(case.rounds.1.to_string());
    }
    counts.dedup();
    table.method = format!("medians of {} rounds", counts.join(" and "));
    Ok(table)
}

fn figures(plan: &Plan, rounds: &[Round]) -> Vec<Figure> {
    let seconds =
        |of: fn(&Round) -> Option<Duration>| sorted(rounds.iter().filter_map(of).map(|time| time.as_secs_f64()));
    let times = seconds(|round| Some(round.time));
    let beyond = seconds(|round| Some(round.time.saturating_sub(round.timeouts)));
    let memory = |round: Option<&Round>| round.map(|round| f64::from(round.memory_kib) / 1024.0);
    let figures = if plan.only == Fault::Split {
        vec![("one has fenced the other, slowest, s", HIGHEST(&times))]
    } else {
        vec![
            ("virtual IP failover, s", MEDIAN(&times)),
            ("failover after detection, s", MEDIAN(&beyond)),
            ("failover after detection, slowest, s", HIGHEST(&beyond)),
            ("all resources recovered, s", MEDIAN(&seconds(|round| round.recovery))),
            ("memory after the warm-up, MiB", memory(rounds.get(WARM_UP_ROUNDS - 1))),
            ("memory after the last round, MiB", memory(rounds.last())),
        ]
    };
    figures.into_iter().filter_map(|(name, value)| Some(Figure::without_size(name, value?))).collect()
}
