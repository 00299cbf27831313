//! Migrates a running cluster of three systems to Systole's packages and back, with the commands of systole-migration(7), or from
//! Debian 12 to 13. Meanwhile, another host pings an address that the cluster manages, and the other members change attributes.

use core_types::Release;
use std::{
    io::{self, Write},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    time::Instant,
};
use testkit::{
    cluster::conf::NetworkSettings,
    host::Host,
    lan::{Lan, host_name},
    machine::Machine,
    scheduler_cases::DEBIAN,
    waiting::{TIMEOUT, poll},
};
use xtask::deb::{Audience, pack, run_script};
use xtask::{
    Result, debian_13,
    layout::{self, DAEMONS, Layout},
    stage::Stage,
};

/// The cluster's members. The next host pings.
const MEMBERS: usize = 3;

/// The address that the cluster manages.
const ADDRESS: &str = "10.77.0.100";

/// More pings than with Debian's own daemons that a migration may lose: those of one second, as a busy machine moves the address
/// more slowly. Beside other tests, that time varies more, so each part with this comparison runs alone.
const TOLERANCE: u32 = 10;

/// Creates the address on a new cluster.
const CONFIGURE: &str = include_str!("scripts/migration-configure.sh");

/// Starts the cluster on a node. An error has the end of the log.
pub(super) const START: &str =
    "systemctl start corosync pacemaker || { journalctl --no-pager --lines 20 >&2; exit 1; }";

/// Moves the resources away and restarts everything, as the manual page says.
const RESTART: &str = include_str!("scripts/migration-restart.sh");

/// Fails unless all members are online. An error has the status and the end of the log.
const ARE_ONLINE: &str = "
crm_mon --one-shot | grep -F 'Online: [ n1 n2 n3 ]' || { crm_mon --one-shot || :; journalctl --no-pager --lines 40; exit 1; } >&2";

/// Fails unless these daemons run from the files that are installed now.
const ARE_CURRENT: &str = include_str!("scripts/migration-are-current.sh");

/// Changes an attribute of the node and an option of the cluster each second until standard input ends. Prints the last value. Each
/// change has the cluster plan again: with more of them, `crm_resource --wait` would never end.
const CHANGE: &str = include_str!("scripts/migration-change.sh");

/// Fails unless this node knows the last value `$1` of the attribute of node `$0`, and of the option.
const HAS_LAST: &str = "
attrd_updater --name load --query --node $0 | grep -F \"value=\\\"$1\\\"\"
crm_attribute --type crm_config --name load --query --quiet | grep -Fx $1";

/// Counts pings of the address `$0` until standard input ends.
const PING: &str = "ping -q -i 0.1 -W 1 $0 & read end || true; kill -INT $!; wait $!";

