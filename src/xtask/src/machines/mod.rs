//! Runs Systole's Debian packages on machines with systemd, Debian's kernel and a hardware watchdog, which QEMU emulates. Virtual
//! hosts have none of these. A script on each machine reports lines that begin with `ok: ` or `failed: `.

use crate::{
    Result, deb, debootstrap,
    generation::{Generation, NEWER, OLDER},
    layout, packages, run,
};
use nix::sched::{CloneFlags, unshare};
use std::{
    fs,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    thread,
    time::{Duration, Instant},
};

/// Installs the cluster in a new system, and makes it run the script that QEMU passes to it.
const PREPARE: &str = include_str!("prepare.sh");
/// Makes a disk `$2` from the system `$1` and the packages `$3`.
const IMAGE: &str = "mkdir -p \"$1/root/target\" && rm -rf \"$1/root/target/deb\" && cp -r \"$3\" \"$1/root/target/deb\" && rm -f \"$2\"
mke2fs -q -t ext4 -L root -d \"$1\" \"$2\" 3G";
/// The beginning of each script.
const COMMON: &str = include_str!("common.sh");
/// Time limit for a trial. Emulated machines are slow.
const TRIAL_TIMEOUT: Duration = Duration::from_secs(1800);

/// A trial: its name, Debian's release, the number of machines, and the script that all of them run.
const TRIALS: [(&str, &Generation, usize, &str); 7] = [
    ("systemd", &OLDER, 1, include_str!("systemd.sh")),
    ("watchdog", &OLDER, 3, include_str!("watchdog.sh")),
    ("disks", &OLDER, 2, include_str!("disks.sh")),
    ("handlers", &OLDER, 2, include_str!("handlers.sh")),
    ("heartbeat", &OLDER, 1, include_str!("heartbeat.sh")),
    ("standalone-12", &OLDER, 2, include_str!("standalone.sh")),
    ("standalone-13", &NEWER, 2, include_str!("standalone.sh")),
];

/// Builds the Debian packages and a disk image with them, and runs the trials whose names contain `only`. Returns an
/// error if one fails.
pub(crate) fn machines(only: &str, is_built: bool) -> Result<()> {
    if !TRIALS.iter().any(|(name, ..)| name.contains(only)) {
        return Err(format!("no trial's name contains `{only}`"));
    }
    packages::for_machines()?;
    if !is_built {
        deb::deb("")?;
    }
    let target = layout::target()?;
    let trials: Vec<_> = TRIALS.iter().filter(|(name, ..)| name.contains(only)).collect();
    let folder_of = |generation: &Generation| target.join("machines").join(generation.debian.1);
    for generation in
        [&OLDER, &NEWER].into_iter().filter(|generation| trials.iter().any(|trial| trial.1 == *generation))
    {
        let (folder, system) = (folder_of(generation), folder_of(generation).join("system"));
        fs::create_dir_all(&folder).map_err(|error| format!("{}: {error}", folder.display()))?;
        debootstrap::make(&system, generation.debian.1, &[], PREPARE)?;
        run::run(
            Command::new("sh").args(["-ec", IMAGE, "sh"]).arg(&system).arg(folder.join("disk")).arg(target.join("deb")),
        )?;
    }
    // the machines' frames stay out of this computer's network, and out of another run's
    unshare(CloneFlags::CLONE_NEWNET).map_err(|error| format!("no network namespace: {error}"))?;
    run::run(Command::new("ip").args(["link", "set", "lo", "up"]))?;
    let mut failed = 0;
    for (name, generation, count, script) in trials {
        let folder = folder_of(generation);
        println!("{name}: {count} machines, logs in {}", folder.display());
        let passed = Trial::start(&folder, name, *count, script).and_then(|mut trial| trial.await_result());
        if let Err(reason) = passed {
            println!("failed: {name}: {reason}");
            failed += 1;
        }
    }
    if failed == 0 { Ok(()) } else { Err(format!("{failed} trials failed")) }
}

/// Running machines. Dropping them turns them off.
struct Trial {
    machines: Vec<Child>,
    /// What the scripts print, in the order of the machines.
    outputs: Vec<PathBuf>,
}

