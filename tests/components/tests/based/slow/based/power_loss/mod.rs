//! Tests a power loss at every system call that changes a file. The daemon must start with the old or the new CIB, never with a
//! mixture, and never with a CIB older than the last one that was synced.

mod disk;
mod trace;

use super::{CIB, START, await_text, host, normalize, put, start_systole};
use disk::{Content, Disk, FileOperation};
use std::{collections::BTreeSet, fs, path::PathBuf, process::Command, thread, time::Duration};
use testkit::{
    host::Host,
    pacemaker::{Running, shell},
};

const STRACE: &str = "/usr/bin/strace";
const TRACE: &str = "/run/trace";
/// Pause for different times of backups.
const TICK: Duration = Duration::from_millis(10);

fn change(host: &Host, value: u32) {
    let text = format!("crm_attribute --name value --update {value}");
    assert!(shell(host, &text).success());
    await_text(host, &format!("{CIB}/cib.xml"), &format!("value=\"{value}\""));
}

/// Returns the CIB's folder. Later names count as newer.
fn content(host: &Host) -> Content {
    let entries = fs::read_dir(host.path(CIB)).expect("the CIB's folder").flatten();
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.path()).collect();
    paths.sort();
    let named = |(age, path): (usize, PathBuf)| {
        let content = fs::read(&path).expect("a file of the host");
        Some((path.file_name()?.to_str()?.to_owned(), (age, content)))
    };
    (0..).zip(paths).filter_map(named).collect()
}

/// Runs a daemon under strace. Returns the original files and its operations, if it may trace them.
fn record(host: &Host) -> Option<(Content, Vec<FileOperation>)> {
    let probe = Command::new(STRACE).arg("true").env("LC_ALL", "C").output().expect("strace runs");
    if !probe.status.success() && String::from_utf8_lossy(&probe.stderr).contains("Operation not permitted") {
        testkit::library::skipped("no right to trace processes");
        return None;
    }
    put(host, "cib.xml", START);
    let daemon = start_systole(host);
    (1..3).for_each(|value| change(host, value));
    assert!(daemon.terminate(host, "pacemaker-based").success());
    // backups restart at 0, so that names are reused
    put(host, "cib.last", "0");
    let before = content(host);
    let arguments =
        ["-ff", "-ttt", "-y", "-xx", "-s", "1000000", "-e", trace::CALLS, "-o", TRACE, super::our_program()];
    let mut daemon = Running::start(host, STRACE, &[&arguments[..], &["--stand-alone", "--disk-writes"]].concat());
    daemon.await_socket(host, "cib_shm");
    (3..6).for_each(|value| change(host, value));
    let end = daemon.terminate(host, "pacemaker-based");
    assert!(end.success(), "{end:?}");
    Some((before, trace::read_operations(&host.path(TRACE), CIB)))
}

/// Returns all contents that the disk may have after a power loss, each with the CIBs that may then be served.
fn outcomes(before: Content, operations: &[FileOperation]) -> BTreeSet<(Content, Vec<String>)> {
    let text = |content: &[u8]| normalize(&String::from_utf8_lossy(content));
    let mut allowed = vec![text(&before["cib.xml"].1)];
    let mut disk = Disk::new(before);
    let mut found = BTreeSet::new();
    let mut add_outcomes = |disk: &Disk, allowed: &[String]| {
        found.extend(
            disk.after_power_loss().into_iter().map(|content| (without_unused_files(content), allowed.to_vec())),
        );
    };
    for operation in operations {
        disk.apply(operation);
        match operation {
            FileOperation::Append(_, content) if content.starts_with(b"<cib") => allowed.push(text(content)),
            // the folder is synced at the end of each write, and also after the backup
            FileOperation::SyncFolder
                if disk.holds("cib.xml", |content| text(content) == allowed[allowed.len() - 1]) =>
            {
                allowed.drain(..allowed.len() - 1);
            }
            _ => {}
        }
        add_outcomes(&disk, &allowed);
    }
    // after the daemon's end, the last CIB must be on the disk
    allowed.drain(..allowed.len() - 1);
    add_outcomes(&disk, &allowed);
    found
}

/// Removes files that the daemon does not read.
fn without_unused_files(mut content: Content) -> Content {
    content.retain(|name, _| !name.starts_with("cib.") || name.starts_with("cib.xml"));
    content
}

/// Returns the CIB that a daemon serves if it starts with this content.
fn served(host: &Host, content: &Content) -> String {
    assert!(shell(host, &format!("rm -f {CIB}/*")).success());
    let mut files: Vec<_> = content.iter().collect();
    files.sort_by_key(|(_, (age, _))| age);
    for (name, (_, content)) in files {
        put(host, name, std::str::from_utf8(content).expect("text"));
        thread::sleep(TICK);
    }
    let mut daemon = Running::start(host, super::our_program(), &["--stand-alone"]);
    daemon.await_socket(host, "cib_shm");
    let served = shell(host, "cibadmin --query");
    let end = daemon.terminate(host, "pacemaker-based");
    assert!(served.success() && end.success(), "{served:?} {end:?}");
    normalize(&served.stdout)
}

#[test]
fn after_a_power_loss_the_old_or_the_new_cib_is_served() {
    let Some(host) = host("power loss", &[STRACE]) else { return };
    let Some((before, operations)) = record(&host) else { return };
    let outcomes = outcomes(before, &operations);
    assert!(operations.len() > 40 && outcomes.len() > 40, "{} {operations:?}", outcomes.len());
    let plain = |cib: &str| cib.lines().filter(|line| !line.contains("<status/>")).collect::<Vec<&str>>().join("\n");
    for (content, allowed) in outcomes {
        let served = served(&host, &content);
        let found = allowed.iter().any(|cib| plain(cib) == plain(&served));
        let names: Vec<String> =
            content.iter().map(|(name, (_, held))| format!("{name}: {} bytes", held.len())).collect();
        assert!(found, "unexpected CIB: {served}\nexpected one of {allowed:#?}\nread from {names:#?}");
    }
}
