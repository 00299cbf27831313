//! Holds the daemon, the libraries and the tools to what upstream's Corosync 3.2.0 prints and exports.

use crate::slow::daemon::{CONF, Conf, Daemon, READY, binary};
use crate::slow::live::with_peer;
use crate::slow::machine::{self, in_namespaces};
use core_types::{CorosyncRelease, paths};
use corosync_client::tokio::Votequorum;
use corosync_client::votequorum::{Event, device_name};
use nix::sys::signal::Signal;
use std::{fs, os::unix::fs::symlink, path::Path, process::Command, time::Duration};
use testkit::library::{Folder, assert_same_lines, program};

const FIXTURES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/corosync/release-3.2.0");
const INCLUDE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../include");
/// What upstream's default build prints for `-v`.
const BANNER: &str = include_str!("../release-3.2.0/version.txt");
/// On each line, a library and one of its functions with the version.
const SYMBOLS: &str = include_str!("../release-3.2.0/symbols.txt");

/// Returns a directory with Systole's libraries under their SONAMEs.
fn link_libraries() -> Folder {
    let directory = Folder::new("corosync-3.2");
    for (soname, _) in SYMBOLS.lines().filter_map(|line| line.split_once(' ')) {
        let link = directory.0.join(soname);
        if !link.exists() {
            symlink(program(soname.rsplit_once('.').expect("a version").0), link).expect("a link");
        }
    }
    directory
}

