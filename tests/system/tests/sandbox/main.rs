//! Uses `systole-sandbox` as an unprivileged user: follows its guide, and runs the cases of `cases.sh`. Those of `machine.sh`
//! also start it as root.

use harness::{Completion, Test};
use playground::demo::NAMESPACE_PROBE;
use std::{fs, process::Command};
use xtask::{Result, layout, packages, run, stage::Stage};

const CASES: [&str; 7] = ["command", "orders", "corosync_only", "isolation", "kill", "mistakes", "several"];
const MACHINE_CASES: [&str; 6] = ["files", "endpoints", "kernel", "views", "mounts", "shares"];

const ROOT: u32 = 0;
const NOBODY: u32 = 65534;

fn main() -> std::process::ExitCode {
    let case =
        |name| test(name, move |stage| as_user(stage, &format!("{}\ncase_{name}", include_str!("cases.sh"))).map(drop));
    let machine_case = |(name, user): (&str, u32)| {
        let script = format!("{}{}\nuser={user}\ncase_{name}", include_str!("cases.sh"), include_str!("machine.sh"));
        test(&format!("machine-{name}-{user}"), move |stage| run_as(ROOT, stage, &script).map(drop))
    };
    let machine = MACHINE_CASES.into_iter().flat_map(|name| [(name, ROOT), (name, NOBODY)]).map(machine_case);
    let demo = test("demo", |stage| playground::demo::show(stage, true));
    let tests = CASES.into_iter().map(case).chain(machine).chain([
        test("guide", follow_guide),
        demo,
        test("monitor-on-exit", watch_service),
    ]);
    harness::Program { set_up: packages::for_check, width: 2 }.run(Ok(harness::select(tests)))
}

/// Returns a test that is skipped if this machine allows its users no namespaces.
fn test(name: &str, body: impl FnOnce(&Stage) -> Result<()> + Send + 'static) -> Test {
    Test::skippable(name, || {
        let mut probe = Command::new("setpriv");
        probe.args(["--reuid=65534", "--regid=65534", "--clear-groups", "unshare"]).args(NAMESPACE_PROBE);
        match run::output(&mut probe) {
            Ok(_) => body(harness::stage()?).map(|()| Completion::Completed),
            Err(reason) => Ok(Completion::ignored_with(reason)),
        }
    })
}

/// Runs the guide's blocks of commands. Each line of the block after one must be in its output.
fn follow_guide(stage: &Stage) -> Result<()> {
    let page = fs::read_to_string(layout::root().join("docs/guide/sandbox.md")).map_err(|error| error.to_string())?;
    let blocks: Vec<&str> = page.split("```").collect();
    let commands: Vec<&str> = blocks.iter().filter_map(|block| block.strip_prefix("sh\n")).collect();
    let expected: Vec<&str> = blocks.iter().filter_map(|block| block.strip_prefix("text\n")).collect();

    let output = as_user(stage, &commands.join("echo ---\n"))?;
    let outputs: Vec<&str> = output.split("---\n").collect();
    if commands.len() < 4 || expected.len() != outputs.len() {
        return Err(format!("{} blocks of commands have {} of output", commands.len(), expected.len()));
    }
    for (output, expected) in outputs.iter().zip(expected) {
        if let Some(missing) = expected.lines().find(|line| !output.contains(line)) {
            return Err(format!("`{missing}` is not in:\n{output}"));
        }
    }
    Ok(())
}

/// Runs `exits.sh` in a sandbox that has the agent `service`.
fn watch_service(stage: &Stage) -> Result<()> {
    let save = |name: &str, text: &str| format!("cat >{name} <<'END'\n{text}END\n");
    let script = save("service", include_str!("service"))
        + &save("exits.sh", include_str!("exits.sh"))
        + "chmod +x service; systole-sandbox --agent service -- bash -exo pipefail exits.sh";
    as_user(stage, &script).map(drop)
}

fn as_user(stage: &Stage, script: &str) -> Result<String> {
    run_as(NOBODY, stage, script)
}

/// Runs a script as a user, in a copy of the examples, with the stage as its installation. Returns its output.
fn run_as(user: u32, stage: &Stage, script: &str) -> Result<String> {
    let mut command = Command::new("unshare");
    command.args(["--mount", "sh", "-ec", include_str!("as-user.sh"), "sh"]).arg(&stage.root).arg(script);
    run::output(command.arg(user.to_string()))
}
