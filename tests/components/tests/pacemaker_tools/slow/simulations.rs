//! Runs Debian's `crm_simulate` and Systole's with the same command lines. Output, errors and exit codes must be equal.
//!
//! Without Debian's program, the tests are skipped. `CASES=all` compares the XML of all golden cases instead of some.

use std::{
    collections::{BTreeMap, BTreeSet},
    env, fs,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    thread,
};
use testkit::scheduler_cases::Sources;

const REFERENCE: &str = "/usr/sbin/crm_simulate";
fn our_program() -> &'static str {
    testkit::library::path_of("crm_simulate")
}

/// One of so many golden cases is compared by default. The first one is chosen by the seed.
const SHARE: usize = 10;
const SEED: usize = 3;
/// Cases that cannot be compared: the reference crashes, or mixes up elements because ids in the case are not unique.
const EXCEPTIONS: [&str; 3] = ["clone-max-zero", "failcount-block", "year-2038"];

/// What a program prints, and its exit code.
#[derive(Debug, PartialEq, Eq)]
struct Outcome {
    output: Vec<String>,
    errors: Vec<String>,
    code: Option<i32>,
}

fn run(program: &str, arguments: &[&str], folder: &Path) -> Outcome {
    let result = Command::new(program)
        .args(arguments)
        .current_dir(folder)
        .envs([("LC_ALL", "C"), ("TZ", "Europe/Berlin")])
        .env("CIB_shadow_dir", folder)
        .env(testkit::pacemaker::RELEASE_VARIABLE, testkit::pacemaker::exact_release())
        .stdin(Stdio::null())
        .output()
        .expect("the program starts");
    let lines = |text: &[u8]| {
        let text = String::from_utf8_lossy(text).replace(program, "crm_simulate");
        // the time of an injected failure is the current one
        text.lines().filter(|line| !line.contains("last-failure-")).map(str::to_owned).collect()
    };
    Outcome { output: lines(&result.stdout), errors: lines(&result.stderr), code: result.status.code() }
}

/// Creates an empty folder for the files of a test. Returns `None` if there is no reference to compare with.
fn folder(test: &str) -> Option<PathBuf> {
    if !Path::new(REFERENCE).exists() || fs::canonicalize(REFERENCE).ok() == fs::canonicalize(our_program()).ok() {
        testkit::library::skipped(&format!("{REFERENCE} is not installed"));
        return None;
    }
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(test);
    let _ignored = fs::remove_dir_all(&folder); // it only exists after an earlier run
    fs::create_dir_all(&folder).expect("the folder can be created");
    Some(folder)
}

fn own_case(name: &str) -> String {
    format!("{}/tests/golden/cases/{name}.xml", env!("CARGO_MANIFEST_DIR"))
}

fn assert_equal(arguments: &[&str], folder: &Path) {
    let (expected, found) = (run(REFERENCE, arguments, folder), run(our_program(), arguments, folder));
    let first = expected.output.iter().zip(&found.output).find(|(one, other)| one != other);
    assert!(expected == found, "{arguments:?}: {first:#?}\nexpected {expected:#?}\nfound {found:#?}");
}

#[test]
fn options_have_the_same_effect() {
    let Some(folder) = folder("options") else { return };
    for case in ["important-node-waits", "remote-node-enters-maintenance", "history-of-migration-target-was-removed"] {
        let file = own_case(case);
        for options in [
            "",
            "-R",
            "-S",
            "-QS",
            "-s",
            "-QsS",
            "-U",
            "-sUS",
            "-Ac",
            "-sS --text-fancy",
            "-S -t 2010-01-01",
            "-S -u new",
            "-S -d node1",
            "-Q -s -f node1",
            "-S -w true -q false -g T1 -r T2 -b T3 -e T4",
            "-S -i nonsense -i missing_stop_0@node1=1",
            "-c -i A_monitor_10000@node1=1",
            "-F A_start_0@node1=1 -F A_stop_0@node1=1",
            "--pending --run",
        ] {
            for format in ["text", "xml"] {
                let format = format!("--output-as={format}");
                let arguments: Vec<&str> =
                    ["-x", &file, &format].into_iter().chain(options.split_whitespace()).collect();
                assert_equal(&arguments, &folder);
            }
        }
    }
}

