//! The list of all cases.

use super::{
    disturbance::{Disturbance, THIRD, Victim},
    play::{Length, Play, Staging},
};
use crate::{Cluster, Outcome, Violation, corosync::Corosync, outcome::observe};
use scenario::{Cast, History, Host, Main, Resource, Step, Story};
use std::{fmt, time::Duration};
use virtual_hosts::random::Random;

const HISTORIES: [History; 5] =
    [History::Clean, History::Degraded, History::Ignored, History::Unmonitored, History::Unprobed];
const LENGTHS: [Length; 4] = [Length::Short, Length::Long, Length::Timeout, Length::Unkillable];
const RELEASES: [&str; 2] = ["2.1.5", "3.0.0"];
/// Steps that follow each other more closely are one moment: a message between two daemons takes up to that long.
const BLUR: Duration = Duration::from_millis(1);
/// A longer time without a step has a moment in its middle.
const GAP: Duration = Duration::from_secs(10);
/// Time around a main action in which its history and its duration make a difference.
const MARGIN: Duration = Duration::from_millis(15);

/// In the whole catalogue, the journals are judged at one in this many moments of each disturbance. In a sample, they always are.
const WITNESS_INTERVAL: usize = 11;

/// All that decides how a story goes until it is disturbed.
#[derive(Clone, Copy, Debug)]
pub struct Plot {
    /// The seed of the daemons' delays.
    seed: u64,
    story: &'static str,
    history: History,
    length: Length,
    release: &'static str,
    cast: Cast,
    /// Whether the third member is off, so that it can join.
    is_third_off: bool,
}

impl Plot {
    /// Returns the plot in which n1 is the DC and n2 acts.
    fn new(story: &'static str, history: History, length: Length, release: &'static str, is_third_off: bool) -> Plot {
        let cast = Cast { dc: Host(0), acting: Host(1), target: if is_third_off { Host(0) } else { THIRD } };
        let seed = format!("{story}{history:?}{length:?}{release}")
            .bytes()
            .fold(0, |seed: u64, byte| seed.wrapping_mul(31) ^ u64::from(byte));
        Plot { seed, story, history, length, release, cast, is_third_off }
    }

    /// Returns the story, or `None` if the plot means nothing.
    fn tell(&self) -> Option<Story> {
        let mut story = Story::new(self.story, self.history, self.cast)?;
        let is_meaningful = match (story.main, self.length) {
            (_, Length::Short) => self.story != "escalation",
            // systemd's jobs are no processes of the executor
            (Main::None, _) | (Main::Agent(Resource::Unit, ..), Length::Unkillable) => false,
            _ => true,
        };
        if self.is_third_off {
            Disturbance::Join.fits(self.story, &story.configuration).then_some(())?;
            story.preparation.insert(0, Step::PowerOff(THIRD));
        }
        is_meaningful.then_some(story)
    }

    /// Returns whether a disturbance is tried at a moment. Those that leave histories alone are only tried with a clean one. Apart
    /// from the plainest plot of a story, the releases take turns.
    fn tries(&self, disturbance: Disturbance, kind: usize, moment: usize) -> bool {
        let is_turn = self.is_plain() || self.release == RELEASES[(kind + moment) % RELEASES.len()];
        is_turn && (self.history == History::Clean || disturbance.rewrites_histories())
    }

    fn staging(&self) -> Staging {
        Staging { story: self.story, length: self.length, release: self.release, cast: self.cast }
    }

    /// Returns whether its history is clean and its main action is short.
    fn is_plain(&self) -> bool {
        (self.history, self.length) == (History::Clean, Length::Short)
    }

    /// Returns the cluster at the story's begin. All cases of the plot go on from a copy of it.
    fn prepare(&self, story: &Story, is_traced: bool) -> Result<Cluster, Violation> {
        let mut cluster = Cluster::new(self.seed, &story.configuration, Corosync::Model, is_traced);
        observe(&mut cluster, self.seed, |cluster| {
            Play::new(cluster, self.staging(), story).prepare().map(|()| Duration::ZERO)
        })?;
        Ok(cluster)
    }

