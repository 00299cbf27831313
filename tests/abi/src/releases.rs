//! Holds Systole's headers and libraries to the stored facts of each Pacemaker release that it claims.

use crate::facts::{self, Checker, Facts, Kind, stored};
use core_types::Release;
use harness::abi;
use std::collections::{BTreeMap, BTreeSet};
use xtask::{Result, generation::Generation, stage::Stage};

/// How the names begin that only our headers have.
const OWN_PREFIX: &str = "systole_";

/// Returns what programs for a generation's releases would miss, and the declarations of ours that none of these has.
pub fn find_differences(stage: &Stage, generation: &Generation) -> Result<Vec<String>> {
    let releases = stored::load(generation)?;
    let mut exports = BTreeMap::new();
    for library in generation.libraries {
        let built = stage.built.join(format!("lib{}.so", generation.product(library)));
        exports.insert(library.0, abi::exported_names(&built)?);
    }

    let mut checker = Checker::new(&generation.headers())?;
    let mut gaps: BTreeMap<String, Vec<String>> = BTreeMap::new();
    let claimed = Release::KNOWN.map(|release| release.version().to_string());
    for version in claimed.iter().filter(|version| Generation::of_version(version) == generation) {
        let facts = releases.get(version).ok_or_else(|| format!("no facts of {version} are stored: make store-api"))?;
        for gap in checker.find_gaps(facts)?.into_iter().chain(find_unlinkable(facts, &exports)) {
            gaps.entry(gap).or_default().push(version.clone());
        }
    }
    let gaps = gaps.iter().map(|(gap, versions)| format!("{gap} (missing for {})", versions.join(" ")));

    let known: BTreeSet<&str> = releases.values().flatten().map(|fact| fact.name.as_str()).collect();
    let mut own = facts::read(&generation.headers())?;
    // Our macros need helpers of their own.
    own.retain(|fact| !matches!(fact.kind, Kind::Include | Kind::Macro) && !known.contains(fact.name.as_str()));
    own.retain(|fact| !fact.name.to_lowercase().starts_with(OWN_PREFIX));
    Ok(gaps.chain(own.iter().map(|fact| format!("{}: {fact} (in no release)", fact.place))).collect())
}

/// Returns the symbols that no library has, or not the one that has them upstream.
fn find_unlinkable(facts: &Facts, exports: &BTreeMap<&str, BTreeSet<String>>) -> Vec<String> {
    let is_missing = |fact: &&facts::Fact| {
        if fact.kind == Kind::Export {
            exports.get(fact.place.as_str()).is_none_or(|symbols| !symbols.contains(&fact.name))
        } else {
            fact.is_symbol() && !exports.values().any(|symbols| symbols.contains(&fact.name))
        }
    };
    facts.iter().filter(is_missing).map(|fact| format!("{}: symbol {}", fact.place, fact.name)).collect()
}
