//! Rings of several nodes: the reference's, Systole's and mixed ones, in turns on the same virtual hosts.

use super::table::{self, Figure, format_size, format_value, median, rows, sorted_values, spread};
use crate::{Result, hosts, layout, stage::Stage};
use std::{fmt::Write, time::Instant};
use testkit::{
    cluster::{DEBIAN, Member, OUR_COROSYNC, conf::NetworkSettings},
    lan,
    rings::measure::{MeasuredRing, Phase, Programs},
};

/// Number of nodes in the largest ring.
const HOSTS: usize = 16;

/// Sizes of the rings whose start is measured.
const STARTS: [usize; 4] = [2, 3, 8, HOSTS];

/// Number of rounds. The table has the medians.
const ROUNDS: usize = 3;

/// Number of rounds for power losses. In each round, every node of a ring loses its power once.
const DEATH_ROUNDS: usize = 2;

/// Maximum number of attempts for a ring. On a busy machine a ring may break, and the reference's sometimes never becomes
/// quorate.
const ATTEMPTS: usize = 3;

/// Number of nodes in a ring whose nodes lose their power one after another. The node with the lowest number matters, because
/// it forms new rings.
const DEATHS: usize = 3;

/// Rings that carry messages: the reference, Systole, and a mixed one.
const CARRIERS: [[Member; 3]; 3] = [[DEBIAN; 3], [OUR_COROSYNC; 3], [DEBIAN, OUR_COROSYNC, DEBIAN]];

/// Time limit for a ring's messages: seconds for each second of a figure.
const TIMEOUT: u32 = 120;

