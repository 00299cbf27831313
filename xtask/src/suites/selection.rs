//! Turns the names on the command line into suites. Most targets of `make` are aliases.

use super::list::{self, Set, Suite};
use crate::{Result, settings::is_named};

/// Targets of `make` that stand for suites with other names.
const ALIASES: [(&str, &str); 13] = [
    ("browser", "browser browser-layout"),
    ("test", "unit"),
    ("lint", "format clippy rustdoc"),
    ("compare", "c-programs"),
    ("sim", "simulations"),
    ("moments", "fault-points"),
    ("traps", "mutations"),
    ("drill", "chaos"),
    ("repeats", "repeated-faults"),
    ("clusters", "rings arm64 soak"),
    ("machines", "kernels"),
    ("fencing", "cts-fencing"),
    ("lab", "cts-lab"),
];

/// The words of `make pacemaker ONLY=`, each with its suites. Other words select tests of [`FAILOVER`].
const PACEMAKER: [(&str, &str); 19] = [
    ("long", "components-slow libraries-debian-13 abi-debian-13 packages"),
    ("shells", "shells"),
    ("tools", "cts-cli"),
    ("crmsh", "crmsh"),
    ("migration", "migration"),
    ("upgrade", "debian-upgrade"),
    ("release", "release-upgrade"),
    ("rpm", "rpm"),
    ("regression-exec", "cts-exec"),
    ("regression-remote", "cts-exec-remote"),
    ("regression-fencing", "cts-fencing-debian-13"),
    ("guide", "guides"),
    ("layouts", "installations"),
    ("service", "status-service"),
    ("forecasts", "status-check"),
    ("breakages", "status-verify"),
    ("incidents", "status-journal"),
    ("preflight", "status-preflight"),
    ("advice", "status-advice"),
];

const FAILOVER: &str = "failover";
const STORED: &str = "stored-scenarios";
const PLAYGROUND: &str = "playground";

/// A suite to run.
#[derive(Clone, Debug)]
pub(super) struct Chosen {
    pub(super) suite: Suite,
    /// Its value of `ONLY`; empty for the whole suite.
    pub(super) only: String,
}

/// Returns the suites for a name. With a set, `only` selects suites. Otherwise it is passed on to them.
pub(super) fn select(name: &str, only: &str) -> Result<Vec<Chosen>> {
    if let Some(set) = Set::named(name) {
        return of_set(set, only);
    }
    match (name, only) {
        ("pacemaker", _) => of_pacemaker(only),
        ("clusters", "soak" | "arm64") => named(only, ""),
        ("clusters", _) if !only.is_empty() => named("rings", only),
        _ => named(ALIASES.iter().find(|(alias, _)| *alias == name).map_or(name, |(_, suites)| suites), only),
    }
}

fn named(names: &str, only: &str) -> Result<Vec<Chosen>> {
    let find = |name| {
        let suite = list::all().into_iter().find(|suite| suite.name == name);
        let suite = suite.ok_or_else(|| format!("no suite has the name `{name}`; make suites lists them"))?;
        Ok(Chosen { suite, only: only.to_owned() })
    };
    names.split(' ').map(find).collect()
}

fn of_set(set: Set, only: &str) -> Result<Vec<Chosen>> {
    let aliased = if only.is_empty() { Vec::new() } else { select(only, "").unwrap_or_default() };
    let is_wanted = |suite: &Suite| {
        suite.name.contains(only)
            || suite.purpose.contains(only)
            || aliased.iter().any(|chosen| chosen.suite.name == suite.name)
    };
    let within =
        |set| -> Vec<_> { list::all().into_iter().filter(|suite| suite.set <= set && is_wanted(suite)).collect() };

    // `make check` also finds what it usually leaves to CI.
    let suites = [within(set), within(Set::Ci)].into_iter().find(|suites| !suites.is_empty());
    let suites =
        suites.ok_or_else(|| format!("no suite's name or purpose contains `{only}`; make suites lists them"))?;
    Ok(suites.into_iter().map(|suite| Chosen { suite, only: String::new() }).collect())
}

fn of_pacemaker(only: &str) -> Result<Vec<Chosen>> {
    let (mut chosen, mut others) = (Vec::new(), Vec::new());
    for word in only.trim().split(' ') {
        let before = chosen.len();
        for (_, suites) in PACEMAKER.iter().filter(|(name, _)| is_named(name, word)) {
            chosen.extend(named(suites, "")?);
        }
        if word.is_empty() || is_named(word, PLAYGROUND) {
            chosen.extend(named(PLAYGROUND, word)?);
        }
        if word.is_empty() || is_named(word, "flight") {
            chosen.extend(named(STORED, word)?);
        }
        if word.is_empty() || chosen.len() == before {
            others.push(word);
        }
    }

    if !others.is_empty() {
        chosen.extend(named(FAILOVER, &others.join(" "))?);
    }
    Ok(chosen)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(name: &str, only: &str) -> Vec<String> {
        let describe = |chosen: Chosen| format!("{} {}", chosen.suite.name, chosen.only).trim().to_owned();
        select(name, only).unwrap().into_iter().map(describe).collect()
    }

    #[test]
    fn each_target_of_the_makefile_has_suites() {
        let rest = include_str!("../../../Makefile").split_once("\nSUITES =").expect("a list of targets").1;
        let targets: Vec<&str> = rest.split("\n\n").next().unwrap().split_whitespace().collect();
        assert!(targets.len() > 20);
        for target in targets.into_iter().filter(|word| *word != "\\") {
            assert!(!names(target, "").is_empty(), "{target}");
        }
    }

    #[test]
    fn released_settings_keep_their_meaning() {
        assert_eq!(names("pacemaker", "guide paf sbd"), ["guides", "failover paf sbd"]);
        assert_eq!(names("pacemaker", "regression").len(), 3);
        assert_eq!(names("pacemaker", "playground-cibs"), ["playground playground-cibs"]);
        assert_eq!(names("pacemaker", "flight-start"), ["stored-scenarios flight-start"]);
        assert_eq!(names("clusters", "udpu"), ["rings udpu"]);
        assert_eq!(names("clusters", "soak"), ["soak"]);
        assert_eq!(names("check", "clippy"), ["clippy"]);
        assert_eq!(names("check", "Debian packages"), ["packages"]);
        assert!(names("everything", "pacemaker").len() > 20);
        assert!(select("check", "nothing like this").is_err());
    }
}
