//! Tests which users may connect to which service, with the reference's daemon and Systole's.

use super::{MESSAGE, SERVICES, Siege, ask, connect};
use crate::slow::daemon::{Conf, Daemon, READY, binary};
use crate::slow::machine::{in_namespaces, report_skipped};
use core_corosync_messages::cmap;
use core_types::mar::{MarName, RequestHeader};
use nix::sys::signal::Signal;
use std::io::{BufRead, BufReader, Read};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, Stdio};
use sys_qb::Client;
use testkit::rogue::dial;
use zerocopy::IntoBytes;

const TEST: &str = "hostile::users::users_have_the_same_access_as_with_the_reference";
/// Set if this program runs as a user who tries to connect.
const TRIES: &str = "SYSTOLE_TEST_TRIES";
/// Value of [`TRIES`] for a user who holds connections. Also the line that is printed once they are held.
const HELD: &str = "held";
/// Debian's daemon.
const REFERENCE: &str = "/usr/sbin/corosync";
/// A copy of this program that every user may run.
const COPY: &str = "/run/tries";

/// The user and the group that are allowed in uidgid.d.
const NAMED_USER: u32 = 4001;
const NAMED_GROUP: u32 = 4002;
/// The group that a client adds to the map, as pacemakerd does with its group.
const MAP_GROUP: u32 = 4003;
const NOBODY: u32 = 65534;

/// The users who try to connect: name, user id and group id.
const USERS: [(&str, u32, u32); 7] = [
    ("root", 0, 0),
    ("root's group", NOBODY, 0),
    ("uidgid.d user", NAMED_USER, NOBODY),
    ("uidgid.d group", NOBODY, NAMED_GROUP),
    ("group in the map", NOBODY, MAP_GROUP),
    ("the numbers swapped", NAMED_GROUP, NAMED_USER),
    ("nobody", NOBODY, NOBODY),
];

/// A harmless request of each service: an iteration of all keys, or a header only.
const REQUESTS: [(&str, i32); 5] = [("cmap", 4), ("cfg", 6), ("cpg", 4), ("quorum", 0), ("votequorum", 0)];
/// Enough bytes after the header for each request. The reference does not check the length.
const ROOM: usize = 264;

/// Connects to each service and prints the results in one line.
fn try_services() {
    let results = REQUESTS.map(|(service, request)| match Client::connect(service, MESSAGE) {
        Ok(client) => {
            let mut reply = vec![0; MESSAGE];
            let header = RequestHeader::new(request, size_of::<RequestHeader>() + ROOM);
            let answered = client.call(&[header.as_bytes(), &[0; ROOM]], &mut reply, 2000).is_ok();
            format!("{service} {}", if answered { "serves" } else { "doesn't answer" })
        }
        Err(errno) => format!("{service} {errno:?}"),
    });
    println!("\nresults: {}", results.join(", "));
}

fn hacluster() -> Option<(u32, u32)> {
    let user = nix::unistd::User::from_name("hacluster").ok()??;
    Some((user.uid.as_raw(), user.gid.as_raw()))
}

/// Holds as many connections as possible until stdin ends.
fn hold_connections() {
    let _whole: Vec<_> = (0..500).map_while(|index| Client::connect(SERVICES[index % 5], MESSAGE).ok()).collect();
    let _half_open: Vec<_> = (0..500).filter_map(|index| dial(SERVICES[index % 5]).ok()).collect();
    println!("\n{HELD}");
    let _ignored = std::io::stdin().read(&mut [0]); // only its end matters
}

/// Checks that root can connect while another user holds as many connections as possible.
fn root_connects_beside_held_connections() {
    let limited = format!("ulimit -n 128; exec {ours} -f", ours = binary());
    let mut daemon = Daemon::start(Command::new("sh").args(["-c", &limited]));
    daemon.wait_for(READY);
    let siege = Siege::of(daemon);
    for (name, uid) in [("nobody", NOBODY), ("a user in uidgid.d", NAMED_USER)] {
        siege.run_attack(&format!("all connections that {name} gets"), || {
            let mut command = Command::new(COPY);
            command.args(["--exact", &format!("slow::{TEST}"), "--nocapture"]).env(TRIES, HELD).uid(uid).gid(NOBODY);
            let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("a process");
            let mut output = BufReader::new(child.stdout.take().expect("its output"));
            assert!(output.by_ref().lines().any(|line| line.is_ok_and(|line| line == HELD)), "none are held");
            drop(SERVICES.map(connect));
            drop(child.stdin.take());
            child.wait().expect("its end");
        });
    }
    siege.end();
}

/// Returns the results of each user with a daemon.
fn try_users(program: &str, users: &[(&str, u32, u32)]) -> Vec<String> {
    let mut daemon = Daemon::start(Command::new(program).arg("-f").env_remove("LD_LIBRARY_PATH"));
    daemon.wait_for(READY);
    let key = MarName::new(format!("uidgid.gid.{MAP_GROUP}").as_bytes()).expect("a name");
    let set = cmap::SetRequest::new(key, 2, &[1]);
    assert_eq!(ask(&connect("cmap"), &[set.as_bytes(), &[1]].concat()), 1, "a key of the map");
    let lines = users.iter().map(|&(name, uid, gid)| {
        let mut command = Command::new(COPY);
        command.args(["--exact", &format!("slow::{TEST}"), "--nocapture"]).env(TRIES, "1").uid(uid).gid(gid);
        let output = command.output().expect("a process");
        let text = String::from_utf8_lossy(&output.stdout).into_owned();
        let results = text.lines().find_map(|line| line.strip_prefix("results: "));
        format!("{name}: {}", results.unwrap_or_else(|| panic!("{name}: {text}")))
    });
    let lines = lines.collect();
    daemon.stop(Signal::SIGTERM).assert(program, 0, "");
    lines
}

#[test]
fn users_have_the_same_access_as_with_the_reference() {
    if let Ok(what) = std::env::var(TRIES) {
        return if what == HELD { hold_connections() } else { try_services() };
    }
    in_namespaces(TEST, || {
        Conf::default().write();
        std::fs::create_dir_all("/etc/corosync/uidgid.d").expect("a directory");
        let names = format!("uidgid {{\n uid: {NAMED_USER}\n}}\nuidgid {{\n gid: {NAMED_GROUP}\n}}\n");
        std::fs::write("/etc/corosync/uidgid.d/tested", names).expect("a file");
        std::fs::copy(std::env::current_exe().expect("this program"), COPY).expect("a copy of it");
        let mut users = USERS.to_vec();
        match hacluster() {
            Some((uid, gid)) => users.push(("hacluster", uid, gid)),
            None => {
                report_skipped("hostile::users: hacluster", "there is no such user (apt-get install pacemaker-common)");
            }
        }
        root_connects_beside_held_connections();
        let systole = try_users(binary(), &users);
        systole.iter().for_each(|line| println!("{line}"));
        for (line, (name, uid, gid)) in systole.iter().zip(&users) {
            let may = *uid == 0 || *gid == 0 || *uid == NAMED_USER || [NAMED_GROUP, MAP_GROUP].contains(gid);
            let word = if may { "serves" } else { "EACCES" };
            assert_eq!(line.matches(word).count(), SERVICES.len(), "{name}: {line}");
        }
        if !Path::new(REFERENCE).exists() {
            return report_skipped("hostile::users on the reference", "apt-get install corosync");
        }
        assert_eq!(try_users(REFERENCE, &users), systole, "the reference's daemon and Systole's differ");
    });
}
