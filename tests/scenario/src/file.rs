//! A scenario, and its text. `docs/development/scenarios.md` describes the language.
//!
//! The lines of a file are never freed. Steps can thus borrow their words, and still be copied freely.

use crate::{
    configuration::Configuration,
    names::{Host, Resource},
    step::Step,
    syntax::{Result, Syntax, Text, Words, keywords, settings},
    variety::Venue,
};
use std::{
    fmt, fs,
    path::{Path, PathBuf},
    time::Duration,
};

/// How deep `include` lines may nest.
const DEPTH_MAX: usize = 8;

/// Something that the hosts of a real cluster have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Feature {
    /// Debian 13, instead of this machine's system.
    Debian13,
    /// Diskless sbd.
    Sbd,
    /// On the members, systemd with the unit `mail`.
    Systemd,
    /// Stubs that print the metadata of the agent they replace, if that is installed.
    RealMetadata,
    /// No CIB and no running daemon, until the steps create a cluster.
    NoCluster,
    /// A running pcsd, and no `corosync.conf`. The password of `hacluster` is `scenario`.
    Pcsd,
    /// The model cluster's network: Corosync encrypts its frames, and has a token timeout of 4 s.
    Encryption,
}

keywords!(Feature {
    "debian13" => Debian13,
    "sbd" => Sbd,
    "systemd" => Systemd,
    "real-metadata" => RealMetadata,
    "no-cluster" => NoCluster,
    "pcsd" => Pcsd,
    "encryption" => Encryption,
});

/// A configuration and steps.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Scenario {
    /// The path of its file. Empty if it was generated.
    pub name: String,
    /// Decides the simulator's delays.
    pub seed: u64,
    /// The cluster.
    pub configuration: Configuration,
    /// What real hosts have.
    pub features: Vec<Feature>,
    /// The clusters on which a stored scenario runs; see [`Scenario::lineups`].
    pub(crate) lineups: Vec<Text>,
    /// A file beside the scenario, with further shell functions for its commands.
    pub functions: Option<&'static str>,
    /// How long [`Step::Await`] and [`Step::AwaitAll`] wait, unless it is as long as other steps.
    pub await_timeout: Option<Duration>,
    /// The same for [`Step::Settle`].
    pub settle_timeout: Option<Duration>,
    /// The steps, each with the pause before it. They begin when all hosts have been booted.
    pub steps: Vec<(Duration, Step)>,
    /// `FILE:LINE` of each step. Empty if the scenario was generated.
    pub places: Vec<String>,
    /// The first line that each venue can't carry out, as an error message.
    pub(crate) refusals: Vec<(Venue, String)>,
}

settings!(Scenario {
    "seed" => seed,
    "with" => features,
    "lineups" => lineups,
    "functions" => functions,
    "await-timeout" => await_timeout,
    "settle-timeout" => settle_timeout,
});

/// A line with its continuations.
struct Line {
    place: String,
    text: String,
}

fn read_text(path: &Path) -> Result<String> {
    let content = fs::read(path).map_err(|error| format!("{}: {error}", path.display()))?;
    let text = String::from_utf8(content).ok().filter(|text| !text.contains('\0'));
    text.ok_or_else(|| format!("{}: the file is not UTF-8 text; save it as UTF-8", path.display()))
}

