//! `make traps`: puts known mistakes of cluster managers into a copy of Systole, one at a time. The simulation of whole clusters
//! must notice each.
//!
//! The copy has all of them and is built once. A variable of the environment selects one.

use std::{
    fs,
    io::{BufRead, BufReader},
    path::Path,
    process::{Command, Stdio},
};
use xtask::{Result, layout, run, tally::Tally};

/// The variable with the name of the mistake to make.
const VARIABLE: &str = "SYSTOLE_TRAP";
/// Number of seeds within which a mistake must be noticed.
const SEEDS: &str = "2000";
/// The same for degraded networks. Beacons end most backoffs soon, so one that is too long rarely does harm.
const SICK_SEEDS: &str = "10000";
/// A seed on sick networks that can have any scenario, shortly before the first that reveals that backoff.
const FIRST_SICK_SEED: &str = "16900";
/// The folder of the files that the mistakes name.
const SOURCES: &str = "src/core/pacemaker";

/// A mistake.
struct Trap {
    name: &'static str,
    file: &'static str,
    /// A text that the file has once. The mistake replaces the expression between `«` and `»`.
    place: &'static str,
    /// The wrong expression.
    wrong: &'static str,
}

/// Mistakes that faults reveal.
const FAULT_TRAPS: [Trap; 11] = [
    Trap {
        name: "the controller forgets nodes that left",
        file: "controller/src/controller/inputs.rs",
        place: "«controller.step(|parts, context| lose_controller(*id, &parts.leadership, context))»",
        wrong: "controller.step(|parts, context| lose_controller(*id, &parts.leadership, context)); controller.peers.remove(*id);",
    },
    Trap {
        name: "a node does not count its own vote",
        file: "peers/src/election.rs",
        place: "|| «!is_current» {",
        wrong: "!is_current || voter.node == self.own.node",
    },
    Trap {
        name: "a node that is lost before it has joined is not fenced",
        file: "controller/src/peers.rs",
        place: "«!self.is_unaccounted() && (self.is_member || self.is_online || self.expected == Expected::Down)»",
        wrong: "true",
    },
    Trap {
        name: "the DC does not wait for a controller that has crashed",
        file: "controller/src/membership.rs",
        place: "let has_crashed = «peer.health() == Health::Crashed»;",
        wrong: "false",
    },
    Trap {
        name: "the scheduler gets the quorum of an earlier time",
        file: "controller/src/plan.rs",
        place: "\"have-quorum\", if «quorum.has_quorum()»",
        wrong: "quorum.had_quorum()",
    },
    Trap {
        name: "a node whose corosync runs without pacemaker counts as unclean",
        file: "status/src/history/presence.rs",
        place: "let is_excused = «!must_end && self.expected == Join::Down»;",
        wrong: "!must_end && self.expected == Join::Down && !is_member",
    },
    Trap {
        name: "the result of a recurring operation counts as late",
        file: "controller/src/transition/events.rs",
        place: "«outcome.status == ExecStatus::Cancelled» && !is_active",
        wrong: "true",
    },
    Trap {
        name: "the actions of a lost node do not fail",
        file: "controller/src/transition/actions.rs",
        place: "«step.action.kind != ActionKind::Fencing» && (is_routed",
        wrong: "false",
    },
    Trap {
        name: "the history is not ordered by the numbers of calls",
        file: "status/src/history/entry.rs",
        place: "if «unsorted.len() < 2» {",
        wrong: "true",
    },
    Trap {
        name: "a join writes a node's history without deleting the former one",
        file: "controller/src/join/leader.rs",
        place: "«former_history_path(&sender, context)»",
        wrong: "String::from(\"/nothing\")",
    },
    Trap {
        name: "a join misses the results from an election",
        file: "controller/src/executor/results.rs",
        place: "if «is_known && finished.operation.task != Task::Notify» {",
        wrong: "is_known && !matches!(context.state, crate::State::Electing | crate::State::Pending)",
    },
];

