//! The service of five nodes during faults that last, and the time that a large ring needs after a power loss.

use super::table;
use crate::{Result, clusters, hosts, layout, pool, stage::Stage};
use core_types::{MILLIS, Nanos};
use std::{fmt::Write, path::Path};
use testkit::{
    cluster::{DEBIAN, Member, OUR_COROSYNC, conf::NetworkSettings},
    lan,
    rings::{
        measure::{MeasuredRing, Programs},
        sick::{self, Ailment, Course},
        witnessed::WitnessedRing,
    },
    service_meter::HostMeter,
};

/// corosync's default timers.
const SETTINGS: NetworkSettings = NetworkSettings { token: 3000, seed: 1, ..NetworkSettings::KNET };
/// Number of nodes in a ring with a fault.
const NODES: usize = 5;
/// Number of rings that run at the same time for each processor. They are idle for most of the time.
const RINGS_PER_PROCESSOR: usize = 4;
/// Number of nodes in the large ring.
const LARGE: usize = 32;

/// The figures of one ring with one fault.
struct Figures {
    /// The outage of the worst healthy node, in seconds per minute.
    outage: f64,
    /// Number of healthy nodes that were excluded.
    excluded: usize,
    /// The longest stale quorum of any node, in seconds.
    stale_quorum: f64,
    rings: usize,
}

impl Figures {
    fn of(ailment: Ailment, Course { meter, rings }: &Course) -> Figures {
        let hosts = meter.hosts.iter().enumerate();
        let healthy = hosts.filter(|(host, _)| ailment.is_healthy(*host, meter.hosts.len())).map(|(_, meter)| meter);
        let measured = seconds(ailment.measured().end - ailment.measured().start);
        Figures {
            outage: 60.0 * seconds(healthy.clone().map(HostMeter::outage).max().unwrap_or(0)) / measured,
            excluded: healthy.filter(|meter| meter.was_excluded()).count(),
            stale_quorum: seconds(meter.worst(HostMeter::stale_quorum)),
            rings: *rings,
        }
    }
}

#[allow(clippy::cast_precision_loss)]
fn seconds(time: Nanos) -> f64 {
    (time / MILLIS) as f64 / 1000.0
}

/// Measures the faults on rings of one kind, and prints and saves the table. With the figure `mixed`, measures the rings with one
/// node of the reference; with `large`, only the large ring.
pub(super) fn measure(figure: &str, stage: &Stage) -> Result<()> {
    if let Some(reason) = lan::skip_reason() {
        return Err(format!("no rings with faults: {reason}"));
    }
    let with_reference = |at| std::array::from_fn(|node| if node == at { DEBIAN } else { OUR_COROSYNC });
    let mixed: [_; NODES] = std::array::from_fn(with_reference);
    let (part, text) = match figure {
        "" => ("faults", measure_rings(&[[DEBIAN; NODES], [OUR_COROSYNC; NODES]], "the reference / Systole", stage)?),
        "mixed" => ("faults-mixed", measure_rings(&mixed, "the reference as node 1 / 2 / 3 / 4 / 5", stage)?),
        "large" => ("faults-large", measure_large_ring(stage)?),
        _ => return Err(format!("the faults have no figure `{figure}`: use mixed or large")),
    };
    println!("\n{text}");
    table::save(part, &format!("`make bench` ({}):\n\n{text}", table::describe_machine()))
}

/// Runs each fault on each ring, and returns the table. Each cell has a figure for each ring.
fn measure_rings(rings: &[[Member; NODES]], names: &str, stage: &Stage) -> Result<String> {
    let (witness, folder) = (clusters::compile_witness()?, layout::target()?.join("bench/faults"));
    // the longest runs come first
    let faults = Ailment::ALL.into_iter().enumerate().rev();
    let runs: Vec<_> = faults.flat_map(|fault| (0..rings.len()).map(move |ring| (fault, ring))).collect();
    let (count, mut results) = (runs.len(), Vec::new());
    let run = |((number, ailment), ring): ((usize, Ailment), usize)| {
        (ailment, ring, measure_ring(&rings[ring], ailment, stage, &witness, &folder.join(format!("{number}-{ring}"))))
    };
    pool::run(runs, RINGS_PER_PROCESSOR * pool::processors(), run, |result| {
        println!("{} of {count}: {}", results.len() + 1, result.0.name());
        results.push(result);
    });
    let mut text = format!(
        "Each cell has {names}.\n\n| fault | healthy nodes without service, s per minute | healthy nodes excluded | \
         stale quorum, s | new rings |\n|---|--:|--:|--:|--:|\n"
    );
    for ailment in Ailment::ALL {
        let mut row = Vec::new();
        for ring in 0..rings.len() {
            let result = results.iter().find(|result| (result.0, result.1) == (ailment, ring)).map(|result| &result.2);
            let course = result.ok_or("a run is missing")?.as_ref();
            row.push(Figures::of(
                ailment,
                course.map_err(|reason| format!("ring {ring}, {}: {reason}", ailment.name()))?,
            ));
        }
        let cell = |of: fn(&Figures) -> String| row.iter().map(of).collect::<Vec<_>>().join(" / ");
        let cells = [
            cell(|figures| format!("{:.1}", figures.outage)),
            cell(|figures| figures.excluded.to_string()),
            cell(|figures| format!("{:.1}", figures.stale_quorum)),
            cell(|figures| figures.rings.to_string()),
        ];
        let _ignored = writeln!(text, "| {} | {} |", ailment.name(), cells.join(" | ")); // writing to a string can't fail
    }
    Ok(text)
}

/// Starts a ring with its logs in `folder`, and measures it during a fault.
fn measure_ring(members: &[Member], ailment: Ailment, stage: &Stage, witness: &Path, folder: &Path) -> Result<Course> {
    sick::measure(&mut WitnessedRing::start(&hosts::builds(members, stage)?, SETTINGS, witness, folder)?, ailment)
}

/// Returns the table with the times of a large ring of Systole, with `token_coefficient: 0`.
fn measure_large_ring(stage: &Stage) -> Result<String> {
    let programs = Programs { ring: super::compile_program("ring")?, watch: super::compile_program("watch")? };
    let folder = layout::target()?.join("bench/faults/large");
    let settings = NetworkSettings { token_coefficient: Some(0), ..SETTINGS };
    let mut ring = MeasuredRing::start(&hosts::builds(&[OUR_COROSYNC; LARGE], stage)?, settings, &programs, &folder)?;
    let mut text =
        format!("| {LARGE} nodes | s |\n|---|--:|\n| all are quorate | {:.1} |\n", ring.formed.as_secs_f64());
    for host in [0, LARGE / 2, LARGE - 1] {
        let time = ring.measure_power_loss(host)?.as_secs_f64();
        let _ignored = writeln!(text, "| the ring after node {} has lost its power | {time:.1} |", host + 1); // can't fail
    }
    Ok(text)
}