/// Returns the lines of a file without comments, and with those of the files that it includes.
fn split_lines(path: &Path, text: &str, depth: usize) -> Result<Vec<Line>> {
    let mut lines: Vec<Line> = Vec::new();
    for (number, raw) in (1..).zip(text.trim_start_matches('\u{feff}').lines()) {
        let place = format!("{}:{number}", path.display());
        let text = raw.trim();

        match (lines.last_mut(), text.split_once(char::is_whitespace)) {
            (None, _) if text == "#!/bin/sh" => {
                return Err(format!("{place}: this is a shell script; docs/development/scenarios.md shows a scenario"));
            }
            _ if text.is_empty() || text.starts_with('#') => {}
            (Some(last), _) if last.text.ends_with('\\') => {
                last.text.pop();
                last.text.push_str(text);
            }
            (_, Some(("include", _))) if depth == DEPTH_MAX => {
                return Err(format!("{place}: includes nest more than {DEPTH_MAX} deep; does a file include itself?"));
            }
            (_, Some(("include", name))) => {
                let path = path.with_file_name(name.trim());
                let text = read_text(&path).map_err(|reason| format!("{place}: {reason}"))?;
                lines.extend(split_lines(&path, &text, depth + 1)?);
            }
            _ => lines.push(Line { place, text: text.to_owned() }),
        }
    }
    Ok(lines)
}

/// Returns the paths of the scenario files in a directory, sorted. Fails if there are none.
pub fn files_in(directory: &Path) -> Result<Vec<PathBuf>> {
    let entries = fs::read_dir(directory).map_err(|error| format!("{}: {error}", directory.display()))?;
    let mut paths: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
    paths.retain(|path| path.extension().is_some_and(|extension| extension == "scenario"));
    paths.sort();
    if paths.is_empty() { Err(format!("{} has no scenarios", directory.display())) } else { Ok(paths) }
}

impl Scenario {
    /// Reads a file. The error names the file and the line.
    pub fn read(path: &Path) -> Result<Scenario> {
        Scenario::parse(path, &read_text(path)?)
    }

    /// Does the same as [`Scenario::read`], with the file's text.
    pub fn parse(path: &Path, text: &str) -> Result<Scenario> {
        let mut scenario = Scenario { name: path.display().to_string(), ..Scenario::default() };
        let mut mentions = Vec::new();
        for Line { place, text } in split_lines(path, text, 0)? {
            let mut words = scenario.configuration.custom.words(text.leak());
            scenario.read_line(&mut words, &place).map_err(|reason| format!("{place}: {reason}"))?;
            if scenario.open_loops() < 0 {
                return Err(format!("{place}: `end` needs a `for-each` or `while` before it"));
            }
            words.names.retain(|name| *name != Host::CURRENT.name() || scenario.open_loops() == 0);
            mentions.extend(words.names.into_iter().map(|name| (place.clone(), name)));
        }

        if scenario.open_loops() > 0 {
            return Err(format!("{}: a loop lacks its `end`", path.display()));
        }
        if scenario.steps.is_empty() || (scenario.is_model() && scenario.configuration.resources().is_empty()) {
            return Err(format!("{}: a scenario needs a line `resources` or `nodes`, and steps", path.display()));
        }
        let mut known: Vec<&str> = scenario.hosts().iter().copied().map(Host::name).collect();
        known.extend(scenario.configuration.resources().iter().copied().map(Resource::id));
        match mentions.iter().find(|(_, name)| !known.contains(name)) {
            Some((place, name)) => Err(format!("{place}: this cluster has no `{name}`, only {}", known.join(" "))),
            None => Ok(scenario),
        }
    }

    fn open_loops(&self) -> i32 {
        self.steps.iter().map(|(_, step)| step.nesting()).sum()
    }

    fn read_line(&mut self, words: &mut Words, place: &str) -> Result<()> {
        let mut keyword = words.peek();
        if Configuration::SETTINGS.contains(&keyword) {
            self.configuration.read_setting(words)?;
        } else if Scenario::SETTINGS.contains(&keyword) {
            self.read_setting(words)?;
        } else if words.skip("cib") {
            let (section, element) = Syntax::read(words)?;
            self.configuration.custom.add(section, element)?;
        } else {
            let pause = if words.skip("after") { Duration::read(words)? } else { Duration::ZERO };
            keyword = words.peek();
            let step = Step::read(words)?;
            step.check(self.is_model())?;
            self.steps.push((pause, step));
            self.places.push(place.to_owned());
            if let Some(venue) = step.impossible_in(self.is_model()) {
                self.refuse(venue, place, &format!("the step `{keyword}`"));
            }
        }

        if let Some(what) = self.find_unsimulated_part() {
            self.refuse(Venue::Simulator, place, what);
        }
        let model = &self.configuration;
        if model.has_guest() || model.remotes.len() > 1 || model.resources().contains(&Resource::Unit) {
            self.refuse(Venue::Hosts, place, "the model's guests, further remote nodes and unit");
        }

        match words.peek() {
            "" => self.configuration.check(),
            extra => Err(format!("`{keyword}` is complete before `{extra}`: remove the rest of the line")),
        }
    }