/// Mistakes that ordinary administration reveals.
const ADMINISTRATION_TRAPS: [Trap; 5] = [
    Trap {
        name: "the name of the target overrides a device's plug",
        file: "agents/src/fence.rs",
        place: "added.chain(«configured»)",
        wrong: "configured.extend(self.target.map(|name| (PORT, ports.get(name).map_or(name, String::as_str)))); configured",
    },
    Trap {
        name: "a timer of 0 fires at once",
        file: "controller/src/options.rs",
        place: "time if «time.is_zero()» => all.default_of(key)",
        wrong: "false",
    },
    Trap {
        name: "pacemakerd does not replace a frozen daemon",
        file: "daemon/src/launcher/machine.rs",
        place: "if «misses >= MISSES_MAX» {",
        wrong: "false",
    },
    Trap {
        name: "the second refresh in a second starts no transition",
        file: "controller/src/diff.rs",
        place: "«found.push(finding_for_deletion(place))»",
        wrong: "if !matches!(place.part(), Some(NodePart::Resource { entry: None, .. })) { found.push(finding_for_deletion(place)) }",
    },
    Trap {
        name: "the former id of a rebuilt node stays in the CIB",
        file: "controller/src/node_entries.rs",
        place: "«delete_former_identities(cib, context)»",
        wrong: "false",
    },
];

/// A mistake that the comparison with a cluster without safeguards reveals.
const SAFEGUARD_TRAP: Trap = Trap {
    name: "a node with a resource in doubt is fenced",
    file: "scheduler/src/action/probe.rs",
    place: "«draft[probe].expect_code(ocf::NOT_RUNNING)»",
    wrong: "draft[probe].expect_code(ocf::NOT_RUNNING); draft.fence_node(node, \"a resource is in doubt\")",
};

/// Mistakes that only a disturbance at the right moment reveals, each with the cases that try it.
const MOMENT_TRAPS: [(Trap, [&str; 4]); 3] = [
    (
        Trap {
            name: "requests stay unsent when the fencer is back",
            file: "controller/src/fencing/requests.rs",
            place: "for_each(|number| «self.send_request(number, context)»)",
            wrong: "drop(number)",
        },
        ["pacemaker-sim", "moments", "cases", "levels/*/*/dc-fencer"],
    ),
    (
        Trap {
            name: "the fencer answers before it has read the CIB",
            file: "fencer/src/machine.rs",
            place: "«!self.settings.follows_cib» || self.cib",
            wrong: "true",
        },
        ["pacemaker-sim", "moments", "cases", "levels/*/*/dc-fencer"],
    ),
    (
        Trap {
            name: "the DC plans before the attributes are back",
            file: "controller/src/plan.rs",
            place: "if «self.awaited.lacks_attributes(&cib, context)» {",
            wrong: "false",
        },
        ["pacemaker-sim", "moments", "cases", "restore/clean/short/none"],
    ),
];

/// Mistakes of aisd.
const AIS_TRAPS: [Trap; 8] = [
    Trap {
        name: "aisd trusts the quorum of an earlier ring",
        file: "../ais/engine/src/replica.rs",
        place: "Some((Quorum::Held(ring), current)) if «ring == current»",
        wrong: "true",
    },
    Trap {
        name: "the larger side of aisd wins against the quorate one",
        file: "../ais/engine/src/round.rs",
        place: "Reverse(«*term»)",
        wrong: "0",
    },
    Trap {
        name: "aisd takes states of one round for equal",
        file: "../ais/engine/src/replica.rs",
        place: "«history.record(from)»;",
        wrong: "",
    },
    Trap {
        name: "aisd repeats operations that were applied",
        file: "../ais/engine/src/replica.rs",
        place: "«self.outbox.confirm()»;",
        wrong: "",
    },
    Trap {
        name: "aisd stamps operations with its own clock",
        file: "../ais/engine/src/replica.rs",
        place: "self.apply(from, operation, «sent», local)",
        wrong: "now",
    },
    Trap {
        name: "the loser of a merge keeps its locks",
        file: "../ais/engine/src/services/lck.rs",
        place: "«loser.revoke(\"on the losing side of a merge\", members, now, local)»;",
        wrong: "",
    },
    Trap {
        name: "a lost node's lock is granted while its holder may be at work",
        file: "../ais/engine/src/round.rs",
        place: "keeps_lost_locks: «is_complete»,",
        wrong: "false",
    },
    Trap {
        name: "a lock is granted while shared ones are left",
        file: "../ais/engine/src/services/lck.rs",
        place: ".filter(|_| «self.mode().is_none()»)",
        wrong: "true",
    },
];

