//! `make upstream ONLY=cts-lab`: runs pacemaker's own CTS lab (`cts/lab` in Debian's sources) on virtual hosts, each test on a new cluster.
//!
//! This module starts the hosts and boots those that were fenced. `driver.py` runs and judges one test. The lab reaches the hosts
//! through `enter`, and starts their daemons with `service`.
//!
//! Unlike on real machines:
//! - Dummy fence devices sleep for up to 5 s instead of 30, and the lab waits 120 s instead of 300 for a line.
//! - A fence device may be stopped after its fencer has died, as with upstream.
//! - Resources may be stopped while no partition has quorum.
//! - Any node may be the DC, since `crm_node -e` no longer exists. CIBs may differ in the time and origin of their last change.
//! - A typo in the XML of `MaintenanceMode` is fixed, because Systole's `cibadmin` refuses it.
//! - `RemoteStonithd` waits for a stable cluster before it freezes the remote node.
//! - There is no systemd, and so no resource of that class.

use harness::{Completion, Test, hosts};
use std::{
    fmt::Write,
    fs::{self, File},
    io,
    path::{Path, PathBuf},
    process::{Child, Command, ExitStatus, Stdio},
    sync::LazyLock,
    thread,
    time::{Duration, Instant},
};
use testkit::{
    cluster::{Cluster, DEBIAN, Members, SYSTOLE, conf::NetworkSettings, describe},
    lan,
};
use xtask::{Result, layout, packages, pool, run, settings};

/// The lab's tests, the slow ones first. `ComponentFail` runs once for each daemon.
const TESTS: [&str; 27] = [
    "RemoteStonithd",
    "ComponentFail-corosync",
    "ComponentFail-pacemaker-based",
    "ComponentFail-pacemaker-controld",
    "ComponentFail-pacemaker-execd",
    "ComponentFail-pacemaker-fenced",
    "ComponentFail-pacemaker-attrd",
    "ComponentFail-pacemaker-schedulerd",
    "NearQuorumPoint",
    "SplitBrain",
    "RemoteRscFailure",
    "RemoteMigrate",
    "RemoteBasic",
    "Flip",
    "RestartOnebyOne",
    "Reattach",
    "SpecialTest1",
    "Stonithd",
    "StartOnebyOne",
    "SimulStart",
    "Restart",
    "Standby",
    "MaintenanceMode",
    "ResourceRecover",
    "PartialStart",
    "StopOnebyOne",
    "SimulStop",
];

/// The token is long, because several clusters share the processors.
const NETWORK: NetworkSettings = NetworkSettings { token: 5000, ..NetworkSettings::KNET };

/// Time limit for one test, including the start and stop of its cluster.
const TIMEOUT: Duration = Duration::from_secs(20 * 60);

/// Time for which a fenced host stays off.
const BOOT_TIME: Duration = Duration::from_secs(5);

/// Time between two checks of the driver and the hosts' power.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Time limit for `boot.sh`, in seconds.
const BOOT_TIMEOUT: u32 = 60;

/// The driver's exit code if the lab has skipped the test.
const SKIPPED: i32 = 77;

/// Runs the driver (`$@`) with the names of the file `$0`.
const WITH_HOST_NAMES: &str = "mount --bind \"$0\" /etc/hosts && exec \"$@\"";

/// What all tests on the same members share.
struct Lab {
    members: Members,
    /// Determines the lab's random choices: nodes, resources and fencing levels.
    seed: u64,
    /// The folder with the lab's modules and programs, and with a folder of logs for each test.
    folder: PathBuf,
}

static LAB: LazyLock<Result<Lab>> =
    LazyLock::new(|| Lab::prepare("tested", settings::parse("MEMBERS", Members(vec![SYSTOLE; 3]))?));
static CONTROL: LazyLock<Result<Lab>> = LazyLock::new(|| Lab::prepare("control", Members(vec![DEBIAN; 3])));

fn main() -> std::process::ExitCode {
    let only = settings::text("ONLY");
    let names = TESTS.into_iter().filter(|name| only.split(',').any(|start| name.starts_with(start)));
    let tests = names.map(|name| {
        Test::skippable(name, || LAB.as_ref()?.run_test(name))
            .with_control(|_| CONTROL.as_ref()?.run_test(name).map(drop))
    });

    let set_up = || lan::require_rights().and_then(|()| packages::for_lab());
    harness::Program { set_up, width: pool::processors() * 3 / 2 }.run(Ok(tests.collect()))
}

/// Returns the folder of this module's scripts.
fn scripts() -> PathBuf {
    layout::root().join("tests/system/tests/lab")
}

/// Returns the lab's name of a member. With shorter names, the lab does not wait until the cluster is stable.
fn node_name(host: usize) -> String {
    format!("node{}", host + 1)
}

/// Returns the folder of a host's first process in `/proc`.
fn process_folder(cluster: &Cluster, host: usize) -> io::Result<PathBuf> {
    Ok(cluster.lan().host(host)?.path("").with_file_name(""))
}

impl Lab {
    /// Makes the lab from pacemaker's sources, in a folder with this name.
    fn prepare(name: &str, members: Members) -> Result<Lab> {
        if members.len() != 3 || members.iter().any(|member| ![SYSTOLE, DEBIAN].contains(member)) {
            return Err("the lab needs three members, each `systole` or `debian`".to_owned());
        }
        let target = layout::target()?;
        let folder = target.join("lab").join(name);
        let mut prepare = Command::new("sh");
        prepare.arg(scripts().join("prepare.sh")).arg(packages::pacemaker_source()?);
        run::run(prepare.arg(target.join("debian")).arg(folder.join("tools")))?;
        Ok(Lab { members, seed: settings::parse("FROM", 0)?, folder })
    }

