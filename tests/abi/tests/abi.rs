//! Programs that were built for upstream's libraries find the same symbols, dependencies, declarations and manual pages in Systole's.

mod gaps;
mod installed;
mod later;

use harness::{Test, abi};
use std::path::Path;
use system_abi::{headers, heartbeat_api, licences, pages, prototypes, public_api, releases};
use xtask::{
    Result, debian_13,
    generation::{Generation, NEWER, OLDER},
    layout, packages,
    stage::Stage,
    tally::Tally,
};

fn main() -> std::process::ExitCode {
    harness::Program { set_up: packages::for_check, width: 1 }
        .run(Ok(harness::select(tests().into_iter().map(Test::quick))))
}

fn tests() -> Vec<Test> {
    let mut tests = vec![
        Test::new("headers/corosync", |_| none_of(&headers::find_differences()?.1)),
        Test::new("prototypes", |stage| none_of(&prototypes::find_differences(stage)?)),
        Test::new("api/heartbeat", compare_heartbeat),
        Test::new("api/debian-12", |stage| compare_pacemaker(stage, &OLDER, Path::new("/"))),
        Test::new("api/debian-13", |stage| compare_pacemaker(stage, &NEWER, &debian_13::system()?.root)),
        Test::new("releases/2.1", |stage| none_of(&releases::find_differences(stage, &OLDER)?)),
        Test::new("releases/3.0", |stage| none_of(&releases::find_differences(stage, &NEWER)?)),
        Test::new("releases/program-for-2.1", later::check_2_1),
        Test::new("releases/program-for-3.0", later::check_3_0),
        Test::new("gaps/changed-headers", gaps::check_changed_headers),
        Test::new("gaps/incomplete-stage", gaps::check_incomplete_stage),
        Test::new("gaps/empty-system", gaps::check_empty_system),
        Test::new("installed/each-library-alone", installed::check_each_alone),
        Test::new("installed/examples-reconnect", installed::check_examples),
        Test::new("licences", |_| none_of(&licences::find_gpl_texts()?)),
        Test::new("pages/no-warnings", |_| none_of(&pages::groff_warnings(&pages::install_all()?)?.1)),
        Test::new("pages/one-for-each-program", |_| pages::check_programs(&pages::install_all()?)),
        Test::new("pages/options-of-the-help", |stage| none_of(&pages::compare_with_help(stage)?)),
        Test::new("pages/one-for-each-of-upstreams", |_| none_of(&pages::missing(&pages::install_all()?)?)),
    ];
    for library in layout::libraries() {
        tests.push(Test::new(format!("symbols/lib{}", library.0), move |stage| abi::check_symbols(stage, library)));
    }
    tests
}

fn none_of(faults: &[String]) -> Result<()> {
    if faults.is_empty() { Ok(()) } else { Err(faults.join("\n")) }
}

fn compare_heartbeat(stage: &Stage) -> Result<()> {
    let mut tally = Tally::default();
    for (name, outcome) in heartbeat_api::compare(stage) {
        tally.record(&name, outcome);
    }
    tally.print_summary()
}

fn compare_pacemaker(stage: &Stage, generation: &Generation, root: &Path) -> Result<()> {
    let mut tally = Tally::default();
    public_api::check(&mut tally, stage, generation, root);
    tally.print_summary()
}
