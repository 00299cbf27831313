//! Runs the same session of Debian's unmodified tools with Systole's daemon and the reference's, on virtual hosts. Skipped
//! without root or Debian's packages.

mod cancellation;
mod disk;
mod examples;
mod follower;
mod newer;
mod power_loss;
mod texts;

use std::fs;
use std::process::Stdio;
use testkit::host::Host;
use testkit::pacemaker::{self, Running, TIMEOUT, shell};
use testkit::waiting::poll;

fn our_program() -> &'static str {
    testkit::library::path_of("pacemaker-based")
}

const REFERENCE: &str = "/usr/lib/pacemaker/pacemaker-based";
const COROSYNC: &str = "/usr/sbin/corosync";
const CIB: &str = "/var/lib/pacemaker/cib";
/// A CIB with a schema that is not the newest.
const START: &str = "<cib crm_feature_set=\"3.16.1\" validate-with=\"pacemaker-3.0\" epoch=\"1\" num_updates=\"0\" admin_epoch=\"0\">\
<configuration><crm_config/><nodes/><resources/><constraints/></configuration><status/></cib>";
const SESSION: &str = include_str!("session.sh");
/// A client that makes the daemon the primary, as the controller of a cluster does.
const PRIMARY: &str = include_str!("primary.py");
/// A client that subscribes to changes.
const SUBSCRIBER: &str = include_str!("subscriber.py");

/// Creates a virtual host with pacemaker's folders. Returns `None` if this is not possible.
fn host(test: &str, more: &[&str]) -> Option<Host> {
    let needed = ["/usr/sbin/cibadmin", "/usr/sbin/crm_attribute", COROSYNC, REFERENCE];
    pacemaker::host(test, &[&needed, more].concat(), &[])
}

/// Starts Systole's daemon and waits until it accepts clients.
fn start_systole(host: &Host) -> Running {
    let mut daemon = Running::start(host, our_program(), &["--stand-alone", "--disk-writes"]);
    daemon.await_socket(host, "cib_shm");
    daemon
}

fn put(host: &Host, name: &str, content: impl AsRef<[u8]>) {
    let path = format!("{CIB}/{name}");
    fs::write(host.path(&path), content).expect("a file of the host");
    assert!(shell(host, &format!("chown hacluster:haclient {path}; chmod 600 {path}")).success());
}

fn read(host: &Host, name: &str) -> String {
    fs::read_to_string(host.path(&format!("{CIB}/{name}"))).unwrap_or_else(|error| panic!("{name}: {error}"))
}

/// Removes what differs between runs: times, and the node's name, which is different without a cluster.
fn normalize(text: &str) -> String {
    let mut text = text.to_owned();
    for name in ["cib-last-written=\"", "update-origin=\""] {
        let mut from = 0;
        while let Some(found) = text[from..].find(name) {
            let start = from + found + name.len();
            let end = text[start..].find('"').map_or(text.len(), |length| start + length);
            text.replace_range(start..end, "");
            from = start;
        }
    }
    text
}

/// Runs the session and returns its output.
fn session(host: &Host) -> String {
    for (name, program) in [("primary.py", PRIMARY), ("subscriber.py", SUBSCRIBER)] {
        assert!(shell(host, "mkdir -p /run/session").success());
        host.write(&format!("/run/session/{name}"), program).expect("a file of the host");
    }
    let primary = shell(host, "python3 /run/session/primary.py");
    assert!(primary.success(), "{primary:?}");
    normalize(&shell(host, &format!("exec 2>&1\n{SESSION}")).stdout)
}

/// Waits until a file of the host has a text.
fn await_text(host: &Host, path: &str, text: &str) {
    let content = || fs::read_to_string(host.path(path)).unwrap_or_default();
    assert!(poll(TIMEOUT, || content().contains(text).then_some(())).is_some(), "{path} has no {text}: {}", content());
}

/// Waits for the last CIB of the session, which is empty, and returns it from the disk.
fn final_cib(host: &Host) -> String {
    await_text(host, &format!("{CIB}/cib.xml"), "admin_epoch=\"2\"");
    normalize(&read(host, "cib.xml"))
}

