//! `make parity CIB=backup.xml`: plays events on a user's configuration, and prints the outcomes of both stacks side by side.

use super::{
    configuration::{MEMBERS, Real},
    constraints::Constraints,
    fixed::Case,
    lab::{Lab, Lineup, directory_of},
    outcome::Outcome,
    real::PREFIX,
    script::Script,
    words::{self, Kind},
};
use crate::scenarios::driver::timeline::{FIRST_PHASE, LAST_PHASE};
use scenario::{Feature, Step};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};
use xtask::Result;

/// The values of one stack in one phase, by the labels of their rows.
type Column = BTreeMap<String, Vec<String>>;

/// Returns the scenario for a CIB file. `chosen` has words of scenarios; without an event among them, the standard events follow.
pub(super) fn load(path: &Path, chosen: &str) -> Result<Script> {
    let real = Real::of_file(path)?;
    let mut texts: Vec<&str> = chosen.split([',', ' ']).filter(|text| !text.is_empty()).collect();

    // The DC is lost last, so that chance in an election decides as little as possible.
    if texts.iter().all(|text| words::look_up(text).is_ok_and(|(word, _)| word.kind != Kind::Event)) {
        texts.extend(["standby=n1", "crash", "cleanup", "restart=n2"]);
        texts.extend((real.members > 2).then_some("power-loss=n3"));
        texts.extend(["power-loss=n2", "power-loss=n1", "refresh"]);
    }

    let name = format!("{PREFIX}own,{}", texts.join(","));
    words::real_case(&name)?;
    words::parse_with(&name, Some(&real))
}

/// Gives the nodes in a text the names that they have in the user's cluster.
fn with_own_names(text: &str, names: &[String]) -> String {
    const SEPARATORS: [char; 5] = [' ', ',', '=', ':', '"'];
    let rename = |piece: &str| {
        let word = piece.trim_end_matches(SEPARATORS);
        let own = MEMBERS.iter().zip(names).find(|(member, _)| **member == word);
        own.map_or_else(|| piece.to_owned(), |(_, name)| piece.replacen(word, name, 1))
    };
    text.split_inclusive(SEPARATORS).map(rename).collect()
}

/// Returns what happened in a phase. The roles after it are recorded under `roles_phase`.
fn summarize(outcome: &Outcome, phase: &str, roles_phase: &str) -> Column {
    let within = |phase: &str, text: &str| Some(text.strip_prefix(phase)?.strip_prefix(": ")?.to_owned());
    let mut column = Column::new();
    let mut add = |label: String, value: String| column.entry(label).or_default().push(value);

    let downtimes = outcome.downtimes.iter().map(|(text, seconds)| (text, format!("{seconds:.1} s")));
    let counts = outcome.fencings.iter().chain(&outcome.failures).map(|(text, count)| (text, format!("{count}x")));
    let faults = outcome.duplicates.iter().chain(&outcome.violations).map(|text| (text, "yes".to_owned()));
    for (text, value) in downtimes.chain(counts).chain(faults) {
        if let Some(label) = within(phase, text) {
            add(label, value);
        }
    }
    for (instance, actions) in outcome.calls.iter().filter(|(instance, _)| instance.phase == phase) {
        add(format!("{} calls", instance.resource), format!("{}: {}", instance.node, actions.join(" ")));
    }
    for state in outcome.states.iter().filter_map(|text| within(roles_phase, text)) {
        match state.split(' ').collect::<Vec<_>>()[..] {
            [resource, "Started", "on", node] => add(format!("{resource} ends on"), node.to_owned()),
            [resource, "Promoted", "on", node] => add(format!("{resource} ends on"), format!("{node} (promoted)")),
            _ => {}
        }
    }
    column
}