impl Drop for Trial {
    fn drop(&mut self) {
        for machine in &mut self.machines {
            let _ignored = machine.kill(); // it may have ended
            let _ignored = machine.wait(); // nothing depends on how it ends
        }
    }
}

impl Trial {
    /// Starts `count` machines that run `script`, each with a fresh copy of the system disk and an empty data disk.
    fn start(folder: &Path, name: &str, count: usize, script: &str) -> Result<Trial> {
        let mut trial = Trial { machines: Vec::new(), outputs: Vec::new() };
        for number in 1..=count {
            let file = |kind: &str| folder.join(format!("{name}-{number}.{kind}"));
            let text = format!("id={number}\nnodes={count}\n{COMMON}\n{script}\n");
            fs::write(file("sh"), text).map_err(|error| format!("{}: {error}", file("sh").display()))?;
            let mut disks = Command::new("sh");
            let make =
                "rm -f \"$2\" \"$3\"; qemu-img create -q -f qcow2 -F raw -b \"$1\" \"$2\"; truncate -s 64M \"$3\"";
            run::run(disks.args(["-ec", make, "sh"]).arg(folder.join("disk")).arg(file("qcow2")).arg(file("data")))?;
            let _ignored = fs::remove_file(file("log")); // it only exists after an earlier run
            trial.machines.push(start_machine(folder, number, &file)?);
            trial.outputs.push(file("log"));
        }
        Ok(trial)
    }

    /// Prints the steps that the first machine reports until it is done. Returns an error if a step failed or
    /// [`TRIAL_TIMEOUT`] has passed.
    fn await_result(&mut self) -> Result<()> {
        let (begin, mut printed, mut failures) = (Instant::now(), 0, 0);
        loop {
            thread::sleep(Duration::from_millis(500));
            let output = fs::read(&self.outputs[0]).unwrap_or_default();
            let output = String::from_utf8_lossy(&output).into_owned();
            let complete = output.rfind('\n').map_or(0, |end| end + 1);
            for line in output[..complete].lines().skip(printed) {
                printed += 1;
                failures += usize::from(line.starts_with("failed: "));
                match line.trim_end() {
                    "done" if failures == 0 => return Ok(()),
                    "done" => return Err(format!("{failures} steps failed: {}", self.outputs[0].display())),
                    line if line.starts_with("ok: ") || line.starts_with("failed: ") => {
                        println!("{line} ({} s)", begin.elapsed().as_secs());
                    }
                    _ => {}
                }
            }
            if begin.elapsed() > TRIAL_TIMEOUT {
                return Err(format!("not done after {} s: {}", TRIAL_TIMEOUT.as_secs(), self.outputs[0].display()));
            }
        }
    }
}

/// Starts QEMU for machine `number`. `file` returns the path of the machine's file with an extension. All machines
/// are in one network.
fn start_machine(folder: &Path, number: usize, file: &impl Fn(&str) -> PathBuf) -> Result<Child> {
    let path = |name: &str| folder.join("system/boot").join(name).display().to_string();
    let drive = |kind: &str, format: &str| format!("file={},if=virtio,format={format}", file(kind).display());
    let options = [
        ("-accel", "tcg".to_owned()),
        ("-m", "1024".to_owned()),
        ("-display", "none".to_owned()),
        ("-kernel", path("vmlinuz")),
        ("-initrd", path("initrd.img")),
        ("-append", "root=/dev/vda rw console=ttyS0 quiet".to_owned()),
        ("-drive", drive("qcow2", "qcow2")),
        ("-drive", drive("data", "raw")),
        ("-fw_cfg", format!("name=opt/script,file={}", file("sh").display())),
        ("-serial", format!("file:{}", file("console").display())),
        ("-serial", format!("file:{}", file("log").display())),
        ("-device", "i6300esb".to_owned()),
        ("-action", "watchdog=reset".to_owned()),
        ("-netdev", "socket,id=net,mcast=230.0.0.1:5405,localaddr=127.0.0.1".to_owned()),
        ("-device", format!("virtio-net,netdev=net,mac=52:54:00:00:00:{number:02}")),
    ];
    let mut qemu = Command::new("qemu-system-x86_64");
    qemu.args(options.iter().flat_map(|(name, value)| [*name, value])).stdin(Stdio::null());
    qemu.spawn().map_err(|error| format!("qemu-system-x86_64: {error}"))
}
