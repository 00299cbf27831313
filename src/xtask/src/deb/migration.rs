//! Migrates a running cluster of three systems to Systole's packages and back, with the commands of systole-migration(7). Meanwhile,
//! another host pings an address that the cluster manages, and the other members change attributes.

use super::{QUICK, pack, run_script};
use crate::{
    Result,
    layout::{self, DAEMONS, Layout},
    stage::Stage,
};
use std::{
    io,
    path::PathBuf,
    process::{Child, Command, Stdio},
    thread,
    time::{Duration, Instant},
};
use testkit::{
    cluster::conf::NetworkSettings,
    host::Host,
    lan::{Lan, host_name},
    machine::Machine,
};

/// The cluster's members. The next host pings.
const MEMBERS: usize = 3;

/// The address that the cluster manages.
const ADDRESS: &str = "10.77.0.100";

/// Time limit for each step.
const TIMEOUT: Duration = Duration::from_secs(120);

/// Interval between checks of a condition.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// More pings than with Debian's own daemons that a migration may lose: those of one second, as a busy machine moves the address
/// more slowly.
const TOLERANCE: u32 = 10;

/// Creates the address on a new cluster.
const CONFIGURE: &str = "
crm_attribute --name stonith-enabled --update false
crm configure primitive address ocf:heartbeat:IPaddr2 params ip=$0 cidr_netmask=24 op monitor interval=5s
crm_resource --wait";

/// Starts the cluster on a node. An error has the end of the log.
const START: &str = "systemctl start corosync pacemaker || { journalctl --no-pager --lines 20 >&2; exit 1; }";

/// Moves the resources away and restarts everything, as the manual page says.
const RESTART: &str = "
crm_standby --update on
crm_resource --wait
systemctl restart corosync";