#[test]
fn rules_see_the_date_of_a_saved_input_in_local_time() {
    let Some(folder) = folder("local-time") else { return };
    // It was saved at midnight in UTC.
    let cib = "<cib validate-with='pacemaker-3.9' admin_epoch='0' epoch='1' num_updates='0' execution-date='1700006400'>\
        <configuration><crm_config><cluster_property_set id='night'><rule id='rule' score='1'>\
        <date_expression id='date' operation='date_spec'><date_spec id='hour' hours='1'/></date_expression></rule>\
        <nvpair id='pause' name='maintenance-mode' value='true'/></cluster_property_set></crm_config>\
        <nodes/><resources/><constraints/></configuration><status/></cib>";
    fs::write(folder.join("night.xml"), cib).expect("the file can be written");

    let arguments = ["-x", "night.xml"];
    assert!(run(our_program(), &arguments, &folder).output.concat().contains("DISABLED"));
    assert_equal(&arguments, &folder);
}

#[test]
fn mistakes_have_the_same_consequences() {
    let Some(folder) = folder("mistakes") else { return };
    let file = own_case("small-preferences");
    for arguments in [
        &["-z"][..],
        &["--foo"],
        &["-x"],
        &["--xml-file"],
        &["-N", "many"],
        &["--output-as=html"],
        &["-x", &file, "-O", "/missing/file"],
    ] {
        assert_equal(arguments, &folder);
    }
    let (cib, other) = (own_case("small-preferences"), folder.join("other.xml"));
    fs::write(&other, "<other/>").expect("the folder can be written");
    let invalid = folder.join("invalid.xml");
    let text = fs::read_to_string(cib).expect("a case").replace("<constraints>", "<constraints><unknown/>");
    fs::write(&invalid, text).expect("the folder can be written");
    for file in [other, invalid] {
        // the reasons have other words
        let code = |program| run(program, &["-x", &file.to_string_lossy()], &folder).code;
        assert_eq!(code(REFERENCE), code(our_program()), "{}", file.display());
    }
    for arguments in [["-x", &file, "-G", "/missing/file"], ["-x", &file, "-I", "/missing/file"]] {
        let (expected, found) = (run(REFERENCE, &arguments, &folder), run(our_program(), &arguments, &folder));
        assert_eq!(expected.code, found.code, "{arguments:?}");
        assert_eq!(found.errors, ["crm_simulate: Could not create '/missing/file': No such file or directory"]);
    }
}

/// Calls `check` with some of the golden cases and a folder for files.
fn with_golden_cases(test: &str, check: impl Fn(&str, &Path) + Sync) {
    let Some(folder) = folder(test) else { return };
    let Some(sources) = Sources::of_installed(env!("CARGO_TARGET_TMPDIR")) else {
        testkit::library::skipped("there are no golden cases");
        return;
    };
    let files = fs::read_dir(sources.cases().join("xml")).expect("the folder can be read");
    let mut files: Vec<PathBuf> = files.map(|file| file.expect("the folder can be read").path()).collect();
    files.retain(|file| !EXCEPTIONS.iter().any(|name| file.file_stem().is_some_and(|stem| stem == *name)));
    files.sort();
    let share = testkit::scheduler_cases::step(SHARE);
    let chosen: Vec<PathBuf> = files.into_iter().skip(SEED % share).step_by(share).collect();
    let count = thread::available_parallelism().map_or(1, usize::from);
    thread::scope(|scope| {
        for part in chosen.chunks(chosen.len().div_ceil(count)) {
            scope.spawn(|| part.iter().for_each(|file| check(&file.to_string_lossy(), &folder)));
        }
    });
}

#[test]
fn golden_cases_give_the_same_xml() {
    with_golden_cases("xml", |file, folder| assert_equal(&["-x", file, "-SsUAc", "--output-as=xml"], folder));
}

