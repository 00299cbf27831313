//! `make demo`: runs Systole's daemons on two nodes of a sandbox. A C program built with pkg-config communicates across them,
//! Debian's `crm` configures them, and a virtual IP moves when a node loses its power. `files/demo.sh` is what runs inside.

pub mod simulated;

use std::{path::PathBuf, process::Command};
use xtask::{
    Result,
    layout::{self, Layout, SANDBOX},
    packages, run,
    stage::{self, Stage},
};

/// The arguments with which `unshare` tries what a sandbox needs.
pub const NAMESPACE_PROBE: [&str; 6] = ["--map-root-user", "--net", "--pid", "--fork", "--mount-proc", "true"];

/// Runs the demo. What this machine cannot run is simulated.
pub fn demo() -> Result<()> {
    println!("1. Checking the packages that the demo needs");
    // The simulator links no C library, so a user who can't install any still sees it.
    if let Err(reason) = probe_namespaces().and_then(|()| packages::for_sandbox()) {
        println!("{}\nThe failover will be SIMULATED.", simulated::describe_lack(&reason));
        return simulated::show(&reason);
    }
    let lack = packages::for_demo().err();

    println!("\n2. Building Systole's daemons, its tools and Corosync's libraries, without optimisation");
    let stage = stage::build_and_stage_for_demo()?;
    show(&stage, lack.is_none())?;

    let Some(reason) = lack else { return Ok(()) };
    println!("\nPacemaker needs its schemas and agents from Debian, so its failover will be SIMULATED.");
    simulated::show(&reason)
}

/// Fails if the kernel refuses what a sandbox needs.
fn probe_namespaces() -> Result<()> {
    let outcome = run::output(Command::new("unshare").args(NAMESPACE_PROBE));
    outcome.map(drop).map_err(|reason| format!("user namespaces are not allowed ({reason})"))
}

/// Runs the demo on what is staged.
pub fn show(stage: &Stage, has_pacemaker: bool) -> Result<()> {
    println!("\n3. Building a C program as its author would, with Systole's headers and pkg-config");
    let chat = build_chat(stage)?;

    println!("\n4. Starting two virtual nodes, n1 and n2, each with its own network, processes and disk");
    println!("$ {SANDBOX} --nodes 2 --on client -- ...");
    let mut sandbox = Command::new(stage.program(SANDBOX));
    sandbox.args(["--nodes", "2", "--on", "client"]).args((!has_pacemaker).then_some("--corosync-only"));
    sandbox.args(["--", "bash", "-c", include_str!("../files/demo.sh"), "demo"]).arg(chat);
    sandbox.arg(stage.corosync_libraries()?).arg(has_pacemaker.to_string());

    let status = sandbox.current_dir("/tmp").status().map_err(|error| format!("{SANDBOX}: {error}"))?;
    if status.success() { Ok(()) } else { Err(format!("the demo has failed: {status}")) }
}

/// Runs `cc chat.c $(pkg-config --cflags --libs libcpg libquorum)` with the staged files.
fn build_chat(stage: &Stage) -> Result<PathBuf> {
    let source = layout::root().join("capi-tests/demo/chat.c");
    let program = stage.root.with_file_name("chat");
    let mut pkg_config = Command::new("pkg-config");
    pkg_config.env("PKG_CONFIG_PATH", stage.libdir.join("pkgconfig")).env("PKG_CONFIG_SYSROOT_DIR", &stage.root);
    // The stage's /usr is not a system folder, so the compiler needs its -I and -L.
    pkg_config.env("PKG_CONFIG_ALLOW_SYSTEM_CFLAGS", "1").env("PKG_CONFIG_ALLOW_SYSTEM_LIBS", "1");
    let flags = run::output(pkg_config.args(["--cflags", "--libs", "libcpg", "libquorum"]))?;
    let layout = Layout::default();
    println!("$ cc -o chat chat.c $(pkg-config --cflags --libs libcpg libquorum)   [{} of the stage]", layout.prefix());
    let mut compiler = Command::new("cc");
    compiler.args(["-std=gnu11", "-Wall", "-O1"]).arg(source).arg("-o").arg(&program);
    run::run(compiler.args(flags.split_whitespace()))?;
    println!("  -> {}", program.display());
    Ok(program)
}