/// Mistakes of corosync that sick networks reveal.
const RING_TRAPS: [Trap; 7] = [
    Trap {
        name: "beacons end no backoff",
        file: "../corosync/totem/src/srp/backoff.rs",
        place: "if «reaches_all» && now - since >= needed {",
        wrong: "false",
    },
    Trap {
        name: "a waiting node is no candidate",
        file: "../corosync/totem/src/srp/gather.rs",
        place: "&«self.backoffs.waiting_nodes(self.now)»);",
        wrong: "Vec::new()",
    },
    Trap {
        name: "a new ping timeout counts from the last pong",
        file: "../corosync/knet/src/link.rs",
        place: "self.pinger.restart(pings, now);\n            «self.last_pong = now;»",
        wrong: "",
    },
    Trap {
        name: "a restart of the gather moves the deadlines",
        file: "../corosync/totem/src/srp/gather.rs",
        place: "State::Gather => {«»}\n            State::Commit => self.silences",
        wrong: "self.silences.clear()",
    },
    Trap {
        name: "the backoff also holds in gather",
        file: "../corosync/totem/src/srp/gather.rs",
        place: "if «join.from != self.me && self.detect_pause()» {",
        wrong: "join.from != self.me && (self.detect_pause() || self.backoffs.ignores_joins(join.from, self.now))",
    },
    Trap {
        name: "both sides back off long",
        file: "../corosync/totem/src/srp/backoff.rs",
        place: "self.has_majority = «2 * ring.members.len() > config.nodes»;",
        wrong: "self.is_quorate = true; true",
    },
    Trap {
        name: "the marker of a pong counts",
        file: "../corosync/knet/src/traffic.rs",
        place: "«self.due = self.due.min(next.max(now))»;",
        wrong: "if let Packet::Pong(ping) = control { has_changed |= node.offer.record_marker(ping.has_relay_marker()); } \
                self.due = self.due.min(next.max(now))",
    },
];