fn run_script(script: &str, directory: &Path) -> String {
    let mut shell = Command::new("sh");
    shell.args(["-ec", script]).current_dir(directory).env("LD_LIBRARY_PATH", directory);
    let output = shell.env(CorosyncRelease::VARIABLE, "3.2.0").output().expect("a shell");
    assert!(output.status.success(), "{script}: {output:?}");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

fn start_as(release: &str, arguments: &[&str]) -> Daemon {
    Daemon::start(Command::new(binary()).args(arguments).env(CorosyncRelease::VARIABLE, release))
}

fn write_key() {
    fs::write(paths::COROSYNC_KEY, [7; 256]).expect("a key");
}

/// A program is linked against a stub with upstream's symbols, and then loaded with Systole's library.
#[test]
fn programs_load_with_and_without_upstreams_symbol_versions() {
    let libraries = link_libraries();
    let symbols: Vec<(&str, &str)> = SYMBOLS.lines().filter_map(|line| line.split_once(' ')).collect();
    assert!(symbols.contains(&("libvotequorum.so.8", "votequorum_model_initialize@@COROSYNC_VOTEQUORUM_1.1")));

    for of_library in symbols.chunk_by(|one, other| one.0 == other.0) {
        let soname = of_library[0].0;
        let functions = of_library.iter().map(|(_, symbol)| symbol.split_once("@@").unwrap_or((symbol, "")));
        let functions: Vec<(&str, &str)> = functions.collect();

        let mut nodes: Vec<&str> = functions.iter().map(|(_, node)| *node).filter(|node| !node.is_empty()).collect();
        nodes.sort_unstable();
        nodes.dedup();
        let each = |node: Option<&str>, form: &str| -> String {
            let selected = functions.iter().filter(|(_, own)| node.is_none_or(|node| node == *own));
            selected.map(|(name, _)| form.replace("NAME", name)).collect()
        };
        let versions: Vec<String> =
            nodes.iter().map(|node| format!("{node} {{ {} }};", each(Some(node), "NAME;"))).collect();
        let main = format!(
            "{} void (*all[])(void) = {{ {} }}; int main(void) {{ return 0; }}",
            each(None, "void NAME(void);"),
            each(None, "NAME,")
        );
        for (name, text) in
            [("stub.c", each(None, "void NAME(void) {}")), ("main.c", main), ("versions", versions.concat())]
        {
            fs::write(libraries.0.join(name), text).expect("a file");
        }

        let versioned = if nodes.is_empty() { "" } else { "-Wl,--version-script=versions" };
        for option in [versioned, ""] {
            let stub = format!("cc -shared -fPIC -Wl,-soname,{soname} {option} -o stub.so stub.c");
            run_script(&format!("{stub}; cc -o main main.c stub.so; LD_BIND_NOW=1 ./main"), &libraries.0);
        }
    }
}

#[test]
fn the_new_calls_and_options_print_what_upstreams_do() {
    in_namespaces("release_3_2::the_new_calls_and_options_print_what_upstreams_do", || {
        let directory = link_libraries();
        symlink(program("corosync-tools"), directory.0.join("corosync-quorumtool")).expect("a link");
        run_script(&format!("cc -I{INCLUDE} -o extra_info {FIXTURES}/extra_info.c libvotequorum.so.8"), &directory.0);

        // The library asks for the new events, so they also come from a daemon that behaves as an older release.
        write_key();
        Conf::default().write();
        for release in ["3.2.0", "3.1.7"] {
            let mut daemon = start_as(release, &["-f"]);
            daemon.wait_for(READY);
            let printed = run_script(&format!("PATH=$PWD:$PATH timeout 100 sh {FIXTURES}/session.sh"), &directory.0);
            assert_same_lines(include_str!("../release-3.2.0/session.txt"), &printed);
            daemon.stop(Signal::SIGTERM).assert(release, 0, &format!("Corosync Cluster Engine {release} starting up"));
        }
    });
}

#[test]
fn a_zero_copy_buffer_may_be_longer_than_a_request() {
    in_namespaces("release_3_2::a_zero_copy_buffer_may_be_longer_than_a_request", || {
        let directory = link_libraries();
        Conf::default().write();
        let daemon = Daemon::start_serving();

        let build = format!("cc -I{INCLUDE} -o long_buffer {FIXTURES}/long_buffer.c libcpg.so.4");
        run_script(&format!("{build}; timeout 100 ./long_buffer"), &directory.0);
        daemon.stop(Signal::SIGTERM);
    });
}

#[test]
fn the_async_client_sets_reads_and_follows_extra_information() {
    in_namespaces("release_3_2::the_async_client_sets_reads_and_follows_extra_information", || {
        Conf::default().write();
        let daemon = Daemon::start_serving();

        let exchange = async {
            let votes = Votequorum::connect().await?;
            votes.track().await?;
            votes.call(|votes| votes.qdevice_register(device_name(b"disk")?)).await?;
            votes.set_qdevice_extra_info(b"slot 3").await?;
            loop {
                if let Event::ExtraInfo { nodeid, info, .. } = votes.next_event().await? {
                    return Ok::<_, corosync_client::CsError>([info, votes.qdevice_extra_info(nodeid).await?]);
                }
            }
        };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
        let infos = runtime.block_on(async { tokio::time::timeout(Duration::from_secs(30), exchange).await });
        assert_eq!(infos.expect("an event in time"), Ok([b"slot 3".to_vec(), b"slot 3".to_vec()]));
        daemon.stop(Signal::SIGTERM);
    });
}

#[test]
fn the_record_decides_about_encryption_unless_the_node_was_upgraded() {
    in_namespaces("release_3_2::the_record_decides_about_encryption_unless_the_node_was_upgraded", || {
        machine::mount(&["-t", "tmpfs", "private", "/var/lib"]);
        for directory in ["/var/lib/corosync", "/var/lib/systole"] {
            fs::create_dir(directory).expect("a directory");
        }
        Conf::default().write();
        start_as("", &["-t"]).end().assert("no record", 0, "exiting normally");
        start_as("3.2", &["-t"]).end().assert("a typo", 8, "does not know Corosync 3.2;");

        fs::write(paths::COROSYNC_RECORD, BANNER).expect("a record");
        start_as("", &["-t"]).end().assert("no key", 8, "Could not open /etc/corosync/authkey");
        let version = start_as("", &["-v"]).end().output;
        assert_eq!(CorosyncRelease::from_banner(&version), CorosyncRelease::from_banner(BANNER));
        let titles = |text: &str| -> Vec<String> {
            text.lines().filter_map(|line| Some(line.split_once(':')?.0.to_owned())).collect()
        };
        assert_eq!(titles(&version), titles(BANNER));

        fs::write(paths::COROSYNC_KEEP_UNENCRYPTED, "").expect("a file");
        start_as("", &["-t"]).end().assert("upgraded", 0, "Packets are not encrypted, as before");
    });
}

#[test]
fn the_log_says_that_only_the_peer_encrypts() {
    in_namespaces("release_3_2::the_log_says_that_only_the_peer_encrypts", || {
        let ping = fs::read(format!("{FIXTURES}/encrypted-ping")).expect("a packet of upstream's");
        let peer = std::net::UdpSocket::bind("127.0.0.2:5405").expect("a socket");
        fs::write(CONF, with_peer(Conf::default(), "127.0.0.2")).expect("a configuration file");
        let daemon = Daemon::start_serving();

        testkit::waiting::wait_until("the warning", || {
            peer.send_to(&ping, "127.0.0.1:5405").expect("a packet is sent");
            daemon.output().contains("Node 2 encrypts or signs its packets, but node 1 does not")
        });
        daemon.stop(Signal::SIGTERM);
    });
}