/// Starts corosync and a CIB manager as a cluster of one node. The manager is not primary without a controller.
fn in_cluster(host: &Host, manager: &str) -> (Running, Running) {
    let corosync = pacemaker::corosync(host, COROSYNC).expect("corosync");
    (corosync, pacemaker::cib_manager(host, manager, Stdio::piped()).expect("a CIB manager"))
}

#[test]
fn debian_s_tools_have_the_same_results_with_both_daemons() {
    let (Some(one), Some(other)) = (host("the session", &[]), host("the session", &[])) else { return };
    put(&one, "cib.xml", START);
    put(&other, "cib.xml", START);
    let mut daemon = start_systole(&one);
    let _reference = in_cluster(&other, REFERENCE);
    let (systole_output, reference_output) = (session(&one), session(&other));
    for (systole, reference) in systole_output.lines().zip(reference_output.lines()) {
        assert_eq!(systole, reference, "Systole:\n{systole_output}\nreference:\n{reference_output}");
    }
    assert_eq!(systole_output, reference_output);
    assert!(systole_output.lines().count() > 200, "{systole_output}");
    assert_eq!(final_cib(&one), final_cib(&other));
    assert!(daemon.is_running());
    let end = daemon.terminate(&one, "pacemaker-based");
    assert!(end.success(), "{end:?}");
    let leftovers = shell(&one, "ls /dev/shm; ls /var/lib/pacemaker/cib | grep -v -e '^cib-[0-9]*[.]raw' -e '^cib[.]'");
    assert_eq!(leftovers.stdout, "");
    // the reference accepts files that Systole's daemon wrote
    for name in ["cib.xml", "cib.xml.sig"] {
        put(&other, name, read(&one, name));
    }
    let verified = shell(&other, "CIB_file=/var/lib/pacemaker/cib/cib.xml cibadmin --query --scope resources");
    assert!(verified.success(), "{verified:?}");
}

#[test]
fn debian_s_tools_have_the_same_results_in_a_cluster() {
    let (Some(one), Some(other)) = (host("the cluster", &[]), host("the cluster", &[])) else { return };
    let mut daemons = Vec::new();
    for (host, manager) in [(&one, our_program()), (&other, REFERENCE)] {
        put(host, "cib.xml", START);
        daemons.push(in_cluster(host, manager));
    }
    let (systole_output, reference_output) = (session(&one), session(&other));
    for (systole, reference) in systole_output.lines().zip(reference_output.lines()) {
        assert_eq!(systole, reference, "Systole:\n{systole_output}\nreference:\n{reference_output}");
    }
    assert_eq!(systole_output, reference_output);
    assert_eq!(final_cib(&one), final_cib(&other));
    let (_corosync, daemon) = daemons.swap_remove(0);
    let end = daemon.terminate(&one, "pacemaker-based");
    assert!(end.success() && end.stderr.contains("Disconnected from Corosync"), "{end:?}");
}

#[test]
fn corosync_is_identified_over_sockets() {
    let systole = testkit::library::program("corosync").display().to_string();
    for corosync in [COROSYNC, &systole] {
        let Some(host) = host("sockets", &[]) else { return };
        let _corosync = pacemaker::corosync_with(&host, corosync, "qb_ipc_type: socket").expect("corosync");
        let daemon = pacemaker::cib_manager(&host, our_program(), Stdio::piped()).expect("a CIB manager");
        pacemaker::await_changes(&host).expect("a CIB manager that accepts changes");
        let end = daemon.terminate(&host, "pacemaker-based");
        assert!(end.success() && end.stderr.contains("Disconnected from Corosync"), "{corosync}: {end:?}");
    }
}

#[test]
fn the_daemon_ends_with_exit_code_102_when_corosync_ends() {
    let (Some(one), Some(other)) = (host("the lost cluster", &[]), host("the lost cluster", &[])) else { return };
    for (host, manager) in [(&one, our_program()), (&other, REFERENCE)] {
        let (_corosync, daemon) = in_cluster(host, manager);
        assert!(shell(host, "kill -9 $(pidof corosync)").success());
        let end = daemon.end();
        assert_eq!(end.status, "exit 102", "{manager}: {end:?}");
        assert!(end.stderr.contains("Lost connection to cluster layer, shutting down"), "{manager}: {end:?}");
    }
}