/// Fails unless these daemons run from the files that are installed now.
const ARE_CURRENT: &str = "
for daemon in \"$0\" \"$@\"; do
  # the last one is the oldest: Debian's CIB manager has a child while it writes the CIB
  pids=$(pidof $daemon)
  cmp /proc/${pids##* }/exe $daemon
done";

/// Changes an attribute of the node and an option of the cluster each second until standard input ends. Prints the last value. Each
/// change has the cluster plan again: with more of them, `crm_resource --wait` would never end.
const CHANGE: &str = "
rm -f /run/load-end
number=0
while [ ! -e /run/load-end ]; do
  number=$((number + 1))
  until attrd_updater --name load --update $number; do sleep 0.1; done
  until crm_attribute --type crm_config --name load --update $number; do sleep 0.1; done
  echo $number > /run/load
  sleep 1
done > /dev/null 2>&1 &
read end || touch /run/load-end
wait
cat /run/load";

/// Fails unless this node knows the last value `$1` of the attribute of node `$0`, and of the option.
const HAS_LAST: &str = "
attrd_updater --name load --query --node $0 | grep -F \"value=\\\"$1\\\"\"
crm_attribute --type crm_config --name load --query --quiet | grep -Fx $1";

/// Counts pings of the address `$0` until standard input ends.
const PING: &str = "ping -q -i 0.1 -W 1 $0 & read end || true; kill -INT $!; wait $!";

/// Restarts a cluster node by node three times: unchanged, with Systole's packages, and after purging them. Attribute
/// changes must reach each restarted node. A migration may lose at most [`TOLERANCE`] pings more than the plain
/// restart.
pub(crate) fn migrate() -> Result<()> {
    let folder = layout::target()?.join("migration");
    let packages = pack(&Stage::for_release()?, &folder.join("packages"), QUICK)?;
    let lan = Lan::start(MEMBERS + 1, 1, 0, &folder.join("disks")).map_err(to_text)?;
    let hosts: Vec<&Host> = (0..=MEMBERS).map(|host| lan.host(host)).collect::<io::Result<_>>().map_err(to_text)?;
    let [members @ .., client] = hosts.as_slice() else { return Err("there are no hosts".to_owned()) };
    let configuration = NetworkSettings::KNET.configuration_with(MEMBERS, "");
    members.iter().try_for_each(|host| NetworkSettings::KNET.install(host, &configuration)).map_err(to_text)?;
    let machines: Vec<Machine> =
        members.iter().copied().map(Machine::boot).collect::<io::Result<_>>().map_err(to_text)?;
    for machine in &machines {
        run_on(machine, START, &[])?;
    }
    await_online(&machines)?;
    run_on(&machines[0], CONFIGURE, &[ADDRESS.into()])?;

    let daemons = DAEMONS.map(|name| Layout::default().program(name).into());
    let round = |name: &str, script: &str, arguments: &[PathBuf]| -> Result<u32> {
        let ping = start_ping(client).map_err(to_text)?;
        let begin = Instant::now();
        for (number, machine) in machines.iter().enumerate() {
            let neighbour = (number + 1) % MEMBERS;
            let changes = spawn(machines[neighbour].command("sh"), &["-c", CHANGE]).map_err(to_text)?;
            run_on(machine, script, arguments)?;
            run_on(machine, RESTART, &[])?;
            retry_until_ok(|| run_on(machine, "crm_mon --one-shot | grep -F \"Node $(hostname): standby\"", &[]))?;
            run_on(machine, "crm_standby --delete", &[])?;
            await_online(&machines)?;
            run_on(machine, ARE_CURRENT, &daemons)?;
            let last = close_input_and_wait(changes).map_err(to_text)?;
            retry_until_ok(|| run_on(machine, HAS_LAST, &[host_name(neighbour).into(), last.trim().into()]))?;
        }
        let seconds = begin.elapsed().as_secs();
        let (sent, lost) = end_ping(ping)?;
        println!("{name}: {seconds} s, {lost} of {sent} pings lost");
        Ok(lost)
    };
    let reference = round("restart with Debian's daemons", "true", &[])?;
    let install = "apt-get install -qy \"$0\" \"$@\"";
    for (name, script, arguments) in [
        ("migration to Systole", install, packages.as_slice()),
        ("migration back", "apt-get purge -qy 'systole-*'", &[]),
    ] {
        let lost = round(name, script, arguments)?;
        if lost > reference + TOLERANCE {
            return Err(format!("{name}: {lost} pings were lost, but {reference} with Debian's daemons"));
        }
    }
    Ok(())
}

/// Waits until `crm_mon` on each member shows all three nodes online.
fn await_online(machines: &[Machine]) -> Result<()> {
    retry_until_ok(|| {
        for machine in machines {
            run_on(machine, "crm_mon --one-shot | grep -F 'Online: [ n1 n2 n3 ]'", &[])?;
        }
        Ok(())
    })
}

/// Repeats a step until it succeeds. Returns its last error after [`TIMEOUT`].
pub(super) fn retry_until_ok<T>(step: impl Fn() -> Result<T>) -> Result<()> {
    let end = Instant::now() + TIMEOUT;
    loop {
        match step() {
            Ok(_) => return Ok(()),
            Err(reason) if Instant::now() > end => return Err(reason),
            Err(_) => thread::sleep(POLL_INTERVAL),
        }
    }
}

/// Runs a shell script on a machine and returns its output. The first argument is `$0`.
pub(super) fn run_on(machine: &Machine, script: &str, arguments: &[PathBuf]) -> Result<String> {
    run_script(machine.command("sh"), script, arguments)
}

/// Starts pinging the cluster's address ten times a second, until [`end_ping`] is called.
fn start_ping(client: &Host) -> io::Result<Child> {
    spawn(client.command("sh"), &["-c", PING, ADDRESS])
}

/// Starts a program that runs until its standard input ends.
fn spawn(mut command: Command, arguments: &[&str]) -> io::Result<Child> {
    command.args(arguments).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()
}

/// Closes the standard input of a program from [`spawn`], waits for its end and returns its output.
fn close_input_and_wait(mut program: Child) -> io::Result<String> {
    drop(program.stdin.take());
    Ok(String::from_utf8_lossy(&program.wait_with_output()?.stdout).into_owned())
}

/// Stops the ping and returns how many pings were sent and lost.
fn end_ping(ping: Child) -> Result<(u32, u32)> {
    let output = close_input_and_wait(ping).map_err(to_text)?;
    let number = |word: &str| {
        let before = output.split(word).next()?;
        before.rsplit([' ', '\n']).find(|part| !part.is_empty())?.parse::<u32>().ok()
    };
    match (number(" packets transmitted"), number(" received")) {
        (Some(sent), Some(received)) => Ok((sent, sent - received)),
        _ => Err(format!("ping: {output}")),
    }
}

pub(super) fn to_text(error: io::Error) -> String {
    error.to_string()
}
