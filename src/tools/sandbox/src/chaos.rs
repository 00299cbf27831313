//! Random faults while the user's command runs.
//!
//! One fault lasts for some seconds, and is then repaired. The seed and the options alone determine the faults and their durations.

use crate::{Result, cluster::Cluster, nodes::Nodes};
use std::{
    sync::mpsc::{self, Receiver, RecvTimeoutError},
    thread,
    time::{Duration, Instant},
};
use virtual_hosts::random::Random;

/// The daemons of a member that runs Pacemaker.
const DAEMONS: [&str; 8] = ["corosync", "pacemakerd", "based", "controld", "execd", "fenced", "attrd", "schedulerd"];

/// A fault, and the time before and after it.
#[derive(Debug, PartialEq, Eq)]
struct Episode {
    calm: Duration,
    order: String,
    duration: Duration,
}

/// What faults can be applied to.
#[derive(Debug)]
struct Targets<'a> {
    /// The names of the members, and then of the remote nodes.
    names: &'a [String],
    members: usize,
    links: usize,
    has_pacemaker: bool,
}

impl Targets<'_> {
    fn of(nodes: &Nodes) -> Targets<'_> {
        let names = &nodes.names()[nodes.all()];
        Targets { names, members: nodes.size(), links: nodes.links().count(), has_pacemaker: nodes.has_pacemaker() }
    }

    fn draw(&self, random: &mut Random) -> Episode {
        let count = self.names.len() as u64;
        let number = random.below(count) as usize;
        let node = &self.names[number];
        let daemon = match (number < self.members, self.has_pacemaker) {
            (true, true) => random.choose(&DAEMONS),
            (true, false) => DAEMONS[0],
            (false, _) => "remoted",
        };

        let mut orders = Vec::from(["off", "stop", "pause", "cut", "fill"].map(|verb| format!("{verb} {node}")));
        orders.push(format!("pause {node} {daemon}"));
        orders.push(format!("cut --one-way {node}"));
        orders.push(format!("degrade {node} {}", 5 + random.below(30)));
        if count > 1 {
            let peer = &self.names[(number + 1 + random.below(count - 1) as usize) % self.names.len()];
            orders.push(format!("delay {node} {peer} {}", 20 + random.below(400)));
        }
        if self.links > 1 {
            orders.push(format!("cut --link {} {node}", random.below(self.links as u64)));
        }

        // Some faults end before the token timeout, and some after it.
        Episode {
            calm: Duration::from_millis(500 + 100 * random.below(25)),
            order: orders.swap_remove(random.below(orders.len() as u64) as usize),
            duration: Duration::from_millis(1000 + 100 * random.below(90)),
        }
    }
}

/// Applies faults until `command` returns, and repairs the last one. Tells the user each step through `say`. Returns the command's
/// exit status, unless that is 0 and the cluster could not be repaired.
pub(crate) fn accompany(
    cluster: &Cluster,
    seed: u64,
    say: &(impl Fn(&str) + Sync),
    command: impl FnOnce() -> Result<u8>,
) -> Result<u8> {
    say(&format!("chaos: the seed is {seed}"));
    let (running, end) = mpsc::channel();

    let (status, faults) = thread::scope(|scope| {
        let faults = scope.spawn(move || disturb(cluster, seed, say, &end));
        let status = command();
        drop(running);
        (status, faults.join().expect("applying faults does not panic"))
    });

    say(&format!("chaos: repeat these faults with --chaos {seed}"));
    match (status, faults) {
        (Ok(0), Err(reason)) => Err(reason),
        (status, faults) => {
            faults.err().iter().for_each(|reason| say(reason));
            status
        }
    }
}

fn disturb(cluster: &Cluster, seed: u64, say: &impl Fn(&str), end: &Receiver<()>) -> Result<()> {
    let targets = Targets::of(&cluster.nodes);
    let mut random = Random::new(seed);
    let begin = Instant::now();
    let has_ended_within = |time| end.recv_timeout(time) != Err(RecvTimeoutError::Timeout);
    let execute = |order: &str| {
        say(&format!("chaos: {:.1} s: {order}", begin.elapsed().as_secs_f64()));
        cluster.execute(&order.split(' ').collect::<Vec<_>>())
    };

    loop {
        let episode = targets.draw(&mut random);
        if has_ended_within(episode.calm) {
            return Ok(());
        }

        // The command may have switched the node off itself.
        if let Err(reason) = execute(&episode.order) {
            say(&format!("chaos: {reason}"));
        }
        has_ended_within(episode.duration);
        execute("repair")?;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    fn schedule(seed: u64) -> Vec<Episode> {
        let names = ["n1", "n2", "r1"].map(str::to_owned);
        let targets = Targets { names: &names, members: 2, links: 2, has_pacemaker: true };
        let mut random = Random::new(seed);
        (0..200).map(|_| targets.draw(&mut random)).collect()
    }

    #[test]
    fn a_seed_determines_a_schedule_with_all_kinds_of_faults() {
        assert_eq!(schedule(1), schedule(1));
        assert_ne!(schedule(1), schedule(2));

        let episodes = schedule(1);
        let verbs: BTreeSet<&str> = episodes.iter().filter_map(|episode| episode.order.split(' ').next()).collect();
        assert_eq!(Vec::from_iter(verbs), ["cut", "degrade", "delay", "fill", "off", "pause", "stop"]);
    }
}
