//! Uses the libraries as `make install-libs` leaves them below a private prefix.

use std::{path::Path, process::Command};
use tempfile::TempDir;
use testkit::pacemaker;
use xtask::{
    Result,
    generation::{Generation, OLDER},
    install,
    layout::{self, Layout},
    libraries::{self, Request, Selection},
    run,
    stage::Stage,
};

/// Installs some of the stage's libraries below a temporary prefix.
fn install(stage: &Stage, libs: &str, generation: &'static Generation) -> Result<(TempDir, Layout)> {
    let prefix = tempfile::tempdir_in(layout::target()?).map_err(|error| format!("no temporary directory: {error}"))?;
    let layout = Layout::default().with_prefix(&prefix.path().to_string_lossy());
    let selection = Selection::of(&Request { libs: libs.to_owned(), ..Request::default() }, generation)?;
    install::libraries::install_from(&layout, &selection, &stage.built)?;
    Ok((prefix, layout))
}

/// Checks that each library, if it is installed alone, finds all that it loads of Systole's beside itself.
pub(crate) fn check_each_alone(stage: &Stage) -> Result<()> {
    for generation in Generation::built() {
        let all = libraries::all(generation);
        let is_own =
            |line: &&str| all.iter().any(|library| line.trim().starts_with(&format!("lib{}.so", library.name)));

        for library in &all {
            let name = format!("lib{}", library.name);
            let (_prefix, layout) = install(stage, &name, generation)?;
            let file = Path::new(&layout.libdir()).join(format!("{name}.so"));
            let loaded = run::output(Command::new("ldd").arg(file).env_remove("LD_LIBRARY_PATH"))?;
            if let Some(line) = loaded.lines().filter(is_own).find(|line| !line.contains(&layout.libdir())) {
                return Err(format!("LIBS={name} for Pacemaker {} lacks {}", generation.pacemaker, line.trim()));
            }
        }
    }
    Ok(())
}

/// Checks that the examples which reconnect outlive their daemons, with Systole's libraries and daemons.
pub(crate) fn check_examples(stage: &Stage) -> Result<()> {
    let (prefix, layout) = install(stage, "cib lrmd", &OLDER)?;
    let sources = layout::root().join("docs/examples");
    let mut make = Command::new("make");
    make.arg("-C").arg(prefix.path()).arg("-f").arg(sources.join("Makefile")).env("VPATH", &sources);
    make.args(["CFLAGS=-Wall -Werror", "cib-change", "cib-mirror", "supervise"]);
    run::output(make.env("PKG_CONFIG_PATH", layout.pkgconfigdir()))?;

    let host = pacemaker::boot(&[]).map_err(|error| format!("the virtual host: {error}"))?;
    let _corosync = pacemaker::corosync(&host, &stage.program("corosync").to_string_lossy())
        .map_err(|error| format!("corosync: {error}"))?;

    // The daemons outlive the script, so they must not inherit a pipe whose end this process awaits.
    let mut script = host.command("bash");
    script.arg("-e").arg(layout::root().join("tests/abi/tests/installed/reconnect.sh")).arg(prefix.path());
    script.args(["pacemaker-based", "pacemaker-execd"].map(|name| stage.program(name)));
    run::logged("reconnecting", script.env_remove("LD_LIBRARY_PATH"))
}