/// Returns all mistakes, each with the program and the arguments of its simulation.
fn all_traps() -> impl Iterator<Item = (&'static Trap, &'static [&'static str])> {
    let of_faults = FAULT_TRAPS.iter().map(|trap| (trap, &["pacemaker-sim", "seeds"][..]));
    let of_ais = AIS_TRAPS.iter().map(|trap| (trap, &["ais-sim", "seeds"][..]));
    of_faults
        .chain(of_ais)
        .chain(RING_TRAPS.iter().map(|trap| (trap, &["sim", "sick", "seeds"][..])))
        .chain(ADMINISTRATION_TRAPS.iter().map(|trap| (trap, &["pacemaker-sim", "administration", "seeds"][..])))
        .chain([(&SAFEGUARD_TRAP, &["pacemaker-sim", "safeguards", "seeds"][..])])
        .chain(MOMENT_TRAPS.iter().map(|(trap, cases)| (trap, &cases[..])))
}

impl Trap {
    /// Returns the text of the file with a choice between the wrong expression and the right one.
    fn insert(&self, text: &str) -> Result<String> {
        let Trap { name, file, place, wrong } = self;
        let right = place.replace(['«', '»'], "");
        if text.matches(&right).count() != 1 {
            return Err(format!("{SOURCES}/{file} does not have `{right}` exactly once: adapt the trap `{name}`"));
        }
        let choice = format!("(if std::env::var({VARIABLE:?}).as_deref() == Ok({name:?}) {{ {wrong} }} else {{ ");
        Ok(text.replace(&right, &place.replace('«', &choice).replace('»', " })")))
    }

    /// Runs the simulation with the mistake and returns the first violation in a seed or case that passes without it.
    fn find_violation(&self, simulation: &Path, kind: &[&str]) -> Result<String> {
        let mut command = Command::new(simulation);
        let range = if kind.contains(&"sick") { [FIRST_SICK_SEED, SICK_SEEDS] } else { ["0", SEEDS] };
        let seeds = kind.ends_with(&["seeds"]).then_some(range);
        command
            .args(kind)
            .args(seeds.into_iter().flatten())
            .env(VARIABLE, self.name)
            .stdout(Stdio::piped())
            .stderr(Stdio::null());
        let mut child = command.spawn().map_err(|error| format!("{}: {error}", simulation.display()))?;
        let lines = child.stdout.take().into_iter().flat_map(|output| BufReader::new(output).lines());
        let mut violations =
            lines.map_while(std::io::Result::ok).filter(|line| line.starts_with("seed ") || line.starts_with("case "));

        let is_caused_by_mistake = |violation: &String| {
            let name = violation.split([' ', ':']).nth(1).unwrap_or_default();
            let again = if seeds.is_some() { [kind, &[name, "1"]].concat() } else { vec!["moments", "cases", name] };
            run::output(Command::new(simulation).args(again)).is_ok()
        };
        let violation = violations.find(is_caused_by_mistake);
        let _ignored = child.kill().and_then(|()| child.wait()); // it may have ended
        violation.ok_or_else(|| "it violates no guarantee that holds without it".to_owned())
    }
}

fn main() -> std::process::ExitCode {
    xtask::exit_code(traps(&xtask::settings::text("ONLY")))
}

/// Tries the mistakes whose names contain `only`, or those for the simulation with that name. Returns an error if one is not noticed.
fn traps(only: &str) -> Result<()> {
    let is_chosen = |(trap, kind): &(&Trap, &[&str])| trap.name.contains(only) || kind.contains(&only);
    if !all_traps().any(|trap| is_chosen(&trap)) {
        return Err(format!("no trap's name contains `{only}`"));
    }
    let folder = layout::target()?.join("traps");
    let copy = "rm -rf \"$0/src\" \"$0/tests\" && mkdir -p \"$0\" && \
        cp -a Cargo.toml Cargo.lock COPYRIGHT Makefile conf fuzz src tests xtask \"$0\"";
    run::run(Command::new("sh").current_dir(layout::root()).args(["-c", copy]).arg(&folder))?;
    for (trap, _) in all_traps() {
        let path = folder.join(SOURCES).join(trap.file);
        let failed = |error| format!("{}: {error}", path.display());
        fs::write(&path, trap.insert(&fs::read_to_string(&path).map_err(failed)?)?).map_err(failed)?;
    }
    let mut cargo = run::cargo();
    cargo.current_dir(&folder).env("RUSTFLAGS", "--cap-lints allow");
    cargo.args(["build", "--target-dir", "target"]);
    for (_, kind) in all_traps().filter(is_chosen) {
        cargo.args(["--package", if kind[0] == "sim" { "corosync-sim" } else { kind[0] }]);
    }
    run::run(&mut cargo)?;
    let mut tally = Tally::default();
    for (trap, kind) in all_traps().filter(is_chosen) {
        match trap.find_violation(&folder.join("target/debug").join(kind[0]), &kind[1..]) {
            Ok(violation) => tally.pass(&format!("{}: {violation}", trap.name)),
            Err(reason) => tally.fail(&format!("{}: {reason}", trap.name)),
        }
    }
    tally.print_summary()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_trap_has_its_place_in_the_sources() {
        for (trap, _) in all_traps() {
            let text = fs::read_to_string(layout::root().join(SOURCES).join(trap.file)).expect(trap.file);
            assert_eq!(trap.insert(&text).err(), None);
        }
    }
}
