//! Runs pacemaker's own tests of its command-line tools (`cts/cts-cli`): with Debian's tools on Systole's libraries, and with
//! Systole's tools on Debian 12 and 13. Each test must pass, and print what pacemaker's sources expect.

use std::{fs, io, path::Path};
use testkit::{
    cluster,
    host::{Host, System},
    pacemaker,
    scheduler_cases::DEBIAN,
};
use xtask::{Result, debian_13, layout, packages, stage::Stage};

/// The part of Systole that is tested.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Part {
    /// The libraries, and the daemons' metadata.
    Libraries,
    Tools,
}

/// Runs the tests on a virtual host. `source` is the folder with pacemaker's sources. Returns the script's last line.
fn run_with(source: &Path, part: Part, system: Option<&System>, stage: &Stage) -> Result<String> {
    let folder = layout::target()?.join("cts-cli");
    let _ignored = fs::remove_dir_all(&folder); // it only exists after an earlier run
    fs::create_dir_all(&folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    let host = start_host(part, system, stage).map_err(|error| format!("no virtual host: {error}"))?;
    let mut command = host.command("bash");
    command.args(["-c", include_str!("cts_cli.sh"), "bash"]).arg(&folder).arg(source);
    command.env("LC_ALL", "C").env_remove("TMPDIR").env_remove("LD_LIBRARY_PATH");
    command.envs((part == Part::Libraries).then_some(("LD_LIBRARY_PATH", &stage.libdir)));
    let output = command.output().map_err(|error| error.to_string())?;
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).trim_end().to_owned();
    if output.status.success() { Ok(printed) } else { Err(printed) }
}

/// Downloads pacemaker's sources if necessary, runs the tests and prints their number.
pub(crate) fn run(stage: &Stage) -> Result<()> {
    let ([older, newer], system) = (DEBIAN, debian_13::system()?);
    for (release, part, system) in
        [(older, Part::Tools, None), (newer, Part::Tools, Some(&system)), (older, Part::Libraries, None)]
    {
        println!(
            "cts-cli of {}, {part:?}: {}",
            release.0,
            run_with(&packages::pacemaker_source_of(release)?, part, system, stage)?
        );
    }
    Ok(())
}

/// Starts a host on which the staged programs replace Debian's.
fn start_host(part: Part, system: Option<&System>, stage: &Stage) -> io::Result<Host> {
    let host = pacemaker::boot_system(system, &[])?;
    let programs = match part {
        Part::Libraries => cluster::Part::OF_PACEMAKER.map(cluster::Part::program).to_vec(),
        Part::Tools => [layout::links("pacemaker-tools"), &["crm_simulate"]].concat(),
    };
    for name in programs {
        pacemaker::replace(&host, &layout::Layout::default().program(name), &stage.program(name))?;
    }
    Ok(host)
}
