//! Runs Debian's tools and Systole's on the CIBs of the reference's scheduler tests.
//!
//! `CASES=all` takes all of them, which needs an hour, and also shows the differences that the manual lists.

use core_xml::{Document, Form, Limits};
use std::{fs, os::unix::process::CommandExt, path::PathBuf, process::Command};
use testkit::{
    pacemaker::RELEASE_VARIABLE,
    scheduler_cases::{MISSING, Sources},
};

/// Distance between the cases that are taken by default.
const EVERY: usize = 100;

/// Cases that are always taken, because few others have their features.
const RARE: [&str; 9] = [
    "594",
    "bug-lf-1852",
    "container-is-remote-node",
    "ordered-set-natural",
    "anon-instance-pending",
    "bug-lf-2606",
    "bundle-order-partial",
    "order-sets",
    "ticket-group-12",
];

/// Cases for which the reference prints freed memory as the id of a colocation.
const RANDOM_IDS: [&str; 3] = ["tags-coloc-order-2.xml", "template-rsc-sets-1.xml", "template-rsc-sets-3.xml"];

const COMMANDS: [&str; 7] = [
    "crm_mon -1 --include all --exclude times --inactive --timing-details",
    "crm_mon --output-as=xml --exclude times",
    "crm_verify --xml-file FILE",
    "crm_verify --xml-file BARE",
    "crm_resource --list",
    "crm_resource --locate --resource RESOURCE",
    "crm_resource --constraints --recursive --resource RESOURCE",
];

/// Returns the exit code and all output, without the line that has the program's path.
fn printed(command: &mut Command) -> Vec<String> {
    let output = command.output().expect("the tool runs");
    let text = format!("{}\n{}", output.status, String::from_utf8_lossy(&[output.stdout, output.stderr].concat()));
    text.lines().filter(|line| !line.starts_with("<pacemaker-result")).map(str::to_owned).collect()
}

/// Returns a resource that others are colocated with, or else any.
fn resource_in(cib: &Document) -> Option<String> {
    let first = |element, name| {
        cib.walk(cib.root())
            .nodes()
            .filter(|node| cib.is_named(*node, element))
            .find_map(|node| cib.attribute(node, name))
    };
    first("rsc_colocation", "with-rsc").or_else(|| first("primitive", "id")).map(str::to_owned)
}

fn compare(version: &str) {
    let sources = Sources::find(env!("CARGO_TARGET_TMPDIR"), version);
    let Some((mut launcher, sources)) = sources.and_then(|sources| Some((sources.simulator()?, sources))) else {
        return testkit::library::skipped(&format!(
            "the tools on the cases of {version}: there is no such reference, or {MISSING}"
        ));
    };
    let simulator = launcher.pop().expect("a program");
    let mut files: Vec<PathBuf> =
        fs::read_dir(sources.cases().join("xml")).expect("cases").map(|file| file.expect("a case").path()).collect();
    files.retain(|file| file.extension().is_some_and(|extension| extension == "xml"));
    files.sort();
    assert!(files.len() > 700);
    let mut differences = Vec::new();
    let every = testkit::scheduler_cases::step(EVERY);
    let rare = RARE.into_iter().chain((version == "3.0.0").then_some("leftover-pending-monitor"));
    let rare: Vec<PathBuf> = rare.map(|name| sources.cases().join(format!("xml/{name}.xml"))).collect();
    for file in files.iter().step_by(every).chain(&rare) {
        let mut cib = Document::parse_file(fs::read(file).expect("a case"), Limits::default()).expect("a CIB");
        if let Some(status) = cib.child(cib.root(), Some("status")) {
            cib.remove(status);
        }
        let bare = format!("{}/tools-without-status-{version}.xml", env!("CARGO_TARGET_TMPDIR"));
        fs::write(&bare, cib.text(cib.root(), Form::Formatted)).expect("a file");
        let (path, resource) = (file.to_string_lossy(), resource_in(&cib).unwrap_or_else(|| "none".to_owned()));
        let has_random_ids = RANDOM_IDS.iter().any(|name| file.ends_with(name));
        for line in COMMANDS.into_iter().filter(|line| !(has_random_ids && line.contains("--constraints"))) {
            let words: Vec<&str> = line
                .split(' ')
                .map(|word| match word {
                    "RESOURCE" => &resource,
                    "FILE" => &*path,
                    "BARE" => &bare,
                    _ => word,
                })
                .collect();
            let [mut reference, mut systole] = ["env", testkit::library::path_of("pacemaker-tools")].map(Command::new);
            reference.args(&launcher).arg(simulator.with_file_name(words[0]));
            systole
                .arg0(words[0])
                .env(RELEASE_VARIABLE, format!("{version}-exact"))
                .env("PCMK_schema_directory", sources.schemas());
            let [expected, found] =
                [reference, systole].map(|mut tool| printed(tool.args(&words[1..]).env("CIB_file", file)));
            if expected != found {
                let first = expected.iter().zip(&found).find(|(one, other)| one != other);
                differences.push(format!("{path}: {line}: {first:?}"));
            }
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

#[test]
fn cases_look_as_with_debian_12() {
    compare("2.1.5");
}

#[test]
fn cases_look_as_with_debian_13() {
    compare("3.0.0");
}
