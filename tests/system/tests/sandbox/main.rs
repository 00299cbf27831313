//! Uses `systole-sandbox` as an unprivileged user: follows its guide, and runs the cases of `cases.sh`. Those of `machine.sh`
//! also start it as root. The tests below `long/` have the cases of `long.sh`, and those of `machine.sh` with all options.

use harness::{Completion, Test};
use playground::demo::NAMESPACE_PROBE;
use std::{fs, process::Command};
use xtask::{Result, layout, packages, run, stage::Stage};

const CASES: [&str; 10] = [
    "command",
    "orders",
    "corosync_only",
    "isolation",
    "kill",
    "mistakes",
    "several",
    "signals",
    "life_cycle",
    "faults",
];
const MACHINE_CASES: [&str; 7] = ["files", "endpoints", "kernel", "views", "mounts", "shares", "named"];
const LONG_CASES: [&str; 6] = ["broken_agents", "fixtures", "two_hundred", "remote_nodes", "broken_cluster", "chaos"];
const CASES_FOR_BOTH_STACKS: [&str; 7] =
    ["postgresql", "redis", "mariadb", "nginx", "stack", "quorum_device", "own_cluster"];

/// Between them, these have the options that could change what a sandbox does to its machine.
const OPTION_SETS: [(&str, &str); 2] = [
    ("upstream", "--upstream --corosync-only --links 2 --qdevice --corosync-set totem.token=4000"),
    ("remote", "--remotes 1 --setup /tmp/home/sandbox/nginx.sh --fence-agent /usr/sbin/fence_legacy"),
];

const ROOT: u32 = 0;
const NOBODY: u32 = 65534;

/// Who runs a script, and for how long.
#[derive(Clone, Copy)]
struct Caller {
    user: u32,
    seconds: u32,
    /// The subordinate ids of `nobody`, if any.
    range: &'static str,
}

const USER: Caller = Caller { user: NOBODY, seconds: 300, range: "" };
const USER_WITH_IDS: Caller = Caller { range: "nobody:1500000000:65536", ..USER };
const PATIENT_USER: Caller = Caller { seconds: 1500, ..USER_WITH_IDS };

fn main() -> std::process::ExitCode {
    let case = |name, caller| {
        test(name, move |stage| run_as(caller, stage, &format!("{}\ncase_{name}", include_str!("cases.sh"))).map(drop))
    };
    let mut tests = Vec::from(CASES.map(|name| case(name, USER)));
    tests.push(case("users", USER_WITH_IDS));
    tests.push(test("guide", |stage| follow_guide(stage, false)));
    tests.push(test("demo", |stage| playground::demo::show(stage, true)));
    tests.push(test("monitor-on-exit", watch_service));

    for (name, user) in MACHINE_CASES.into_iter().flat_map(|name| [(name, ROOT), (name, NOBODY)]) {
        let script = machine_script(name, user, "--corosync-only");
        let caller = Caller { user: ROOT, ..USER };
        tests.push(test(&format!("machine-{name}-{user}"), move |stage| run_as(caller, stage, &script).map(drop)));

        for (set, options) in OPTION_SETS {
            let caller = Caller { user: ROOT, ..USER_WITH_IDS };
            tests.push(long_test(&format!("machine-{name}-{user}-{set}"), caller, machine_script(name, user, options)));
        }
    }

    tests.extend(LONG_CASES.map(|name| long_test(name, PATIENT_USER, long_script(name, ""))));
    for name in CASES_FOR_BOTH_STACKS {
        tests.push(long_test(name, PATIENT_USER, long_script(name, "")));
        tests.push(long_test(&format!("{name}-upstream"), PATIENT_USER, long_script(name, "--upstream")));
    }
    tests.push(test("long/guide", |stage| packages::for_sandbox_services().and_then(|()| follow_guide(stage, true))));
    tests.push(test("long/rust-example", run_rust_example));

    harness::Program { set_up: packages::for_sandbox_tests, width: 2 }.run(Ok(harness::select(tests)))
}