/// Returns a table with a section for each phase. `outcomes` has upstream's first.
fn tabulate(phases: &[&str], outcomes: [&Outcome; 2], names: &[String]) -> String {
    let mut rows = Vec::new();
    for phase in phases {
        let roles_phase = if Some(phase) == phases.last() { LAST_PHASE } else { phase };
        let columns = outcomes.map(|outcome| summarize(outcome, phase, roles_phase));

        rows.extend([["", "", ""], [phase, "upstream", "Systole"]].map(|row| row.map(str::to_owned)));
        for label in columns.iter().flat_map(Column::keys).collect::<BTreeSet<_>>() {
            let cell = |column: &Column| column.get(label).map_or_else(|| "-".to_owned(), |values| values.join(", "));
            rows.push([format!("  {label}"), cell(&columns[0]), cell(&columns[1])]);
        }
    }

    rows.iter_mut().flatten().for_each(|cell| *cell = with_own_names(cell, names));
    let [first, second] = [0, 1].map(|index| rows.iter().map(|row| row[index].chars().count()).max().unwrap_or(0));
    let lines = rows.iter().map(|[label, upstream, ours]| format!("{label:first$}   {upstream:second$}   {ours}"));
    lines.map(|line| line.trim_end().to_owned() + "\n").collect()
}

/// Runs a scenario of [`load`] on both stacks. Fails if Systole is worse, or if an event could not be played.
pub(super) fn compare(lab: &Lab, script: &Script) -> Result<()> {
    let scenario = &mut script.finish()?;
    scenario.features.push(Feature::RealMetadata);

    let real = script.configuration.real.as_ref().ok_or("the scenario has no user's configuration")?;
    let events =
        scenario.steps.iter().filter_map(|(_, step)| if let Step::Phase(name) = step { Some(*name) } else { None });
    let phases: Vec<&str> = [FIRST_PHASE].into_iter().chain(events).collect();

    let pairs: Vec<String> =
        MEMBERS.iter().zip(&real.names).map(|(member, name)| format!("{member} is {name}")).collect();
    println!("playing on upstream and on Systole, which takes some minutes: {}", phases.join(" "));
    println!("logs are in {}, where {}", directory_of(scenario)?.display(), pairs.join(", "));
    println!("note: agents are stubs, so downtimes only show the cluster's own share, with Corosync's default timers");
    println!(
        "note: standby, maintenance, disabled resources, delays, timeouts and fence devices' host lists are reset"
    );
    real.notes.iter().for_each(|note| println!("note: {note}"));

    let timelines = lab.timelines(scenario, [(Lineup::Upstream, 0), (Lineup::Systole, 0)].into_iter())?;
    let constraints = Constraints::of(&real.xml)?;
    let [upstream, ours] = [0, 1].map(|index| Outcome::of(&timelines[index], &constraints));
    println!("{}", tabulate(&phases, [&upstream, &ours], &real.names));

    println!("judging; a difference is played again, because upstream varies between runs");
    let findings = lab.judge(&Case::default(), scenario, Lineup::Systole, &timelines[1])?;
    let mut problems: Vec<String> =
        findings.iter().map(|(finding, detail)| format!("Systole: {finding} ({detail})")).collect();
    problems.extend(
        upstream.failures.keys().filter(|text| text.contains(": trouble")).map(|text| format!("upstream: {text}")),
    );
    if !problems.is_empty() {
        let lines: Vec<String> = problems.iter().map(|line| with_own_names(line, &real.names)).collect();
        return Err(format!("the comparison has failed:\n    {}", lines.join("\n    ")));
    }
    println!("Systole was no worse than upstream in any of these events.");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_has_the_user_s_names_and_shows_a_service_that_stays_down() {
        let loss = "0 - phase setup\n1 n1 role db Started\n2 - phase power-loss=n1\n2 n1 down\n5 n1 fenced\n";
        let outcome = |rest| Outcome::of(&format!("{loss}{rest}9 - phase end"), &Constraints::default());
        let names = ["n2", "beta"].map(str::to_owned);

        let table = tabulate(&["power-loss=n1"], [&outcome("6.5 n2 role db Started\n"), &outcome("")], &names);

        assert_eq!(
            table.split_whitespace().collect::<Vec<_>>().join(" "),
            "power-loss=n2 upstream Systole db down 4.5 s - db ends on beta - n2 fenced 1x 1x"
        );
    }
}
