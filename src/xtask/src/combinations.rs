//! The compiled C programs, and the combinations of libraries and daemons that they run with.

use crate::{Result, layout, pool, stage::Stage};
use std::path::Path;
use testkit::{
    cluster::trials::{CIB_MANAGER_PATH, EXECUTOR_PATH, FENCER_PATH},
    compile::{self, Against, Program},
    differential::Combination,
    host::Host,
    needs,
    service::Daemons,
};

/// The reference's daemon.
pub(crate) const REFERENCE_DAEMON: &str = "/usr/sbin/corosync";

/// The programs and combinations to compare.
pub(crate) struct Suite {
    pub(crate) programs: Vec<Program>,
    pub(crate) combinations: Vec<Combination>,
    /// Programs that do not compile, with the compiler's errors.
    pub(crate) broken: Vec<String>,
}

/// Compiles all C programs, or those of the folder `only`, against the reference and against Systole. Returns them with
/// the combinations to run them in. Compiler errors go to [`Suite::broken`].
pub(crate) fn prepare(stage: &Stage, only: Option<&str>) -> Result<Suite> {
    let tests = layout::root().join("capi-tests");
    let folder = layout::target()?.join("capi-tests");
    let (reference_folder, systole_folder) = (folder.join("reference"), folder.join("systole"));
    let against_systole = Against::Systole { include: &stage.includedir, libdir: &stage.libdir };
    let mut programs = compile::programs(&tests).map_err(|error| format!("capi-tests: {error}"))?;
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
