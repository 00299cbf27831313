//! Clients of pacemaker 3.0.1 and later, whose messages have another header and come in parts.

use super::{host, our_program};
use core_ipc::{Flags, Format, TEXT_MAX, decode, encode};
use nix::errno::Errno;
use sys_qb::Client;
use testkit::{
    host::Outcome,
    pacemaker::{POLL_INTERVAL, Running},
};

/// Variable that makes this program the client.
const CLIENT: &str = "SYSTOLE_TEST_NEWER_CLIENT";
/// Messages that cibadmin and crm_attribute of pacemaker 3.0.3 sent.
const RECORDED: [&[u8]; 5] = [
    include_bytes!("pacemaker-3.0.3/1-register"),
    include_bytes!("pacemaker-3.0.3/2-query"),
    include_bytes!("pacemaker-3.0.3/3-create"),
    include_bytes!("pacemaker-3.0.3/4-find"),
    include_bytes!("pacemaker-3.0.3/5-modify"),
];
/// Maximum size of messages in bytes.
const BUFFER: usize = 128 << 10;
/// Timeout for replies in milliseconds.
const TIMEOUT: i32 = 20_000;

/// Sends a message as soon as there is room.
fn send(client: &Client, message: &[u8]) {
    while let Err(errno) = client.send(&[message]) {
        assert_eq!(errno, Errno::EAGAIN);
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// Returns the text of the next reply.
fn reply(client: &Client) -> String {
    let mut format = Format::default();
    loop {
        let mut part = vec![0; BUFFER];
        let length = client.receive(&mut part, TIMEOUT).expect("a reply");
        part.truncate(length);
        if format.receive(&mut part) {
            let message = decode(&part, TEXT_MAX).expect("a valid reply");
            assert!(message.flags.contains(Flags::TAKES_PARTS), "the reply has the older header");
            return message.text;
        }
    }
}

/// The client, which runs on the virtual host.
#[test]
#[ignore = "child program"]
fn the_newer_client() {
    assert!(std::env::var_os(CLIENT).is_some(), "a test starts this program");
    let client = Client::connect("cib_rw", BUFFER).expect("a connection");
    let mut format = Format::default();
    for recorded in RECORDED {
        send(&client, recorded);
        println!("{}", reply(&client));
        format.receive(&mut recorded.to_vec());
    }
    let nodes: String =
        (1..5000).map(|id| format!("<node id=\"{id}\" uname=\"a-long-name-for-node-{id}\"/>")).collect();
    for (operation, data) in [("cib_modify", format!("<nodes>{nodes}</nodes>")), ("cib_query", String::new())] {
        let text = format!(
            "<cib_command t=\"cib\" cib_op=\"{operation}\" cib_section=\"nodes\" cib_callid=\"9\" cib_callopt=\"4104\">\
             <cib_calldata>{data}</cib_calldata></cib_command>"
        );
        let message = encode(&text, 9, Flags::CLIENT_RESPONSE, usize::MAX).expect("a short message");
        let parts = format.parts(&message).expect("parts");
        parts.iter().for_each(|part| send(&client, part));
        println!("{operation}: {} parts, reply of {} bytes", parts.len(), reply(&client).len());
    }
}

#[test]
fn recorded_messages_of_pacemaker_3_get_replies() {
    let Some(host) = host("newer clients", &[]) else { return };
    // no process reads a pipe with the log of the long change
    let mut daemon = Running::start(&host, "env", &["PCMK_stderr=no", our_program(), "--stand-alone"]);
    daemon.await_socket(&host, "cib_shm");
    let this = std::env::current_exe().expect("this program");
    let mut client = host.command("timeout");
    client.arg("60").arg(this).args(testkit::library::child_arguments("newer::the_newer_client")).env(CLIENT, "1");
    let outcome = Outcome::of(&client.output().expect("nsenter runs"));
    assert!(outcome.success() && daemon.is_running(), "{}\n{}", outcome.stdout, outcome.stderr);
    let lines: Vec<&str> = outcome.stdout.lines().filter(|line| line.starts_with(['<', 'c'])).collect();
    let expected = [
        "cib_clientid=",
        "<cib_calldata><cib crm_feature_set=",
        "cib_op=\"cib_create\" cib_callid=\"3\"",
        // the option does not exist yet
        "cib_rc=\"-6\"",
        "cib_op=\"cib_modify\" cib_callid=\"4\"",
        "cib_modify: 2 parts",
        "cib_query: 1 parts, reply of 2",
    ];
    assert_eq!(lines.len(), expected.len(), "{}", outcome.stdout);
    for (line, expected) in lines.iter().zip(expected) {
        assert!(line.contains(expected), "{expected}: {line}");
    }
    for changed in [lines[2], lines[4]] {
        assert!(changed.contains("cib_rc=\"0\""), "{changed}");
    }
}
