//! The compiled C programs, and the combinations of libraries and daemons that they run with.

use harness::{Test, hosts::REFERENCE_DAEMON};
use std::path::Path;
use std::sync::LazyLock;
use testkit::{
    cluster::{CIB_MANAGER_PATH, EXECUTOR_PATH, FENCER_PATH},
    compile::{self, Against, Program},
    differential::{self, Combination, Line, Verdict},
    host::Host,
    needs,
    service::Daemons,
};
use xtask::{Result, generation, layout, packages, pool, settings, stage::Stage};

/// The test for the commands of `testkit::tools`.
const TOOLS: &str = "tools";

/// The programs share their daemons, so the first test runs all of them.
static LINES: LazyLock<Result<Vec<Line>>> = LazyLock::new(compare);

fn main() -> std::process::ExitCode {
    harness::Program { set_up: packages::for_check, width: 1 }.run(tests())
}

/// Returns a test for each folder of `capi-tests`, or for that in `ONLY`.
fn tests() -> Result<Vec<Test>> {
    let mut groups: Vec<String> =
        list_programs()?.into_iter().map(|program| program.group).chain([TOOLS.to_owned()]).collect();
    groups.dedup();
    groups.retain(|group| !settings::is_set("ONLY") || *group == settings::text("ONLY"));
    Ok(groups.into_iter().map(|group| Test::new(group.clone(), move |_| judge(&group)).quick()).collect())
}

/// Returns the programs for this machine. On Debian testing, the component tests run those of Pacemaker 3's libraries.
fn list_programs() -> Result<Vec<Program>> {
    let mut programs =
        compile::programs(&layout::root().join("capi-tests")).map_err(|error| format!("capi-tests: {error}"))?;
    if generation::is_debian_testing() {
        programs.retain(|program| !compile::uses_pacemaker(&program.group));
    }
    Ok(programs)
}

fn compare() -> Result<Vec<Line>> {
    let only = Some(settings::text("ONLY")).filter(|only| !only.is_empty());
    let suite = prepare(harness::stage()?, only.as_deref())?;
    if !suite.broken.is_empty() {
        return Err(format!("programs do not compile:\n{}", suite.broken.join("\n")));
    }

    let logs = layout::target()?.join("daemon-logs");
    let with_tools = only.is_none_or(|only| only == TOOLS);
    differential::compare(&suite.programs, with_tools, &suite.combinations, &logs).map_err(|error| error.to_string())
}

/// In each combination, a group's results must equal those of the reference alone.
fn judge(group: &str) -> Result<()> {
    let is_own = |line: &&Line| line.test.split('/').next() == Some(group);
    let lines: Vec<&Line> = LINES.as_ref()?.iter().filter(is_own).collect();
    let failure = |line: &&Line| match &line.verdict {
        Verdict::Agrees => None,
        Verdict::Differs(how) | Verdict::Skipped(how) => {
            Some(format!("{} ({}):\n{how}\n", line.test, line.combination))
        }
    };

    match lines.iter().filter_map(failure).collect::<String>() {
        _ if lines.is_empty() => Err("nothing was compared".to_owned()),
        failures if failures.is_empty() => Ok(()),
        failures => Err(failures + "the daemons' logs are in target/daemon-logs"),
    }
}

/// The programs and combinations to compare.
struct Suite {
    programs: Vec<Program>,
    combinations: Vec<Combination>,
    /// Programs that do not compile, with the compiler's errors.
    broken: Vec<String>,
}

/// Compiles all C programs, or those of the folder `only`, against the reference and against Systole. Returns them with
/// the combinations to run them in. Compiler errors go to [`Suite::broken`].
fn prepare(stage: &Stage, only: Option<&str>) -> Result<Suite> {
    let tests = layout::root().join("capi-tests");
    let folder = layout::target()?.join("capi-tests");
    let (reference_folder, systole_folder) = (folder.join("reference"), folder.join("systole"));
    let against_systole = Against::Systole { include: &stage.includedir, libdir: &stage.libdir };
    let mut programs = list_programs()?;
    programs.retain(|program| only.is_none_or(|only| only == program.group));
    // the variants of a source follow each other
    let mut sources = programs.clone();
    sources.dedup_by(|a, b| a.binary == b.binary);
    let against_systole = missing_library(stage).is_none().then_some((against_systole, systole_folder.as_path()));
    let (mut missing, mut broken) = (Vec::new(), Vec::new());
    let build =
        |program: Program| (compile_program(&program, &tests, &reference_folder, against_systole), program.binary);
    pool::run(sources, pool::processors(), build, |((runs, errors), binary)| {
        broken.extend(errors);
        missing.extend((!runs).then_some(binary));
    });
    broken.sort();
    programs.retain(|program| !missing.contains(&program.binary));
    Ok(Suite { programs, combinations: list_combinations(stage, &reference_folder, &systole_folder), broken })
}