/// Functions of the reference that explain its decisions in the log.
const EXPLAINING: [&str; 15] = [
    "cluster_status",
    "is_op_dup",
    "log_list_item",
    "node_action",
    "order_stop_vs_fencing",
    "pcmk__create_graph",
    "pcmk__schedule_cleanup",
    "pcmk__threshold_reached",
    "pe__clear_failcount",
    "pe_fence_node",
    "schedule_fencing_and_shutdowns",
    "unpack_config",
    "unpack_rsc_op",
    "unpack_rsc_op_failure",
    "update_resource_action_runnable",
];

#[test]
fn golden_cases_give_the_same_log() {
    with_golden_cases("log", |file, folder| {
        // the reference repeats lines and has other columns
        let log = |program| -> BTreeSet<String> {
            let explains = |line: &&String| EXPLAINING.iter().any(|name| line.starts_with(&format!("({name})")));
            let lines = run(program, &["-x", file, "-RQVVV"], folder).errors;
            lines.iter().filter(explains).map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect()
        };
        assert_eq!(log(our_program()), log(REFERENCE), "{file}");
    });
}

#[test]
fn saved_files_are_equal() {
    let Some(folder) = folder("files") else { return };
    let file = own_case("remote-node-enters-maintenance");
    let save = |program: &str, name: &str| -> BTreeMap<&str, String> {
        let kinds = ["-I", "-O", "-G", "-D"];
        let paths = kinds.map(|kind| format!("{name}{kind}"));
        let arguments: Vec<&str> = kinds.iter().zip(&paths).flat_map(|(kind, path)| [*kind, path]).collect();
        run(program, &[&["-x", &file, "-SQ", "-d", "node1"], &arguments[..]].concat(), &folder);
        let read = |path: &String| fs::read_to_string(folder.join(path)).expect("the file was written");
        kinds.into_iter().zip(paths.iter().map(read)).collect()
    };
    let (expected, found) = (save(REFERENCE, "reference"), save(our_program(), "systole"));
    for (kind, expected) in expected {
        assert_eq!(without_times(&found[kind]), without_times(&expected), "{kind}");
    }
}

/// Replaces the times of simulated operations, which are the current time.
fn without_times(text: &str) -> String {
    let mut kept = String::new();
    for part in text.split_inclusive('"') {
        let is_time =
            part.len() == 11 && part.starts_with('1') && part.bytes().take(10).all(|byte| byte.is_ascii_digit());
        kept += if is_time { "TIME\"" } else { part };
    }
    kept
}

#[test]
fn compressed_files_are_read_whatever_their_names_are() {
    let Some(folder) = folder("compressed") else { return };
    for (program, name) in [("gzip", "cib.xml.gz"), ("gzip", "cib.xml"), ("xz", "cib.xz")] {
        let packed =
            Command::new(program).arg("-c").arg(own_case("small-preferences")).output().expect("it is installed");
        fs::write(folder.join(name), packed.stdout).expect("the file can be written");
        assert_eq!(run(our_program(), &["-Sx", name], &folder).code, Some(0), "{name}");
        assert_equal(&["-Sx", name], &folder);
    }
}

#[test]
fn a_shadow_cib_is_changed_and_a_file_in_its_role_is_not() {
    let Some(folder) = folder("shadow") else { return };
    for (variable, options, is_changed) in [
        ("CIB_shadow=test", "-LX --node-up=new", true),
        ("CIB_shadow=test", "-LS --node-up=new", true),
        ("CIB_shadow=test", "-L --node-up=new", true),
        ("CIB_shadow=test", "-LR", false),
        ("CIB_file=shadow.test", "-LX --node-up=new", false),
    ] {
        for program in [REFERENCE, our_program()] {
            let (original, shadow) = (own_case("small-preferences"), folder.join("shadow.test"));
            fs::copy(&original, &shadow).expect("the file can be written");
            let arguments: Vec<&str> = [variable, program].into_iter().chain(options.split(' ')).collect();
            assert_eq!(run("env", &arguments, &folder).code, Some(0), "{arguments:?}");
            let text = fs::read_to_string(&shadow).expect("the file is there");
            assert_eq!(text.contains("uname=\"new\""), is_changed, "{arguments:?}");
            assert_eq!(
                fs::read_to_string(original).is_ok_and(|original| original != text),
                is_changed,
                "{arguments:?}"
            );
        }
    }
}
