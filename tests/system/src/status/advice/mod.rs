//! Causes problems, runs the advised commands as they are printed, and sees each problem gone.
//!
//! Each script in `trials` gets a cluster with Debian's daemons and tools, and one with Systole's. Its functions `on_NODE_...` run
//! in turn. `tests/advice.rs` fails if a message has a command that no script follows.

use super::Lab;
use harness::Test;
use std::fs;
use testkit::{
    cluster::{DEBIAN, Member, SYSTOLE, power::AGENT},
    lan::host_name,
};
use xtask::{Result, layout, stage::Stage};

const SCRIPTS: [&str; 3] = ["fencing", "resources", "hosts"];
/// Seconds for one function.
const STEP_TIMEOUT: u32 = 240;

fn play(name: &str, member: Member, stage: &Stage) -> Result<()> {
    let sources = layout::root().join("tests/system/src/status/advice");
    let path = sources.join(format!("trials/{name}.sh"));
    let script = fs::read_to_string(&path).map_err(|error| format!("{}: {error}", path.display()))?;

    let mut lab =
        Lab::start(&format!("advice-{name}-{member}"), (&[member; 3], ""), "property stonith-max-attempts=1", stage)?;
    let shared = lab.calls.with_file_name("").display().to_string();
    lab.cluster
        .add_script("fence_flaky", &include_str!("fence_flaky").replace("@SHARED@", &shared))
        .map_err(|error| error.to_string())?;
    let agent = lab.calls.with_file_name("agents/fence_flaky");
    (0..3).try_for_each(|host| lab.cluster.replace(host, &agent, &format!("/usr/sbin/{AGENT}")))?;
    lab.configure(
        "primitive power POWER pcmk_host_list='n1 n2 n3' pcmk_reboot_retries=1 pcmk_off_retries=1 pcmk_on_retries=1",
    )?;

    let settings =
        [format!("shared={shared}"), format!("viewer={}", lab.viewer), format!("is_systole={}", member.is_systole())];
    for step in script.lines().filter_map(|line| line.strip_suffix("() {")).filter(|name| name.starts_with("on_")) {
        if !lab.cluster.has_power(0) {
            lab.cluster.power_on(0)?;
            lab.cluster.await_online(&[0, 1, 2])?;
        }

        let host = (0..3).find(|host| step.starts_with(&format!("on_{}_", host_name(*host))));
        let text = format!(". \"$0/follow.sh\"; . \"$0/prelude.sh\"; . \"$0/trials/{name}.sh\"; set -x; {step}");
        let command = ["env", &settings[0], &settings[1], &settings[2], "sh", "-ec", &text, &sources.to_string_lossy()];
        lab.cluster.run_checked(host.ok_or(format!("{step} names no node"))?, STEP_TIMEOUT, &command)?;
    }
    Ok(())
}

pub(crate) fn tests() -> Vec<Test> {
    let test = |name, member| Test::new(format!("advice/{name}-{member}"), move |stage| play(name, member, stage));
    SCRIPTS.into_iter().flat_map(|name| [test(name, SYSTOLE), test(name, DEBIAN)]).collect()
}
