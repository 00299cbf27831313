//! The tests of `make rings`, and how it checks one: after each fault, the witnesses' logs must keep all guarantees.

use super::{
    description::{COMPRESSIONS, RingTest},
    faults::Fault,
    witnessed::{WitnessedRing, all_hosts, to_text, usual_quorum},
};
use std::{path::Path, time::Instant};
use testkit::cluster::Build;

/// A selection that takes a few minutes. With reordered frames, upstream's libknet can drop a link by chance, so here only Systole's
/// nodes meet them.
pub const SAMPLE: [&str; 4] = [
    "ring,uss,knet,crypto,two-links,traffic,processes,crash,stop,freeze,power-off,split,cut-path,each-link,heavy-loss,full-shm,full-disk",
    "ring,sss,knet,crypto,cut-path,no-relay,lossy-link,reorder",
    "ring,ss,udpu,traffic,crash,freeze,split",
    "ring,us,knet,lz4,traffic,power-off,heavy-loss",
];

/// Number of violated guarantees that are shown for one fault.
const SHOWN: usize = 10;

/// Returns the names of all tests. Each network meets a pair, a larger ring and a mixed one, and each size of ring several networks.
/// Rings without Systole run only as the control of a failed test.
#[must_use]
pub fn all_names() -> Vec<String> {
    let mut names = Vec::new();
    let mut add = |rings: &str, words: &str| names.extend(rings.split(' ').map(|ring| format!("ring,{ring},{words}")));

    add("uusss uus sss us", "knet,all");
    add("uusss sss us", "udpu,all");
    add("uus ss", "knet,two-links,all");
    add("uss ss", "knet,crypto,all");
    add("ust uts ts", "knet,crypto,two-links,all");
    for transport in ["knet", "udpu"] {
        add("uus uss", &format!("{transport},ipv6,traffic,crash,split"));
    }
    for model in COMPRESSIONS {
        add("uss", &format!("knet,crypto,{model},traffic,crash,split"));
    }
    names
}

/// Fails unless [`run`] can check a test.
pub fn require_checkable(test: &RingTest) -> Result<(), String> {
    if test.has_device {
        return Err(format!("{}: only `make parity` has a quorum device", test.name));
    }
    match test.faults.iter().find_map(|fault| Some((fault.word, fault.find_obstacle(&test.members, test.network)?))) {
        Some((word, obstacle)) => Err(format!("{}: `{word}` needs {obstacle}", test.name)),
        None => Ok(()),
    }
}

/// Runs a test with a build for each member, and prints each fault that has passed. Stops at the first failure, because results
/// after a violated guarantee say little. Logs go to `directory`.
pub fn run(test: &RingTest, builds: &[Build], directory: &Path) -> Result<(), String> {
    let mut ring = test.start(builds, usual_quorum(builds.len()), directory)?;
    ring.await_agreement(&all_hosts(&ring)).map_err(|reason| format!("start: {reason}"))?;

    for fault in &test.faults {
        let begin = Instant::now();
        check_fault(&mut ring, fault).map_err(|reason| format!("{}: {reason}", fault.word))?;
        println!("ok: {} in {} ({} s)", fault.word, test.name, begin.elapsed().as_secs());
    }
    Ok(())
}

/// Causes a fault, waits for the last messages, and checks all witnesses' logs.
fn check_fault(ring: &mut WitnessedRing, fault: &Fault) -> Result<(), String> {
    fault.check(ring)?;
    ring.drain(&all_hosts(ring))?;

    let broken = ring.judge().map_err(to_text)?;
    if broken.is_empty() {
        return Ok(());
    }
    let shown: Vec<String> = broken.iter().take(SHOWN).map(|own| format!("{}: {}", own.rule, own.text)).collect();
    Err(format!("{} guarantees violated:\n{}", broken.len(), shown.join("\n")))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check_name(name: &str) -> Result<(), String> {
        require_checkable(&name.parse()?)
    }

    #[test]
    fn all_listed_tests_can_be_checked() {
        for name in all_names().iter().map(String::as_str).chain(SAMPLE) {
            assert_eq!(check_name(name), Ok(()));
        }
    }

    #[test]
    fn a_name_that_cannot_be_checked_says_why() {
        for (name, reason) in [
            ("ring,s,knet,crash", "at least two nodes"),
            ("ring,sx,knet,crash", "s, u or t"),
            ("ring,ss,knet,fire", "`fire` is unknown"),
            ("ring,ss,qdevice,crash", "quorum device"),
            ("ring,ss,knet,stop", "`stop` needs three nodes"),
            ("ring,ss,knet,reload", "`reload` needs `make parity`"),
        ] {
            let error = check_name(name).unwrap_err();
            assert!(error.contains(reason), "{error}");
        }
    }
}
