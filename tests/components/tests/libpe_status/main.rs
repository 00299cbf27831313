//! Reads the state of clusters with the reference's libraries and with Systole's.
//!
//! The CIBs are a sample of the reference's scheduler cases. `CASES=all` takes all of them.

use std::{fs, path::Path};
use testkit::{
    generation::{Generation, Program},
    library::skipped,
    scheduler_cases::{MISSING, Sources},
};

/// Distance between the cases that are taken by default.
const EVERY: usize = 40;

/// Cases that are always taken, because few others have their features.
const RARE: [&str; 8] = [
    "bundle-replicas-change",
    "migrate-partial-1",
    "remote-reconnect-delay",
    "shutdown-lock",
    "tags-coloc-order-1",
    "template-clone-group",
    "ticket-group-12",
    "whitebox-orphaned",
];

const CLUSTER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../capi-tests/pe_status/cluster.xml");

fn compile(generation: &Generation, name: &str) -> Program {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../capi-tests/pe_status").join(name);
    generation.compile(&source, &["pe_status", "crmcommon"])
}

#[track_caller]
fn assert_contains(output: &str, expected: &[&str]) {
    for text in expected {
        assert!(output.contains(text), "{text} is missing");
    }
}

#[test]
fn all_fields_equal_those_of_the_reference() {
    let every = testkit::scheduler_cases::step(EVERY);
    for generation in Generation::all() {
        let Some(sources) = Sources::find(env!("CARGO_TARGET_TMPDIR"), generation.version) else {
            skipped(&format!("the cases of {}: {MISSING}", generation.version));
            continue;
        };
        let folder = sources.cases().join("xml");
        let files =
            fs::read_dir(&folder).expect("cases").map(|file| file.expect("a case").path().display().to_string());
        let mut files: Vec<String> = files.filter(|file| file.ends_with(".xml")).collect();
        files.sort();
        assert!(files.len() > 700);
        let rare = RARE.map(|name| format!("{}/{name}.xml", folder.display()));
        let rare: Vec<&str> = rare.iter().map(String::as_str).chain([CLUSTER]).collect();
        let sample: Vec<&str> = files.iter().step_by(every).map(String::as_str).chain(rare.clone()).collect();
        let program = compile(&generation, "fields.c");
        let output = program.assert_same(&sample);
        assert_contains(&output, &["sbd cluster: dc=", "unclean=1", "pending=1", "shutdown=1", "maintenance=1 db:1/0"]);
        if !generation.is_3() {
            assert_contains(
                &output,
                &["cluster failed: lrm_rsc_op", " ticket: ", " tag: ", " template: ", "external-ip="],
            );
        }
        program.assert_no_memory_errors(&rare);
    }
}

#[test]
fn all_functions_answer_as_those_of_the_reference() {
    for generation in Generation::all() {
        let program = compile(&generation, "calls.c");
        let output = program.assert_same(&[CLUSTER]);
        assert_contains(&output, &["find db: db:0", "web params: port=8080 site=a", "web_start_0 web_monitor_10000"]);
        assert_contains(&output, &["quick operations: 3"]);
        let own = if generation.is_3() {
            ["shutdown n3: 1700000000", "newer feature set: 0"]
        } else {
            ["print: db\t(ocf:pacemaker:Stateful):\t Promoted n1", "warning=1 error=0"]
        };
        assert_contains(&output, &own);
        program.assert_no_memory_errors(&[CLUSTER]);
    }
}

/// The expected text is the output on upstream's libraries of 2.1.9.
#[test]
fn programs_for_later_releases_of_2_1_find_their_functions() {
    for generation in Generation::all().into_iter().filter(|generation| !generation.is_3()) {
        let program = compile(&generation, "later.c");
        let words = program.words(true);
        let output = std::process::Command::new(&words[0]).args(&words[1..]).arg(CLUSTER).output().expect("it runs");
        assert_eq!(String::from_utf8_lossy(&output.stdout), include_str!("../../../../capi-tests/pe_status/later.txt"));
    }
}

/// Debian has no such release, so the program itself asserts what upstream's sources say.
#[test]
fn programs_for_later_releases_of_3_0_find_their_functions() {
    for generation in Generation::all().into_iter().filter(Generation::is_3) {
        let source = Path::new(CLUSTER).with_file_name("later_3.c");
        let program = generation.compile_with_own_headers(&source, &["pe_status", "crmcommon"]);

        for (release, expected) in [
            ("3.0.0", "Unknown Unknown CRM_EX_UNKNOWN 1\n"),
            ("3.0.1", "pcmk_rc_no_dc Unknown CRM_EX_NO_DC 114\n"),
            ("3.0.2", "pcmk_rc_no_dc pcmk_rc_digest_mismatch CRM_EX_NO_DC 114\n"),
        ] {
            let words = program
                .words(true)
                .into_iter()
                .map(|word| word.replace(&format!("{}-exact", generation.version), release));
            let output = std::process::Command::new("env").args(words).arg(CLUSTER).output().expect("it runs");
            assert_eq!(String::from_utf8_lossy(&output.stdout), expected, "{output:?}");
        }
    }
}