/// A kind of figure: its name, and the function that measures it.
type Part = (&'static str, fn(&mut Bench) -> Result<()>);

/// All kinds of figures, in the order in which they are measured.
const PARTS: [Part; 4] = [
    ("start", measure_starts),
    ("death", measure_power_loss),
    ("plain", |bench| measure_messages(bench, NetworkSettings::KNET)),
    ("encrypted", |bench| measure_messages(bench, NetworkSettings { crypto: true, ..NetworkSettings::KNET })),
];

/// The programs, and all figures so far.
struct Bench {
    programs: Programs,
    stage: Stage,
    /// Duration of a figure of messages.
    seconds: f64,
    /// In the order of [`CARRIERS`].
    figures: [Vec<Figure>; 3],
    began: Instant,
}

/// Measures the kinds of figures whose name contains `only`, and prints the table. Saves it if it is complete.
pub(super) fn measure(seconds: u32, only: &str, stage: &Stage) -> Result<()> {
    if let Some(reason) = lan::missing_bridges() {
        return Err(format!("no rings of several hosts: {reason}"));
    }
    let programs = Programs { ring: super::compile_program("ring")?, watch: super::compile_program("watch")? };
    let seconds = f64::from(seconds) / 4.0;
    let mut bench =
        Bench { programs, stage: stage.clone(), seconds, figures: Default::default(), began: Instant::now() };
    let wanted: Vec<&Part> = PARTS.iter().filter(|part| part.0.contains(only)).collect();
    wanted.iter().try_for_each(|part| part.1(&mut bench))?;
    let rows = bench.table();
    println!("\n{rows}");
    if wanted.len() < PARTS.len() {
        return Ok(());
    }
    let heading = format!(
        "`make bench` (medians of {ROUNDS} rounds, {seconds} s a figure of messages, {}):",
        table::describe_machine()
    );
    table::save("ring", &format!("{heading}\n\n{rows}"))
}

impl Bench {
    /// Prints a line with the seconds since the measurements began.
    fn log_progress(&self, text: &str) {
        println!("{:4} s: {text}", self.began.elapsed().as_secs());
    }

    /// Starts a ring with these members and calls `measure` on it. Returns the last error after
    /// [`ATTEMPTS`] failures.
    fn measure_ring<T>(
        &self,
        members: &[Member],
        settings: NetworkSettings,
        measure: impl Fn(&mut MeasuredRing) -> Result<T>,
    ) -> Result<T> {
        let (builds, folder) = (hosts::builds(members, &self.stage)?, layout::target()?.join("bench/rings"));
        let mut attempt = 1;
        loop {
            let measured =
                MeasuredRing::start(&builds, settings, &self.programs, &folder).and_then(|mut ring| measure(&mut ring));
            match measured {
                Err(reason) if attempt < ATTEMPTS => {
                    self.log_progress(&format!("a ring failed, trying again: {reason}"));
                }
                measured => return measured,
            }
            attempt += 1;
        }
    }

    /// Stores one measured value. `kind` is an index of [`CARRIERS`]: reference, Systole or mixed.
    fn add_figure(&mut self, kind: usize, name: &str, size: u64, value: f64) {
        self.figures[kind].push(Figure { name: name.to_owned(), size, value });
    }

    /// Returns the table: medians and their ratios, one row for each figure.
    fn table(&self) -> String {
        let mut table = String::from(
            "| figure | bytes | reference | Systole | Systole / reference | mixed | mixed / the slower | reference, highest / lowest |\n\
             |---|--:|--:|--:|--:|--:|--:|--:|\n",
        );
        for (name, size) in rows(&self.figures[0]) {
            let values = self.figures.each_ref().map(|figures| sorted_values(figures, name, size));
            let (Some(a), Some(b)) = (median(&values[0]), median(&values[1])) else { continue };
            // The slower of two rates is the lower one, of two times the higher one.
            let slower = if name.contains("per second") { a.min(b) } else { a.max(b) };
            let (mixed, to_slower) = median(&values[2])
                .map_or_else(Default::default, |mixed| (format_value(mixed), format!("{:.2}", mixed / slower)));
            let (ratio, noise) = (b / a, spread(&values[0]));
            let (bytes, a, b) = (format_size(size), format_value(a), format_value(b));
            // Writing to a string can't fail.
            let _ignored =
                writeln!(table, "| {name} | {bytes} | {a} | {b} | {ratio:.2} | {mixed} | {to_slower} | {noise:.2} |");
        }
        table
    }
}

/// Measures the time from the first daemon's start until all nodes are quorate, for rings of each size.
fn measure_starts(bench: &mut Bench) -> Result<()> {
    for round in 1..=ROUNDS {
        for hosts in STARTS {
            bench.log_progress(&format!(
                "start of {hosts} hosts, round {round} of {ROUNDS}: the reference, then Systole"
            ));
            for (kind, member) in [DEBIAN, OUR_COROSYNC].into_iter().enumerate() {
                let formed = bench.measure_ring(&[member].repeat(hosts), NetworkSettings::KNET, |ring| {
                    Ok(ring.formed.as_secs_f64())
                })?;
                bench.add_figure(kind, &format!("{hosts} hosts start: s until all are quorate"), 0, formed);
            }
        }
    }
    Ok(())
}

/// Measures the time that the other nodes need for a new ring after a power loss.
fn measure_power_loss(bench: &mut Bench) -> Result<()> {
    for round in 1..=DEATH_ROUNDS {
        bench.log_progress(&format!(
            "power loss in a ring of three, round {round} of {DEATH_ROUNDS}: the reference, then Systole"
        ));
        for (kind, member) in [DEBIAN, OUR_COROSYNC].into_iter().enumerate() {
            let deaths = |ring: &mut MeasuredRing| {
                (0..DEATHS).map(|host| ring.measure_power_loss(host)).collect::<Result<Vec<_>>>()
            };
            let times = bench.measure_ring(&[member].repeat(DEATHS), NetworkSettings::KNET, deaths)?;
            for time in times {
                bench.add_figure(kind, "a host of 3 loses its power: s until the others' ring", 0, time.as_secs_f64());
            }
        }
    }
    Ok(())
}

/// Measures the rate of CPG messages and the daemons' processor time, in rings of the reference, of Systole and of
/// both.
fn measure_messages(bench: &mut Bench, settings: NetworkSettings) -> Result<()> {
    #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)]
    let timeout = (bench.seconds.ceil() as u32) * TIMEOUT;
    for round in 1..=ROUNDS {
        bench.log_progress(&format!(
            "messages over {settings}, round {round} of {ROUNDS}: the reference, Systole, mixed"
        ));
        for (kind, members) in CARRIERS.into_iter().enumerate() {
            let seconds = bench.seconds;
            let seen = bench.measure_ring(&members, settings, |ring| ring.measure_throughput(seconds, timeout))?;
            let Some(phases) = seen.first().map(Vec::len) else { continue };
            for at in 0..phases {
                let of_all: Vec<&Phase> = seen.iter().filter_map(|host| host.get(at)).collect();
                add_phase_figures(bench, kind, settings, &of_all);
            }
        }
    }
    Ok(())
}

/// Stores the message rate of one phase, and the daemons' processor time per message in microseconds. `of_all` has each
/// node's result for that phase.
#[allow(clippy::cast_precision_loss)]
fn add_phase_figures(bench: &mut Bench, kind: usize, settings: NetworkSettings, of_all: &[&Phase]) {
    let Some(first) = of_all.first() else { return };
    let senders = if first.senders == 1 { "one of 3 sends" } else { "all 3 send" };
    let messages = first.messages as f64;
    // The ring is as fast as its last node, and costs as much as all of its nodes.
    let seconds = of_all.iter().map(|phase| phase.seconds).fold(0.0, f64::max);
    let processor: u64 = of_all.iter().map(|phase| phase.processor).sum();
    bench.add_figure(kind, &format!("{settings}, {senders}: messages per second"), first.size, messages / seconds);
    bench.add_figure(
        kind,
        &format!("{settings}, {senders}: daemons' CPU us"),
        first.size,
        processor as f64 / 1e3 / messages,
    );
}
