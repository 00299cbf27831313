//! Runs pacemaker's own tests of its command-line tools (`cts/cts-cli`) with all of Systole's libraries and programs. Each
//! test must pass, and print what pacemaker's sources expect.

use crate::{Result, builds::DAEMONS, layout, packages, stage::Stage};
use std::{fs, io, path::Path};
use testkit::{host::Host, pacemaker};

/// Prepares the script of the sources in `$2` as pacemaker's build does, runs it in the folder `$1`, and prints the differences.
/// The lowest priority leaves the processors to other tests. Two things are in Systole's own words and are not compared: the
/// daemons' descriptions of their options, and what `crm_simulate` logs about the schemas that it tries. `crm_attribute` has no
/// trace lines.
const SESSION: &str = r#"
cp -r "$2/cts/cli" "$1" && cd "$1" || exit
sed -e 's|@BASH_PATH@|/bin/bash|' -e 's|@CRM_DAEMON_DIR@|/usr/lib/pacemaker|g' -e 's|@CRM_SCHEMA_DIRECTORY@|/usr/share/pacemaker|' \
  "$2/cts/cts-cli.in" > cts-cli
nice -n 19 timeout 1200 bash ./cts-cli -s > summary 2>&1 || { grep -v '^\* \(Passed\|Running\)' summary; exit 1; }
comparable() {
  sed -E -e '/Begin test: Get .* metadata/,/End test/{/<(long|short)desc/d}' \
    -e '/Begin test: niceguy: Set (enable-acl|stonith-enabled)/,/End test/{/\ttrace: /d}' \
    -e '/Begin test: Run crm_simulate with .* CIB/,/End test/{/\t(trace|debug|info): |validity error|^Schema validation/d;s/^crm_simulate: //}' "$1"
}
for output in cli/regression.*.exp; do
  diff -wu --label "$output" --label Systole <(comparable "$2/cts/$output") <(comparable "$output") | head -n 60
done | grep . && exit 1
tail -n 1 summary"#;

/// Runs the tests on a virtual host. `source` is the folder with pacemaker's sources. Returns the script's last line.
fn run_with(source: &Path, stage: &Stage) -> Result<String> {
    let folder = layout::target()?.join("cts-cli");
    let _ignored = fs::remove_dir_all(&folder); // it only exists after an earlier run
    fs::create_dir_all(&folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    let host = start_host(stage).map_err(|error| format!("no virtual host: {error}"))?;
    let mut command = host.command("bash");
    command.args(["-c", SESSION, "bash"]).arg(&folder).arg(source);
    command.env("LD_LIBRARY_PATH", &stage.libdir).env("LC_ALL", "C").env_remove("TMPDIR");
    let output = command.output().map_err(|error| error.to_string())?;
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).trim_end().to_owned();
    if output.status.success() { Ok(printed) } else { Err(printed) }
}

/// Downloads pacemaker's sources if necessary, runs the tests and prints their number.
pub(crate) fn run(stage: &Stage) -> Result<()> {
    println!("cts-cli: {}", run_with(&packages::pacemaker_source()?, stage)?);
    Ok(())
}

/// Starts a host on which the staged programs replace Debian's.
fn start_host(stage: &Stage) -> io::Result<Host> {
    let host = pacemaker::boot(&[])?;
    let tools = layout::links("pacemaker-tools").iter().copied().chain(["crm_simulate"]);
    for name in DAEMONS.into_iter().map(|(_, name, _)| name).chain(tools) {
        pacemaker::replace(&host, &layout::Layout::default().program(name), &stage.program(name))?;
    }
    Ok(host)
}
