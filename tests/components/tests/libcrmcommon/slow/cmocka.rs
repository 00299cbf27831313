//! Runs pacemaker's own unit tests of public functions. Each that passes on Debian's libraries must pass on Systole's.

use std::{collections::BTreeSet, fs, process::Command};
use testkit::{
    generation::Generation,
    host::Outcome,
    library::{Folder, skipped},
    scheduler_cases::{MISSING, Sources},
};

const LIBRARIES: [&str; 4] = ["crmcommon", "crmcluster", "pe_rules", "pe_status"];

/// The tests of 3.0.0 that fail for the reasons in `src/capi/pacemaker/crmcommon/DIFFERENCES.md`: null fails no assertion, and no year is
/// above 9999. The last one fills a private structure.
const DIFFERENT: [&str; 7] = [
    "crm_meta_name: 1 - empty_params",
    "crm_time_add_days: 1 - invalid_argument",
    "crm_time_add_days: 6 - year_out_of_range",
    "crm_time_add_seconds: 1 - invalid_argument",
    "crm_time_add_years: 1 - invalid_argument",
    "crm_time_add_years: 4 - out_of_range",
    "pe_find_node_any: 2 - non_null_list",
];

#[test]
fn the_unit_tests_of_pacemaker_pass() {
    for generation in Generation::all() {
        let Some(sources) = Sources::find(env!("CARGO_TARGET_TMPDIR"), generation.version) else {
            return skipped(MISSING);
        };
        let (folder, libraries) = (Folder::new("cmocka"), generation.systole(&LIBRARIES));
        let mut compile = Command::new("sh");
        compile.args(["-c", include_str!("../scripts/cmocka.sh"), "sh"]).arg(sources.folder).arg(generation.headers());
        assert!(compile.arg(&libraries.0).current_dir(&folder.0).status().expect("sh runs").success());
        let (mut expected, mut passed) = (BTreeSet::new(), BTreeSet::new());
        for file in fs::read_dir(folder.0.join("programs")).expect("programs").flatten() {
            let program = generation.adopt(file.path(), &LIBRARIES);
            for (is_systole, names) in [(false, &mut expected), (true, &mut passed)] {
                let output = Outcome::of(
                    &Command::new("timeout").arg("60").args(program.words(is_systole)).output().expect("it runs"),
                );
                // the number and the name of a test
                let tests = output.stdout.lines().filter_map(|line| line.strip_prefix("ok "));
                names.extend(tests.map(|test| format!("{}: {test}", file.file_name().display())));
            }
        }
        println!(
            "{}: {} tests pass on Debian's libraries, {} on Systole's",
            generation.version,
            expected.len(),
            passed.len()
        );
        assert!(expected.len() > 80, "too few tests ran: {expected:?}");
        let different = if generation.is_3() { &DIFFERENT[..] } else { &[] };
        assert_eq!(expected.difference(&passed).collect::<Vec<_>>(), different, "{}", generation.version);
    }
}