fn machine_script(case: &str, user: u32, options: &str) -> String {
    let functions = [include_str!("cases.sh"), include_str!("machine.sh")].concat();
    format!("{functions}\nuser={user} options=({options})\ncase_{case}")
}

fn long_script(case: &str, options: &str) -> String {
    let functions =
        [include_str!("cases.sh"), include_str!("long.sh"), &save("daemon", include_str!("daemon"))].concat();
    format!("{functions}\nchmod +x daemon; options=({options})\ncase_{case}")
}

fn long_test(name: &str, caller: Caller, script: String) -> Test {
    test(&format!("long/{name}"), move |stage| {
        packages::for_sandbox_services()?;
        run_as(caller, stage, &script).map(drop)
    })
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

/// Runs the guide's blocks of commands. Each line of the block after one must be in its output. The sections from real services on
/// take minutes, so they run apart from the others.
fn follow_guide(stage: &Stage, is_second_part: bool) -> Result<()> {
    let page = fs::read_to_string(layout::root().join("docs/guide/sandbox.md")).map_err(|error| error.to_string())?;
    let (first, second) = page.split_once("## Try a real service").ok_or("the guide lacks its section on services")?;
    let (part, caller, count) = if is_second_part { (second, PATIENT_USER, 3) } else { (first, USER, 4) };
    let blocks: Vec<&str> = part.split("```").collect();
    let commands: Vec<&str> = blocks.iter().filter_map(|block| block.strip_prefix("sh\n")).collect();
    let expected: Vec<&str> = blocks.iter().filter_map(|block| block.strip_prefix("text\n")).collect();

    let output = run_as(caller, stage, &commands.join("echo ---\n"))?;
    let outputs: Vec<&str> = output.split("---\n").collect();
    if commands.len() < count || expected.len() != outputs.len() {
        return Err(format!("{} blocks of commands have {} of output", commands.len(), expected.len()));
    }
    for (output, expected) in outputs.iter().zip(expected) {
        if let Some(missing) = expected.lines().find(|line| !output.contains(line)) {
            return Err(format!("`{missing}` is not in:\n{output}"));
        }
    }
    Ok(())
}

/// Returns the command that writes a file.
fn save(name: &str, text: &str) -> String {
    format!("cat >{name} <<'END'\n{text}END\n")
}

/// Runs `exits.sh` in a sandbox that has the agent `service`.
fn watch_service(stage: &Stage) -> Result<()> {
    let script = save("service", include_str!("service"))
        + &save("exits.sh", include_str!("exits.sh"))
        + "chmod +x service; systole-sandbox --agent service -- bash -exo pipefail exits.sh";
    run_as(USER, stage, &script).map(drop)
}

/// Compiles the example's test, and runs it as root, who has the compiler.
fn run_rust_example(stage: &Stage) -> Result<()> {
    let examples = layout::root().join("docs/examples/sandbox");
    let program = layout::target()?.join("sandbox-example");
    run::output(
        Command::new("rustc")
            .args(["--edition=2024", "--test"])
            .arg(examples.join("failover.rs"))
            .arg("-o")
            .arg(&program),
    )?;

    let path = format!("{}/usr/bin:/usr/bin:/bin", stage.root.display());
    run::output(Command::new(program).env("PATH", path).current_dir(examples)).map(drop)
}

/// Runs a script in a copy of the examples, with the stage as its installation. Returns its output.
fn run_as(Caller { user, seconds, range }: Caller, stage: &Stage, script: &str) -> Result<String> {
    let mut command = Command::new("unshare");
    command.args(["--mount", "sh", "-ec", include_str!("as-user.sh"), "sh"]).arg(&stage.root).arg(script);
    run::output(command.args([&user.to_string(), &seconds.to_string(), range]))
}