#[test]
fn the_cib_is_restored_after_a_restart_and_backup_numbers_wrap() {
    let Some(host) = host("the restart", &[]) else { return };
    put(&host, "cib.xml", START);
    let daemon = start_systole(&host);
    let create =
        "cibadmin -C -o resources -X '<primitive id=\"a\" class=\"ocf\" provider=\"heartbeat\" type=\"Dummy\"/>'";
    assert!(shell(&host, create).success());
    assert!(daemon.terminate(&host, "pacemaker-based").success());
    assert!(read(&host, "cib.xml").contains("primitive id=\"a\""));
    assert!(normalize(&read(&host, "cib-0.raw")).contains("epoch=\"1\""));
    assert_eq!(read(&host, "cib.last"), "2");
    put(&host, "cib.last", "99");
    let daemon = start_systole(&host);
    assert!(shell(&host, "cibadmin -Q -A \"//primitive[@id='a']\"").success());
    assert!(daemon.terminate(&host, "pacemaker-based").success());
    assert_eq!(read(&host, "cib.last"), "0");
    assert!(read(&host, "cib-99.raw").contains("primitive id=\"a\""));
}

#[test]
fn a_damaged_cib_is_archived_and_replaced_by_the_newest_valid_backup() {
    let Some(host) = host("the damaged CIB", &[]) else { return };
    put(&host, "cib.xml", START);
    let daemon = start_systole(&host);
    for id in ["a", "b"] {
        let text = format!(
            "cibadmin -C -o resources -X '<primitive id=\"{id}\" class=\"ocf\" provider=\"heartbeat\" type=\"Dummy\"/>'; sleep 0.2"
        );
        assert!(shell(&host, &text).success());
    }
    assert!(daemon.terminate(&host, "pacemaker-based").success());
    let newest = format!("cib-{}.raw", read(&host, "cib.last").parse::<u32>().expect("a number") - 1);
    let good = read(&host, &newest);
    assert!(good.contains("id=\"a\"") && !good.contains("id=\"b\""), "{newest}: {good}");
    for damage in ["<cib", "<cib epoch=\"77\"/>"] {
        put(&host, "cib.xml", damage);
        let daemon = start_systole(&host);
        let resources = shell(&host, "cibadmin -Q -o resources").stdout;
        let end = daemon.terminate(&host, "pacemaker-based");
        assert!(end.success(), "{end:?}");
        assert!(resources.contains("id=\"a\"") && !resources.contains("id=\"b\""), "{damage}: {resources} {end:?}");
        assert!(end.stderr.contains("Archiving unusable file /var/lib/pacemaker/cib/cib.xml as"), "{}", end.stderr);
        assert!(end.stderr.contains("Starting from the backup "), "{}", end.stderr);
        assert!(shell(&host, &format!("grep -qF '{damage}' {CIB}/cib.auto.*")).success());
        assert!(read(&host, "cib.xml").contains("id=\"a\""), "the CIB is written again");
    }
}

#[test]
fn an_edited_file_is_moved_aside_and_the_next_change_is_saved() {
    let Some(host) = host("the edited file", &[]) else { return };
    put(&host, "cib.xml", START);
    let daemon = start_systole(&host);
    assert!(shell(&host, "cibadmin -Q; sleep 0.3").success());
    let edited = read(&host, "cib.xml").replace("admin_epoch=\"0\"", "admin_epoch=\"5\"");
    put(&host, "cib.xml", &edited);
    let create =
        "cibadmin -C -o resources -X '<primitive id=\"a\" class=\"ocf\" provider=\"heartbeat\" type=\"Dummy\"/>'";
    assert!(shell(&host, create).success());
    assert!(shell(&host, "cibadmin -Q -A \"//primitive[@id='a']\"").success(), "the CIB is still served");
    let end = daemon.terminate(&host, "pacemaker-based");
    assert!(end.stderr.contains("cib.xml was manually modified while the cluster was active!"), "{}", end.stderr);
    assert!(shell(&host, &format!("cat {CIB}/cib.auto.*")).stdout.contains(&edited));
    assert!(read(&host, "cib.xml").contains("primitive id=\"a\""));
}