    /// Runs a test on a new cluster. Fails if the cluster can't be set up.
    fn run_test(&self, test: &str) -> Result<Completion> {
        let folder = self.folder.join(test);
        let mut cluster = hosts::start(&folder, &self.members, NETWORK, "", harness::stage()?)?;
        self.install(&mut cluster, &folder).map_err(|error| format!("can't install the lab: {error}"))?;
        (0..cluster.size()).try_for_each(|host| self.boot(&mut cluster, host, &folder))?;
        let mut driver = self.start_driver(&cluster, test, &folder).map_err(|error| format!("driver.py: {error}"))?;
        let status = self.supervise(&mut cluster, &mut driver, &folder);
        let _ignored = driver.kill(); // it has usually ended
        let _ignored = driver.wait(); // its status is known, or of no use
        let problems = fs::read_to_string(folder.join("problems")).unwrap_or_default();
        let problems = format!("with FROM={}; logs are in {}\n{problems}", self.seed, folder.display());
        match status.map(|status| status.code()) {
            Ok(Some(0)) => Ok(Completion::Completed),
            Ok(Some(SKIPPED)) => Ok(Completion::ignored_with("the lab found nothing to do")),
            Ok(_) => Err(problems),
            Err(reason) => Err(problems + &reason),
        }
    }

    /// Writes a cluster's `hosts` file, and adds the lab's programs to the members' `/usr/sbin`. They have the first member's
    /// `pacemaker-remoted`. Leaves the members off.
    fn install(&self, cluster: &mut Cluster, folder: &Path) -> io::Result<()> {
        let client = cluster.client();
        let mut names = format!("127.0.0.1 localhost\n{} {}\n", lan::address(client, 0), lan::host_name(client));
        for host in 0..cluster.size() {
            cluster.power_off(host);
            let _ignored = writeln!(names, "{} {}", lan::address(host, 0), node_name(host)); // can't fail
        }
        for program in fs::read_dir(self.folder.join("tools/sbin"))? {
            let program = program?;
            fs::copy(program.path(), folder.join("agents").join(program.file_name()))?;
        }
        if self.members.starts_with(&[SYSTOLE]) {
            fs::copy(
                harness::stage().map_err(io::Error::other)?.program(layout::REMOTE_DAEMON),
                folder.join("agents").join(layout::REMOTE_DAEMON),
            )?;
        }
        fs::write(folder.join("hosts"), names)
    }

    /// Boots a member without starting its cluster software, and makes it known to `enter`.
    fn boot(&self, cluster: &mut Cluster, host: usize, folder: &Path) -> Result<()> {
        let name = node_name(host);
        let failed = |error: io::Error| format!("can't boot {name}: {error}");
        cluster.restore_power(host)?;
        let paths = [&scripts().join("boot.sh"), folder, &self.folder.join("tools"), &cluster.builds()[host].daemon];
        let [script, logs, tools, corosync] = paths.map(|path| path.display().to_string());
        cluster.run_checked(host, BOOT_TIMEOUT, &["sh", &script, &name, &logs, &tools, &corosync])?;
        let process = process_folder(cluster, host).map_err(failed)?;
        fs::write(folder.join(format!("{name}.process")), format!("{}\n", process.display())).map_err(failed)
    }

    /// Starts the driver in the client's network. It keeps this machine's processes, through which it enters the members.
    fn start_driver(&self, cluster: &Cluster, test: &str, folder: &Path) -> io::Result<Child> {
        let client = process_folder(cluster, cluster.client())?;
        let problems = File::create(folder.join("problems"))?;
        let mut command = Command::new("nsenter");
        command.args(["net", "uts"].map(|kind| format!("--{kind}={}", client.join("ns").join(kind).display())));
        command.args(["unshare", "--mount", "sh", "-c", WITH_HOST_NAMES]).arg(folder.join("hosts"));
        command.args(["/usr/bin/python3", "-B"]).arg(scripts().join("driver.py"));
        command.args([test, &describe(&self.members), &self.seed.to_string(), &cluster.power.address.to_string()]);
        command.env("PYTHONPATH", self.folder.join("tools")).env("TZ", "UTC").current_dir(folder);
        command.stdin(Stdio::null()).stdout(problems.try_clone()?).stderr(problems).spawn()
    }

    /// Waits for the driver's end, and boots fenced members meanwhile. Fails after [`TIMEOUT`].
    fn supervise(&self, cluster: &mut Cluster, driver: &mut Child, folder: &Path) -> Result<ExitStatus> {
        let until = Instant::now() + TIMEOUT;
        while Instant::now() < until {
            if let Some(status) = driver.try_wait().map_err(|error| error.to_string())? {
                return Ok(status);
            }
            if let Some(host) = (0..cluster.size()).find(|host| !cluster.has_power(*host)) {
                thread::sleep(BOOT_TIME);
                let booted = self.boot(cluster, host, folder);
                // it may have been fenced again while it booted
                if cluster.has_power(host) {
                    booted?;
                }
            }
            thread::sleep(POLL_INTERVAL);
        }
        Err(format!("no result within {} s", TIMEOUT.as_secs()))
    }
}
