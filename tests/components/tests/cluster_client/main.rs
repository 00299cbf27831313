//! Compares the typed status of `src/client/cluster` with the XML of Debian's `crm_mon`, on the CIBs of upstream's scheduler tests.
//!
//! Each side becomes a sorted list of facts, so that neither the order nor the nesting of a clone's instances matters.

mod facts;

use cluster_client::Status;
use core_xml::{Document, Limits};
use std::{fs, path::PathBuf, process::Command};
use testkit::scheduler_cases::{MISSING, Sources};

/// Compares every `step`th case.
fn compare(step: usize) {
    let Some(sources) = Sources::of_installed(env!("CARGO_TARGET_TMPDIR")) else {
        return testkit::library::skipped(MISSING);
    };
    let mut files: Vec<PathBuf> =
        fs::read_dir(sources.cases().join("xml")).expect("cases").map(|file| file.expect("a case").path()).collect();
    files.retain(|file| file.extension().is_some_and(|extension| extension == "xml"));
    files.sort();
    assert!(files.len() > 700);

    let mut differences = Vec::new();
    for file in files.iter().step_by(step) {
        let mut crm_mon = Command::new("/usr/sbin/crm_mon");
        let output = crm_mon.arg("--output-as=xml").env("CIB_file", file).output().expect("crm_mon runs");
        assert!(output.status.success(), "{}: {}", file.display(), String::from_utf8_lossy(&output.stdout));

        let report = Document::parse_file(output.stdout, Limits::default()).expect("XML");
        let expected = facts::in_report(&report);
        let status = Status::from_file(file).expect("a CIB");
        assert!(facts::have_same_failed_resources(&status, &report), "{}: {:?}", file.display(), status.failures);

        let found = facts::in_status(&status, &report);
        if expected != found {
            let only_in = |one: &[String], other: &[String]| one.iter().find(|fact| !other.contains(fact)).cloned();
            let (missing, extra) = (only_in(&expected, &found), only_in(&found, &expected));
            differences.push(format!("{}:\n  missing: {missing:?}\n  extra: {extra:?}", file.display()));
        }
    }
    assert!(differences.is_empty(), "{} cases differ:\n{}", differences.len(), differences.join("\n"));
}

#[test]
fn a_sample_of_the_cases_has_the_status_that_crm_mon_shows() {
    compare(20);
}

mod slow {
    #[test]
    fn all_cases_have_the_status_that_crm_mon_shows() {
        super::compare(1);
    }
}