/// Connects more clients that send nothing than may do so at the same time, and then a tool.
const IDLE_CLIENTS: &str = r"
import socket, subprocess
idle = [socket.socket(socket.AF_UNIX) for _ in range(300)]
for each in idle:
    each.connect(b'\0cib_shm'.ljust(108, b'\0'))
subprocess.run(['cibadmin', '--query', '--scope', 'nodes'], check=True)
";

#[test]
fn idle_handshakes_do_not_keep_new_clients_out() {
    let Some(host) = host("idle handshakes", &[]) else { return };
    put(&host, "cib.xml", START);
    let _daemon = start_systole(&host);
    let queried = host.command("python3").args(["-c", IDLE_CLIENTS]).output().expect("nsenter runs");
    assert!(queried.status.success(), "{queried:?}");
}

#[test]
fn failed_starts_have_the_reference_s_exit_codes() {
    let Some(host) = host("the exit codes", &[]) else { return };
    let ended = |arguments: &[&str]| Running::start(&host, our_program(), arguments).end();
    let usage = ended(&["--no-such-option"]);
    assert_eq!(usage.status, "exit 64", "{usage:?}");
    let alone = ended(&[]);
    assert_eq!(alone.status, "exit 100", "{alone:?}");
    assert!(alone.stderr.contains("Cannot sign in to the cluster... terminating"), "{alone:?}");
    let forbidden = ended(&["-s", "-r", "/root"]);
    assert_eq!(forbidden.status, "exit 100", "{forbidden:?}");
    assert!(forbidden.stderr.contains("ERROR: Bad permissions on /root"), "{forbidden:?}");
    assert!(shell(&host, &format!("mkdir {CIB}/cib.xml")).success());
    assert_eq!(ended(&["-s"]).status, "exit 66");
    assert!(shell(&host, &format!("rmdir {CIB}/cib.xml")).success());
    let _first = start_systole(&host);
    let second = ended(&["-s"]);
    assert_eq!(second.status, "exit 0", "{second:?}");
    assert!(second.stderr.contains("pacemaker-based is already active, aborting startup"), "{second:?}");
}

/// Connects a client that stays connected. Prints the size of the largest reply buffer.
const BUFFERS: &str = include_str!("scripts/buffers.sh");

#[test]
fn clients_of_a_large_cib_get_larger_buffers() {
    let Some(host) = host("buffers", &[]) else { return };
    host.write("/run/primary.py", PRIMARY).expect("a file of the host");
    let resource =
        |number: usize| format!("<primitive id=\"r{number}\" class=\"ocf\" provider=\"heartbeat\" type=\"Dummy\"/>");
    let resources: String = (0..12_000).map(resource).collect();
    put(&host, "cib.xml", START.replace("<resources/>", &format!("<resources>{resources}</resources>")));
    let mut daemon = start_systole(&host);
    let largest = |name: &str| -> usize {
        let output = shell(&host, &BUFFERS.replace("$0", name));
        output.stdout.trim().parse().unwrap_or_else(|_| panic!("{output:?}"))
    };
    let before = largest("before");
    let first = shell(&host, "cibadmin --query");
    let after = largest("after");
    assert!(after > before, "{before}, {after}");
    // compressed and uncompressed
    assert_eq!(first.stdout, shell(&host, "cibadmin --query").stdout);
    assert!(daemon.is_running());
}

#[test]
fn a_cib_that_is_too_new_prevents_the_start_and_stays_as_it_is() {
    let Some(host) = host("a CIB that is too new", &[]) else { return };
    let newer = START.replace("3.16.1", "3.20.0");
    put(&host, "cib.xml", &newer);
    put(&host, "cib-1.raw", START);
    let start = |release| {
        shell(
            &host,
            &format!(
                "{}={release} timeout 3 {} --stand-alone --disk-writes",
                pacemaker::RELEASE_VARIABLE,
                our_program()
            ),
        )
    };
    let refused = start("2.1.5");
    assert_eq!(refused.status, "exit 100", "{refused:?}");
    assert!(
        refused.stderr.contains("feature set 3.20.0") && refused.stderr.contains("feature set 3.16.1"),
        "{refused:?}"
    );
    assert_eq!(read(&host, "cib.xml"), newer);
    assert_eq!(start("3.0.0").status, "exit 124", "it runs until the time limit");
}