    /// Plays the story without a disturbance, and returns the times of its moments. Apart from the plainest plot of a story, these
    /// are only the moments of the main action: no daemon can tell the plots apart before it, and each has the same recovery after it.
    fn find_moments(&self, story: &Story, prepared: &Cluster) -> Result<Vec<Duration>, Violation> {
        let mut cluster = Cluster { is_traced: false, ..prepared.clone() };
        observe(&mut cluster, self.seed, |cluster| Play::new(cluster, self.staging(), story).run(&[]))?;
        let mut moments: Vec<Duration> = Vec::new();
        for step in cluster.moments {
            match moments.last().copied() {
                Some(last) if step - last < BLUR => continue,
                Some(last) if step - last > GAP => moments.push((last + step) / 2),
                _ => {}
            }
            moments.push(step);
        }
        if let Some(begin) = cluster.main_begin.filter(|_| !self.is_plain()) {
            let (pace, delay) = (story.configuration.pace(scenario::Action::Stop), Play::lost_action_timeout(story));
            let length = match self.length {
                Length::Short => Duration::from_millis(1500),
                Length::Long => pace.slow,
                Length::Timeout => pace.timeout,
                // the stop behind the agent goes the same way after each history
                Length::Unkillable if self.history == History::Clean => 2 * delay,
                Length::Unkillable => delay,
            };
            moments.retain(|moment| (begin - MARGIN..begin + length + MARGIN).contains(moment));
        }
        Ok(moments)
    }
}

/// A story and its disturbances.
#[derive(Clone, Debug)]
struct Case {
    plot: Plot,
    /// Each with the time at which it begins.
    disturbances: Vec<(Duration, Disturbance)>,
    /// The number of the first one's moment.
    moment: usize,
    /// Whether the journals of `cluster-status` are judged, too.
    has_witnesses: bool,
}

impl fmt::Display for Case {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Plot { story, history, length, release, .. } = self.plot;
        let disturbances: Vec<String> = self.disturbances.iter().map(|(_, disturbance)| disturbance.name()).collect();
        let disturbances = if disturbances.is_empty() { "none".to_owned() } else { disturbances.join("+") };
        let name = format!("{story}/{history:?}/{length:?}/{disturbances}/{}/{release}", self.moment);
        to.write_str(&name.to_lowercase())
    }
}

impl Case {
    /// Plays the case from its prepared cluster. A violation's text begins with the case's name.
    fn run(&self, story: &Story, prepared: &Result<Cluster, Violation>) -> Result<Outcome, Violation> {
        let play = |cluster: &mut Cluster| {
            if self.has_witnesses {
                cluster.call_witnesses();
            }
            let recovery = Play::new(cluster, self.plot.staging(), story).run(&self.disturbances)?;
            cluster.check_journals().map(|()| recovery)
        };
        let outcome = prepared.clone().and_then(|mut cluster| observe(&mut cluster, self.plot.seed, play));
        outcome.map_err(|violation| Violation { text: format!("{self}: {}", violation.text), ..violation })
    }
}

/// Plays a random plot, in which the DC may act itself, with a disturbance at one of its moments and a second one soon after.
pub(crate) fn run_seed(seed: u64, is_traced: bool) -> Result<Outcome, Violation> {
    let mut random = Random::new(seed);
    let (plot, story) = loop {
        let (name, history) = (random.choose(&Story::NAMES), random.choose(&HISTORIES));
        let mut plot =
            Plot { seed, ..Plot::new(name, history, random.choose(&LENGTHS), random.choose(&RELEASES), false) };
        (plot.cast.acting, plot.cast.target) = random.choose(&[[1, 2], [1, 0], [0, 1]]).map(Host).into();
        if let Some(story) = plot.tell() {
            break (plot, story);
        }
    };
    let prepared = plot.prepare(&story, is_traced);
    let moments = prepared.as_ref().ok().and_then(|cluster| plot.find_moments(&story, cluster).ok());
    // a story that fails by itself fails again without a disturbance
    let mut case = Case { plot, disturbances: Vec::new(), moment: 0, has_witnesses: false };
    if let Some(moments) = moments.filter(|moments| !moments.is_empty()) {
        let mut choices = Disturbance::all();
        choices.retain(|choice| *choice != Disturbance::Join && choice.fits(plot.story, &story.configuration));
        case.moment = usize::try_from(random.below(moments.len() as u64)).expect("few moments");
        let first = random.choose(&choices);
        choices.retain(|second| first.goes_with(*second));
        let longest = 1 << random.below(17);
        let (at, pause) = (moments[case.moment], Duration::from_millis(random.below(longest)));
        case.disturbances = vec![(at, first), (at + pause, random.choose(&choices))];
    }
    case.run(&story, &prepared)
}