    /// Names a part of the cluster that only real hosts can have.
    fn find_unsimulated_part(&self) -> Option<&'static str> {
        if !self.features.is_empty() {
            Some("the features of `with`")
        } else if self.configuration.nodes.iter().any(|host| host.is_remote()) {
            Some("remote nodes outside the model cluster")
        } else if self.configuration.custom.has_unknown_resources {
            Some("resources other than OCF primitives, groups and anonymous clones")
        } else {
            None
        }
    }

    /// Records that a venue lacks `what` a line needs, unless it has refused an earlier one.
    fn refuse(&mut self, venue: Venue, place: &str, what: &str) {
        if self.check_venue(venue).is_ok() {
            let (lack, advice) = match venue {
                Venue::Simulator => ("the simulator lacks", "on real daemons: make chaos ONLY="),
                Venue::Hosts => ("real clusters lack", "in the simulator: cargo run -p pacemaker-sim -- file "),
            };
            self.refusals.push((venue, format!("{place}: {lack} {what}; run this file {advice}{}", self.name)));
        }
    }

    /// Fails with the first line that a venue can't carry out.
    pub fn check_venue(&self, venue: Venue) -> Result<()> {
        self.refusals.iter().find(|(own, _)| *own == venue).map_or(Ok(()), |(_, reason)| Err(reason.clone()))
    }

    /// Returns whether it has `nodes` and no step that needs the judge. Real hosts then start with an empty CIB, and stay off
    /// when they are fenced. Only the file's expectations, or a comparison with upstream, say what must happen.
    #[must_use]
    pub fn is_script(&self) -> bool {
        !self.is_model() && !self.steps.iter().any(|(_, step)| step.needs_judge())
    }

    /// Returns whether it has the model cluster.
    #[must_use]
    pub fn is_model(&self) -> bool {
        self.configuration.is_model()
    }

    /// Returns the members, and then the remote nodes.
    #[must_use]
    pub fn hosts(&self) -> &[Host] {
        self.configuration.hosts()
    }

    /// Returns the hosts without the remote nodes.
    #[must_use]
    pub fn members(&self) -> Vec<Host> {
        self.hosts().iter().copied().filter(|host| !host.is_remote()).collect()
    }

    /// Returns the members of each cluster that the `lineups` lines name, such as `debian,systole,debian+fencer`.
    pub fn lineups(&self) -> impl Iterator<Item = &'static str> {
        self.lineups.iter().flat_map(|Text(line)| line.split_whitespace()).map(|word| word.trim_end_matches(','))
    }

    /// Returns the `configuration` element that the `cib` lines make.
    #[must_use]
    pub fn own_configuration(&self) -> String {
        self.configuration.custom.write()
    }
}

impl fmt::Display for Scenario {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.write_settings(to)?;
        self.configuration.write_settings(to)?;
        self.configuration.custom.elements.iter().try_for_each(|element| writeln!(to, "cib {}", element.write()))?;