/// Installs the packages in the folder `$0`. pacemaker's libraries are left out if they do not fit the system.
const INSTALL: &str = "
dpkg-query --show libcrmcommon34 || rm -f $0/systole-pacemaker-libs_*
apt-get install -qy --no-install-recommends $0/*.deb";

/// Moves the resources away, and removes Systole's packages.
const PURGE: &str = include_str!("scripts/migration-purge.sh");

/// Stops a node before its system is upgraded.
const STOP: &str = include_str!("scripts/migration-stop.sh");

/// What the cluster's daemons have stored on a node, relative to the root.
const STORED: [&str; 2] = ["var/lib/corosync", "var/lib/pacemaker"];

/// Fails unless the CIB has the feature set `$0`, and the address has never failed.
const HAS_FEATURE_SET: &str = "
cibadmin --query | head -n 1 | grep -F \"crm_feature_set=\\\"$0\\\"\"
! crm_mon --one-shot --failcounts | grep -F fail-count";

/// Restarts a cluster node by node three times: unchanged, with Systole's packages, and after purging them. Attribute
/// changes must reach each restarted node. A migration may lose at most [`TOLERANCE`] pings more than the plain
/// restart.
pub(crate) fn migrate(stage: &Stage) -> Result<()> {
    with_cluster("migration", stage, |cluster, packages| {
        let reference = cluster.restart_each("restart with Debian's daemons", |_| Ok(()))?;
        let lost = cluster.restart_each("migration to Systole", |machine| install(machine, packages))?;
        compare_losses(lost, reference)?;
        let lost = cluster.restart_each("migration back", |machine| run_on(machine, PURGE, &[]).map(drop))?;
        compare_losses(lost, reference)
    })
}

/// Upgrades a cluster with Systole's packages from Debian 12 to 13, node by node, and then removes the packages. A node's new system
/// gets what its old one has stored. The CIB must keep the feature set of 2.1.5 until the last node of that release has left.
pub(crate) fn upgrade(stage: &Stage) -> Result<()> {
    let system = debian_13::system()?;
    let [older, newer] = DEBIAN.map(|(version, _)| version.parse::<Release>().map_err(|error| error.to_string()));
    let feature_sets = [older?, newer?].map(|release| PathBuf::from(release.feature_set().to_string()));
    with_cluster("upgrade", stage, |cluster, packages| {
        let reference = cluster.restart_each("migration to Systole", |machine| install(machine, packages))?;
        let lost = cluster.change_each("upgrade to Debian 13", |old| {
            run_on(&old, HAS_FEATURE_SET, &feature_sets[..1])?;
            run_on(&old, STOP, &[])?;
            let stored = archive(old.command("tar"), Path::new("/"), &STORED)?;
            let new = old.replace_system(&system.root).map_err(to_text)?;
            extract(&new, "/", &stored)?;
            install(&new, packages)?;
            run_on(&new, START, &[])?;
            Ok(new)
        })?;
        compare_losses(lost, reference)?;
        let lost = cluster.restart_each("migration back", |machine| run_on(machine, PURGE, &[]).map(drop))?;
        cluster
            .machines
            .iter()
            .try_for_each(|machine| run_on(machine, HAS_FEATURE_SET, &feature_sets[1..]).map(drop))?;
        compare_losses(lost, reference)
    })
}

/// Fails if more than [`TOLERANCE`] pings more were lost than in the first round.
pub(super) fn compare_losses(lost: u32, reference: u32) -> Result<()> {
    if lost > reference + TOLERANCE {
        return Err(format!("{lost} pings were lost, but {reference} in the first round"));
    }
    Ok(())
}

/// Packs the stage, and does the same as [`with_debian_cluster`]. `test` also gets the folder with the packages.
fn with_cluster(name: &str, stage: &Stage, test: impl FnOnce(&mut Machines, &Path) -> Result<()>) -> Result<()> {
    let packages = layout::target()?.join(name).join("packages");
    pack(stage, &packages, Audience::Tests)?;
    with_debian_cluster(name, |cluster| test(cluster, &packages))
}

/// Starts a cluster of Debian's daemons with the address, and passes it to `test`.
pub(super) fn with_debian_cluster(name: &str, test: impl FnOnce(&mut Machines) -> Result<()>) -> Result<()> {
    let folder = layout::target()?.join(name);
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
    test(&mut Machines { machines, client })
}

/// The members, and the host that pings.
pub(super) struct Machines<'a> {
    pub(super) machines: Vec<Machine>,
    client: &'a Host,
}

impl Machines<'_> {
    /// Prepares and restarts one node after another; see [`Machines::change_each`].
    pub(super) fn restart_each(&mut self, name: &str, prepare: impl Fn(&Machine) -> Result<()>) -> Result<u32> {
        self.change_each(name, |machine| {
            prepare(&machine)?;
            run_on(&machine, RESTART, &[])?;
            Ok(machine)
        })
    }

    /// Changes one node after another, while its neighbour changes attributes. `change` must leave the node in standby. The node must
    /// then run the installed daemons and know the last attributes. Returns the number of lost pings.
    fn change_each(&mut self, name: &str, change: impl Fn(Machine) -> Result<Machine>) -> Result<u32> {
        let daemons = DAEMONS.map(|name| Layout::default().program(name).into());
        let ping = start_ping(self.client).map_err(to_text)?;
        let begin = Instant::now();
        for number in 0..MEMBERS {
            let neighbour = (number + 1) % MEMBERS;
            let changes = spawn(self.machines[neighbour].command("sh"), &["-c", CHANGE]).map_err(to_text)?;
            let changed = change(self.machines.remove(number))?;
            self.machines.insert(number, changed);
            let machine = &self.machines[number];
            retry_until_ok(|| run_on(machine, "crm_mon --one-shot | grep -F \"Node $(hostname): standby\"", &[]))?;
            run_on(machine, "crm_standby --delete", &[])?;
            await_online(&self.machines)?;
            run_on(machine, ARE_CURRENT, &daemons)?;
            let last = close_input_and_wait(changes).map_err(to_text)?;
            retry_until_ok(|| run_on(machine, HAS_LAST, &[host_name(neighbour).into(), last.trim().into()]))?;
        }
        let seconds = begin.elapsed().as_secs();
        let (sent, lost) = end_ping(ping)?;
        println!("{name}: {seconds} s, {lost} of {sent} pings lost");
        Ok(lost)
    }
}

/// Copies the packages in this machine's folder to a system, and installs them.
pub(super) fn install(machine: &Machine, packages: &Path) -> Result<()> {
    const FOLDER: &str = "/var/cache/apt/archives";
    copy_folder(packages, machine, FOLDER)?;
    run_on(machine, INSTALL, &[FOLDER.into()]).map(drop)
}

/// Copies the content of one of this machine's folders into a system's.
pub(super) fn copy_folder(from: &Path, machine: &Machine, to: &str) -> Result<()> {
    extract(machine, to, &archive(Command::new("tar"), from, &["."])?)
}

/// Returns the archive that `tar` makes of these paths in a folder.
fn archive(mut tar: Command, folder: &Path, paths: &[&str]) -> Result<Vec<u8>> {
    let output = tar.arg("-cC").arg(folder).args(paths).output().map_err(to_text)?;
    if output.status.success() { Ok(output.stdout) } else { Err(String::from_utf8_lossy(&output.stderr).into_owned()) }
}

/// Unpacks an archive in a system's folder. Files get the owners of the same names.
fn extract(machine: &Machine, folder: &str, archive: &[u8]) -> Result<()> {
    let mut tar = spawn(machine.command("tar"), &["-xC", folder]).map_err(to_text)?;
    tar.stdin.take().map_or(Ok(()), |mut input| input.write_all(archive)).map_err(to_text)?;
    if tar.wait().map_err(to_text)?.success() { Ok(()) } else { Err(format!("tar failed in {folder}")) }
}

/// Waits until `crm_mon` on each member shows all three nodes online.
pub(super) fn await_online(machines: &[Machine]) -> Result<()> {
    retry_until_ok(|| {
        for machine in machines {
            run_on(machine, ARE_ONLINE, &[])?;
        }
        Ok(())
    })
}

/// Repeats a step until it succeeds. Returns its last error after [`TIMEOUT`].
pub(super) fn retry_until_ok<T>(step: impl Fn() -> Result<T>) -> Result<()> {
    poll(TIMEOUT, || step().ok()).map_or_else(step, Ok).map(drop)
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