/// Compiles a program against the reference and, if its libraries are staged, against Systole. Returns whether the first build
/// succeeded, and the errors.
fn compile_program(
    program: &Program,
    tests: &Path,
    reference_folder: &Path,
    systole_folder: Option<(Against, &Path)>,
) -> (bool, Vec<String>) {
    if let Err(output) =
        compile::compile(&program.source, tests, Against::Reference, &reference_folder.join(&program.binary))
    {
        return (false, vec![format!("{}: {}", program.binary, first_lines(&output))]);
    }
    let systole_folder = systole_folder.filter(|_| !compile::is_standalone(&program.group));
    let systole_error = systole_folder.and_then(|(against, folder)| {
        // If this fails, the program can still run as built against the reference.
        compile::compile(&program.source, tests, against, &folder.join(&program.binary)).err()
    });
    let error = |output: String| format!("{} against Systole: {}", program.binary, first_lines(&output));
    (true, systole_error.map(error).into_iter().collect())
}

/// Returns the first lines of a compiler's output, which show the cause.
fn first_lines(output: &str) -> String {
    output.lines().take(4).collect::<Vec<_>>().join("\n")
}

/// Returns the combinations of libraries and daemons to compare, the reference alone first. A combination whose files
/// are missing has the reason for skipping it. The folders contain the compiled C programs.
fn list_combinations(stage: &Stage, reference_folder: &Path, systole_folder: &Path) -> Vec<Combination> {
    let reference = Daemons {
        corosync: REFERENCE_DAEMON.into(),
        executor: EXECUTOR_PATH.into(),
        cib_manager: CIB_MANAGER_PATH.into(),
        fencer: FENCER_PATH.into(),
    };
    let libraries = Some(stage.libdir.clone());
    let no_reference =
        missing_daemon(&reference).map(|name| format!("{name} is missing: apt-get install corosync pacemaker"));
    // Without root, a user namespace may still do.
    let no_host = needs::missing_rights().filter(|_| Host::start().is_err());
    let no_reference = no_reference.or(no_host);
    let no_library = missing_library(stage);
    let daemons = staged_daemons(stage);
    let no_daemon = missing_daemon(&daemons).map(|name| format!("{name} is missing: make"));
    let combination = |name, libraries, daemons: &Daemons, programs: &Path, missing: Option<String>| Combination {
        name,
        libraries,
        daemons: daemons.clone(),
        differs_by_daemon: false,
        programs: programs.to_owned(),
        missing: missing.or_else(|| no_reference.clone()),
    };
    let by_daemon = |combination| Combination { differs_by_daemon: true, ..combination };
    let neither = no_library.clone().or_else(|| no_daemon.clone());
    vec![
        combination("reference alone", None, &reference, reference_folder, None),
        // Differences here are errors of the test: its output is not the same in any two runs.
        combination("reference again", None, &reference, reference_folder, None),
        combination("Systole libraries, reference daemon", libraries.clone(), &reference, reference_folder, no_library),
        by_daemon(combination("reference libraries, Systole daemon", None, &daemons, reference_folder, no_daemon)),
        by_daemon(combination("Systole alone", libraries.clone(), &daemons, reference_folder, neither.clone())),
        combination("Systole alone, built against Systole", libraries, &daemons, systole_folder, neither),
    ]
}

/// Returns the staged daemons, and the reference's fencer if none is staged.
fn staged_daemons(stage: &Stage) -> Daemons {
    Daemons {
        corosync: stage.program("corosync"),
        executor: stage.program("pacemaker-execd"),
        cib_manager: stage.program("pacemaker-based"),
        fencer: Some(stage.program("pacemaker-fenced")).filter(|path| path.exists()).unwrap_or(FENCER_PATH.into()),
    }
}

/// Returns the path of the first daemon that does not exist, or `None` if all exist.
fn missing_daemon(daemons: &Daemons) -> Option<String> {
    let all = [&daemons.corosync, &daemons.executor, &daemons.cib_manager, &daemons.fencer];
    Some(all.into_iter().find(|path| !path.exists())?.display().to_string())
}

/// Returns a message about the first library that is not staged, or `None` if all are staged.
fn missing_library(stage: &Stage) -> Option<String> {
    let path = |name: &str| stage.libdir.join(format!("lib{name}.so"));
    let missing = layout::libraries().map(|(name, _)| path(name)).find(|path| !path.exists())?;
    Some(format!("{} is missing: make", missing.display()))
}