        writeln!(to)?;
        for (pause, step) in &self.steps {
            if !pause.is_zero() {
                write!(to, "after {} ", pause.write())?;
            }
            writeln!(to, "{step}")?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<Scenario> {
        Scenario::parse(Path::new("bug"), text)
    }

    #[test]
    fn a_generated_scenario_is_read_back_from_its_text() {
        for seed in 0..300 {
            for scenario in
                [Scenario::new(seed, Venue::Simulator), Scenario::with_one_fault(seed), Scenario::storm(seed)]
            {
                let read = parse(&scenario.to_string()).unwrap();
                assert_eq!(
                    Scenario { name: String::new(), places: Vec::new(), refusals: Vec::new(), ..read },
                    scenario
                );
            }
        }
    }

    #[test]
    fn an_error_names_the_line_and_the_problem() {
        for (text, error) in [
            ("resources spare\n\nreboot n1", "bug:3: `reboot` is invalid here: use one of on "),
            ("resources spare\nkill n1", "bug:2: the line ends too early: add one of corosync "),
            ("resources spare\nheal n1", "bug:2: `heal` is complete before `n1`"),
            ("resources spare\nafter 3 heal", "bug:2: `3` is invalid here: use a time"),
            ("resources spare\ncrash store", "bug:2: this cluster has no `store`"),
            ("resources spare\nkill remote corosync", "bug:2: a remote node"),
            ("resources machine\nremote node, guest", "bug:2: the guest `remote2` needs the resource `vm2`"),
            ("resources spare\nremote node, node, node, node", "bug:2: list at most 3"),
            ("resources database", "bug:1: `address, database`"),
            ("resources spare\nnodes n1 n2", "bug:2: use either"),
            ("nodes n1 n3", "bug:1: list two"),
            ("nodes n1 n2\nremove n2", "bug:2: this step needs the model"),
            ("nodes n1 n2\ncrash spare", "bug:2: this cluster has no `spare`"),
            ("nodes n1 n2\ncib resources <group>", "bug:2: the XML"),
            ("nodes n1 n2\nexpect-none n3 fenced", "bug:2: this cluster has no `n3`"),
            ("nodes n1 n2\nexpect-none * fence", "bug:2: `fence` is invalid"),
            ("nodes n1 n2\nend", "bug:2: `end` needs"),
            ("nodes n1 n2\nfor-each echo n1\nboot %node", "bug: a loop lacks"),
            ("nodes n1 n2\nfor-each echo n1\nend\nboot %node", "bug:4: this cluster has no `%node`"),
            ("include nothing", "bug:1: nothing: No such file"),
            ("", "bug: a scenario needs"),
        ] {
            let found = parse(text).unwrap_err();
            assert!(found.starts_with(error), "{found}");
        }
    }

    #[test]
    fn a_file_from_another_editor_is_read() {
        let scenario = parse("\u{feff}# why\r\n  resources\u{a0}spare \\\r\n alone\r\n\tcheck-all ").unwrap();
        assert_eq!(scenario.to_string(), "resources spare, alone\n\ncheck-all\n");
    }

    #[test]
    fn a_venue_names_the_first_line_that_it_lacks() {
        for (text, venue, error) in [
            (
                "resources spare\ncheck\nafter 1s run true\nsettle",
                Venue::Simulator,
                "bug:3: the simulator lacks the step `run`",
            ),
            (
                "nodes n1 n2\ncib resources <bundle id='b'/>\ncheck",
                Venue::Simulator,
                "bug:2: the simulator lacks resources",
            ),
            ("nodes n1 n2\nnodes far\ncheck", Venue::Simulator, "bug:2: the simulator lacks remote nodes"),
            ("nodes n1 n2\ncheck\nbad-network", Venue::Hosts, "bug:3: real clusters lack the step `bad-network`"),
            ("resources machine\nremote guest\ncheck", Venue::Hosts, "bug:2: real clusters lack the model's guests"),
        ] {
            let scenario = parse(text).unwrap();
            let found = scenario.check_venue(venue).unwrap_err();
            assert!(found.starts_with(error), "{found}");
            assert_eq!(scenario.refusals.len(), 1, "{text}");
        }
    }
}
