//! Rings of several nodes: the reference's, Systole's and mixed ones, in turns on the same virtual hosts.

use super::table::{Figure, Table};
use harness::{
    hosts,
    rings::measure::{MeasuredRing, Phase, Programs},
};
use testkit::{
    cluster::{DEBIAN, Member, OUR_COROSYNC, conf::NetworkSettings},
    lan,
};
use xtask::{Result, layout, stage::Stage};

/// Sizes of the rings whose start is measured.
const STARTS: [usize; 4] = [2, 3, 8, 16];

/// Number of nodes in the large ring.
const LARGE: usize = 32;

/// Maximum number of attempts for a ring with nodes of the reference, which sometimes never becomes quorate.
const ATTEMPTS: usize = 3;

/// Time limit for a ring's messages: seconds for each second of a figure.
const TIMEOUT: u32 = 120;

/// A kind of figure: its name, and the function that measures it on rings of this member.
type Kind = (&'static str, fn(&Bench, Member) -> Result<Vec<Figure>>);

/// The usual kinds of figures, in the order in which they are measured.
const KINDS: [Kind; 4] = [
    ("start", |bench, member| bench.measure_starts(member)),
    ("death", |bench, member| bench.measure_power_losses(&[member; 3], NetworkSettings::KNET)),
    ("plain", |bench, member| bench.measure_messages(member, NetworkSettings::KNET)),
    ("encrypted", |bench, member| {
        bench.measure_messages(member, NetworkSettings { crypto: true, ..NetworkSettings::KNET })
    }),
];

struct Bench<'a> {
    programs: Programs,
    stage: &'a Stage,
    /// Four times the duration of a figure of messages.
    seconds: u32,
}

/// Measures the kinds of figures whose name contains `figure`, or the large ring.
pub(super) fn measure(seconds: u32, figure: &str, stage: &Stage) -> Result<Table> {
    if let Some(reason) = lan::missing_bridges() {
        return Err(format!("no rings of several hosts: {reason}"));
    }
    let kinds: Vec<&Kind> = KINDS.iter().filter(|(name, _)| name.contains(figure)).collect();
    if kinds.is_empty() && figure != "large" {
        return Err(format!("ring has no figure `{figure}`: use start, death, plain, encrypted or large"));
    }
    let programs = Programs { ring: super::compile_program("ring")?, watch: super::compile_program("watch")? };
    let bench = Bench { programs, stage, seconds };
    Table::in_turns("byte", |side| {
        let member = side.choose(DEBIAN, OUR_COROSYNC);
        if figure == "large" {
            let settings = NetworkSettings { token: 3000, token_coefficient: Some(0), ..NetworkSettings::KNET };
            return bench.measure_power_losses(&[member; LARGE], settings);
        }
        Ok(kinds.iter().map(|(_, measure)| measure(&bench, member)).collect::<Result<Vec<_>>>()?.concat())
    })
}

impl Bench<'_> {
    /// Starts a ring with these members and calls `measure` on it.
    fn on_ring<T>(
        &self,
        members: &[Member],
        settings: NetworkSettings,
        measure: impl Fn(&mut MeasuredRing) -> Result<T>,
    ) -> Result<T> {
        let (builds, folder) = (hosts::builds(members, self.stage)?, layout::target()?.join("bench/rings"));
        let attempt = || measure(&mut MeasuredRing::start(&builds, settings, &self.programs, &folder)?);
        let retry = |reason: String| {
            println!("a ring with the reference failed, trying again: {reason}");
            attempt()
        };
        (1..ATTEMPTS).filter(|_| members.contains(&DEBIAN)).fold(attempt(), |measured, _| measured.or_else(retry))
    }

    /// Measures the time from the first daemon's start until all nodes are quorate, for rings of each size.
    fn measure_starts(&self, member: Member) -> Result<Vec<Figure>> {
        let start =
            |nodes| self.on_ring(&[member].repeat(nodes), NetworkSettings::KNET, |ring| Ok(start_figure(nodes, ring)));
        STARTS.into_iter().map(start).collect()
    }

    /// Measures the start of a ring, and the time for a new one after three nodes' power losses. The node with the lowest number
    /// matters, because it forms new rings.
    fn measure_power_losses(&self, members: &[Member], settings: NetworkSettings) -> Result<Vec<Figure>> {
        let nodes = members.len();
        self.on_ring(members, settings, |ring| {
            let mut figures = vec![start_figure(nodes, ring)];
            for host in [0, nodes / 2, nodes - 1] {
                let seconds = ring.measure_power_loss(host)?.as_secs_f64();
                figures.push(Figure::without_size(format!("{nodes} nodes: new ring after a power loss, s"), seconds));
            }
            Ok(figures)
        })
    }

    /// Measures the messages in a ring of this member, and in one where it is between two nodes of the reference.
    fn measure_messages(&self, member: Member, settings: NetworkSettings) -> Result<Vec<Figure>> {
        let (seconds, timeout) = (f64::from(self.seconds) / 4.0, self.seconds.div_ceil(4) * TIMEOUT);
        let measure = |members: [Member; 3]| -> Result<Vec<Figure>> {
            let seen = self.on_ring(&members, settings, |ring| ring.measure_throughput(seconds, timeout))?;
            let phase = |at| seen.iter().filter_map(|host| host.get(at)).collect::<Vec<_>>();
            let kind = if settings.crypto { "encrypted, " } else { "" };
            Ok((0..seen.first().map_or(0, Vec::len)).flat_map(|at| phase_figures(kind, &phase(at))).collect())
        };
        let mut figures = measure([member; 3])?;
        let mixed = if member == DEBIAN { figures.clone() } else { measure([DEBIAN, member, DEBIAN])? };
        figures.extend(mixed.into_iter().map(|figure| Figure { name: format!("mixed, {}", figure.name), ..figure }));
        Ok(figures)
    }
}

fn start_figure(nodes: usize, ring: &MeasuredRing) -> Figure {
    Figure::without_size(format!("{nodes} nodes: start until all are quorate, s"), ring.formed.as_secs_f64())
}

/// Returns the message rate of one phase, and the daemons' processor time per message. `of_all` has each node's result.
#[allow(clippy::cast_precision_loss)]
fn phase_figures(kind: &str, of_all: &[&Phase]) -> Vec<Figure> {
    let Some(first) = of_all.first() else { return Vec::new() };
    let senders = if first.senders == 1 { "one of 3 nodes sends" } else { "all 3 nodes send" };
    let messages = first.messages as f64;
    // The ring is as fast as its last node, and costs as much as all of its nodes.
    let seconds = of_all.iter().map(|phase| phase.seconds).fold(0.0, f64::max);
    let processor: u64 = of_all.iter().map(|phase| phase.processor).sum();
    let figures = [("messages per second", messages / seconds), ("daemons' CPU µs", processor as f64 / 1e3 / messages)];
    figures.map(|(name, value)| Figure { name: format!("{kind}{senders}: {name}"), size: first.size, value }).into()
}
