//! `make demo`: runs a cluster of two virtual hosts on this machine with Systole's daemons. A C program built with pkg-config
//! communicates across it, Debian's `crm` configures it, our tools show its state, and an address moves when a host loses its power.

pub mod failover;
pub mod simulated;

use std::{path::PathBuf, process::Command};
use virtual_hosts::{
    cluster::{
        Cluster, SYSTOLE,
        conf::{NetworkSettings, TWO_NODES},
    },
    lan,
    waiting::tail,
};
use xtask::{
    Result,
    layout::{self, Layout},
    members, packages, run,
    stage::{self, Stage},
};

/// Time limit of a program in the demo, in seconds.
const SECONDS: u32 = 30;

/// The cluster's nodes, counted from 0.
const MEMBERS: [usize; 2] = [0, 1];

/// The cluster's network: kronosnet, encrypted and signed.
const WIRE: NetworkSettings = NetworkSettings { crypto: true, ..NetworkSettings::KNET };

/// corosync's tools, with an explanation of their output.
const TOOLS: [(&[&str], &str); 3] = [
    (&["corosync-quorumtool", "-s"], "The votes and the quorum. `two_node` allows one of two hosts to continue alone."),
    (&["corosync-cfgtool", "-n"], "The other host, and the link to it."),
    (&["corosync-cmapctl", "-g", "totem.crypto_cipher"], "A key of the daemon's map, read from corosync.conf."),
];

/// Shown while the two programs run.
const GROUPS: (&[&str], &str) = (&["corosync-cpgtool"], "The process groups: alice on node 1 and bob on node 2.");

/// Runs the demo.
pub fn demo() -> Result<()> {
    println!("1. Checking the packages that the demo needs");
    if let Some(reason) = lan::missing_rights() {
        println!("{}\nThe failover will be SIMULATED.", simulated::describe_lack(&reason));
        // The simulator links no C library, so a user who can't install them still sees it.
        if let Err(reason) = packages::for_build() {
            println!("note: {reason}");
        }
        return simulated::show(&reason);
    }

    packages::for_demo()?;
    if let Some(reason) = lan::skip_reason() {
        return Err(format!("can't start virtual hosts: {reason}"));
    }
    println!(
        "all packages are installed\n\n2. Building Systole's daemons, its tools and corosync's libraries, without optimisation"
    );
    let stage = stage::build_and_stage_for_demo()?;
    println!("\n3. Building a C program as its author would, with Systole's headers and pkg-config");
    let chat = build_chat(&stage)?;
    println!(
        "\n4. Starting two virtual hosts, n1 and n2, each with its own network, processes and disk. Both run Systole's"
    );
    println!(
        "   corosync, encrypted with aes256 and sha256. This machine's own network, services and files do not change."
    );
    let mut cluster = start_cluster(&stage)?;
    println!("\n5. Running the program on both hosts. Both copies receive all lines in the same order");
    run_chat(&cluster, &chat)?;
    println!("\n6. More tools, with the options and the output of Debian's");
    TOOLS.iter().try_for_each(|(command, explanation)| show_command(&cluster, 0, command, explanation))?;
    failover::show(&mut cluster)?;
    println!(
        "\nThe daemons, the tools and corosync's libraries were Systole's. crm and the agents were Debian's. The virtual hosts end now and \
         leave nothing behind."
    );
    Ok(())
}

/// Starts two hosts with Systole's corosync, waits for their ring and prints the end of a log. Pacemaker does not run
/// yet.
fn start_cluster(stage: &Stage) -> Result<Cluster> {
    let folder = layout::target()?.join("demo-hosts");
    let mut cluster = Cluster::start(&members::builds(&[SYSTOLE; 2], stage)?, WIRE, TWO_NODES, &folder)?;
    MEMBERS.into_iter().try_for_each(|host| cluster.start_corosync(host))?;
    cluster.await_ring(&MEMBERS)?;
    println!("both hosts are in one ring; the last lines of n1's log:\n");
    println!("{}", tail(&cluster.output(0, "corosync"), 4).trim_end());
    Ok(cluster)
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

/// Runs the program as Alice and Bob at the same time, and cpgtool meanwhile, which shows both.
fn run_chat(cluster: &Cluster, chat: &std::path::Path) -> Result<()> {
    let start = |(host, name): (usize, &'static str)| {
        let mut command = cluster.command(host, "timeout").map_err(|error| error.to_string())?;
        command.arg(SECONDS.to_string()).arg(chat).arg(name).stdout(std::process::Stdio::piped());
        command.spawn().map(|child| (name, child)).map_err(|error| format!("chat: {error}"))
    };
    let children = [(0, "alice"), (1, "bob")].map(start);
    std::thread::sleep(std::time::Duration::from_secs(1));
    show_command(cluster, 0, GROUPS.0, GROUPS.1)?;
    for child in children {
        let (name, child) = child?;
        let output = child.wait_with_output().map_err(|error| format!("{name}: {error}"))?;
        println!("\n{name} printed:");
        String::from_utf8_lossy(&output.stdout).lines().for_each(|line| println!("    {line}"));
        if !output.status.success() {
            return Err(format!("{name} ended with {}", output.status));
        }
    }
    Ok(())
}

/// Runs a command on a host, and prints it with an explanation and its output.
fn show_command(cluster: &Cluster, host: usize, command: &[&str], explanation: &str) -> Result<()> {
    println!("\n{}$ {}\n  ({explanation})", lan::host_name(host), command.join(" "));
    let output = cluster.run_checked(host, SECONDS, command)?;
    output.lines().filter(|line| !line.trim().is_empty()).for_each(|line| println!("    {line}"));
    Ok(())
}
