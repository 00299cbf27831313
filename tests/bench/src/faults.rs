//! The service of five nodes during faults that last.

use super::table::{Figure, HIGHEST, Side, Table};
use core_types::{MILLIS, Nanos};
use corosync_sim::service_meter::HostMeter;
use harness::{
    hosts,
    rings::{
        sick::{self, Ailment, Course},
        witnessed::WitnessedRing,
    },
};
use testkit::{
    cluster::{DEBIAN, Member, OUR_COROSYNC, conf::NetworkSettings},
    lan,
};
use xtask::{Result, layout, pool, stage::Stage};

/// corosync's default timers.
const SETTINGS: NetworkSettings = NetworkSettings { token: 3000, seed: 1, ..NetworkSettings::KNET };
/// Number of nodes in a ring with a fault.
const NODES: usize = 5;
/// Number of rings that run at the same time for each processor. They are idle for most of the time.
const RINGS_PER_PROCESSOR: usize = 4;

/// Returns the figures of one ring with one fault. Times are those of the worst node.
#[allow(clippy::cast_precision_loss)]
fn figures(ailment: Ailment, Course { meter, rings }: &Course) -> [Figure; 4] {
    let seconds = |time: Nanos| (time / MILLIS) as f64 / 1000.0;
    let hosts = meter.hosts.iter().enumerate();
    let healthy = hosts.filter(|(host, _)| ailment.is_healthy(*host, meter.hosts.len())).map(|(_, meter)| meter);
    let minutes = seconds(ailment.measured().end - ailment.measured().start) / 60.0;
    let figures = [
        ("outage, s per minute", seconds(healthy.clone().map(HostMeter::outage).max().unwrap_or(0)) / minutes),
        ("healthy nodes excluded", healthy.filter(|meter| meter.was_excluded()).count() as f64),
        ("s of stale quorum", seconds(meter.worst(HostMeter::stale_quorum))),
        ("new rings", *rings as f64),
    ];
    figures.map(|(name, value)| Figure::without_size(name, value).prefixed(ailment.name()))
}

/// Runs each fault on a ring of each side. With the figure `mixed`, Systole's side has five rings, each with one node of the
/// reference in another place.
pub(super) fn measure(figure: &str, stage: &Stage) -> Result<Table> {
    if let Some(reason) = lan::skip_reason() {
        return Err(format!("no rings with faults: {reason}"));
    }
    let with_reference = |at| std::array::from_fn(|node| if node == at { DEBIAN } else { OUR_COROSYNC });
    let (method, own): (_, Vec<[Member; NODES]>) = match figure {
        "" => ("one run", vec![[OUR_COROSYNC; NODES]]),
        "mixed" => {
            ("one run of the reference, and the worst of five mixed ones", (0..NODES).map(with_reference).collect())
        }
        _ => return Err(format!("the faults have no figure `{figure}`: use mixed")),
    };
    let rings = own.into_iter().map(|ring| (Side::Systole, ring)).chain([(Side::Reference, [DEBIAN; NODES])]);
    // the longest runs come first
    let faults = Ailment::ALL.into_iter().rev();
    let runs: Vec<_> = faults.flat_map(|fault| rings.clone().map(move |ring| (fault, ring))).enumerate().collect();
    let (witness, folder) = (hosts::compile_witness()?, layout::target()?.join("bench/faults"));
    let run = |(number, (ailment, (side, members))): (usize, (Ailment, (Side, [Member; NODES])))| {
        let (builds, folder) = (hosts::builds(&members, stage)?, folder.join(number.to_string()));
        let course = sick::measure(&mut WitnessedRing::start(&builds, SETTINGS, &witness, &folder)?, ailment);
        println!("done: {}", ailment.name());
        Ok((side, figures(ailment, &course.map_err(|reason| format!("{}: {reason}", folder.display()))?)))
    };
    let (mut results, mut table) = (Vec::<Result<_>>::new(), Table::new(method, "", HIGHEST));
    pool::run(runs, RINGS_PER_PROCESSOR * pool::processors(), run, |result| results.push(result));
    for result in results {
        let (side, figures) = result?;
        table.add(side, figures.map(|own| if figure.is_empty() { own } else { own.prefixed(figure) }));
    }
    Ok(table)
}