impl Disturbance {
    /// Returns whether another disturbance may follow this one. A node that stops in maintenance leaves its resources running.
    fn goes_with(self, other: Disturbance) -> bool {
        let is_stop = |one| matches!(one, Disturbance::Stop(Victim::Dc | Victim::Acting));
        ![self, other].contains(&Disturbance::Maintenance) || ![self, other].into_iter().any(is_stop)
    }
}

/// Some of the cases.
#[derive(Clone, Debug)]
pub struct Selection {
    /// The first parts of their names, where `*` stands for any part.
    parts: Vec<String>,
    /// Only one in this many is taken.
    every: usize,
}

impl Selection {
    /// Selects one in `every` of the cases whose names begin with the parts of `only`.
    #[must_use]
    pub fn new(only: &str, every: usize) -> Selection {
        Selection { parts: only.split('/').map(str::to_owned).collect(), every }
    }

    /// Returns whether the part of a name at this index may be `part`.
    fn has(&self, index: usize, part: &str) -> bool {
        self.parts.get(index).is_none_or(|own| ["", "*"].contains(&own.as_str()) || own.eq_ignore_ascii_case(part))
    }

    /// Returns whether it names a moment.
    #[must_use]
    pub fn is_one_moment(&self) -> bool {
        !self.has(4, "any")
    }

    /// Returns the plots of its cases.
    #[must_use]
    pub fn plots(&self) -> Vec<Plot> {
        let mut plots = Vec::new();
        let has_join = self.has(3, &Disturbance::Join.name());
        for story in Story::NAMES.into_iter().filter(|story| self.has(0, story)) {
            for history in HISTORIES.into_iter().filter(|history| self.has(1, &format!("{history:?}"))) {
                for length in LENGTHS.into_iter().filter(|length| self.has(2, &format!("{length:?}"))) {
                    for release in RELEASES.into_iter().filter(|release| self.has(5, release)) {
                        let plot = |is_third_off| Plot::new(story, history, length, release, is_third_off);
                        plots.extend([plot(false)].into_iter().chain(has_join.then(|| plot(true))));
                    }
                }
            }
        }
        plots.retain(|plot| plot.tell().is_some());
        plots
    }

    /// Plays its cases of a plot, and returns their results. A plot that fails without a disturbance has only that case, whose
    /// disturbance is called `none`. `is_traced` prints all events.
    #[must_use]
    pub fn run(&self, plot: Plot, is_traced: bool) -> Vec<Result<Outcome, Violation>> {
        let Some(story) = plot.tell() else { return Vec::new() };
        let prepared = plot.prepare(&story, is_traced);
        let moments = prepared.as_ref().ok().and_then(|cluster| plot.find_moments(&story, cluster).ok());
        let mut disturbances: Vec<_> = Disturbance::all().into_iter().enumerate().collect();
        disturbances.retain(|(_, one)| (*one == Disturbance::Join) == plot.is_third_off && self.has(3, &one.name()));
        disturbances.retain(|(_, one)| one.fits(plot.story, &story.configuration));
        let mut cases = Vec::new();
        for (moment, at) in moments.iter().flatten().enumerate().filter(|(moment, _)| self.has(4, &moment.to_string()))
        {
            let tried =
                disturbances.iter().filter(|(kind, one)| self.is_one_moment() || plot.tries(*one, *kind, moment));
            cases.extend(tried.map(|(kind, one)| {
                let has_witnesses =
                    self.is_one_moment() || self.every > 1 || (kind + moment).is_multiple_of(WITNESS_INTERVAL);
                Case { plot, disturbances: vec![(*at, *one)], moment, has_witnesses }
            }));
        }
        let mut random = Random::new(plot.seed);
        cases.retain(|_| random.below(self.every as u64) == 0);
        if moments.is_none() || self.has(3, "none") {
            cases.push(Case { plot, disturbances: Vec::new(), moment: 0, has_witnesses: true });
        }
        cases.iter().map(|case| case.run(&story, &prepared)).collect()
    }
}
