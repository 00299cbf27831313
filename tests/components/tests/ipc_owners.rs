//! Who may use an IPC server whose files belong to a group.

use std::{io::ErrorKind, process::Command, time::Duration};
use sys_qb::{Accept, Server, TransportType};
use testkit::waiting::poll;

const GROUP: u32 = 4711;
const TIMEOUT: Duration = Duration::from_secs(60);

/// Makes the handshake, but opens none of the connection's files.
const CLIENT: &str = r#"import socket, struct, sys
client = socket.socket(socket.AF_UNIX)
client.connect(("\0" + sys.argv[1]).ljust(108, "\0"))
client.send(struct.pack("i4xi4xI4x", -1, 24, 20000))
client.recv(1)"#;

#[test]
fn the_socket_transport_admits_only_the_group() {
    let name = format!("owners-{}", std::process::id());
    let server = Server::bind(&name, TransportType::Socket).expect("a free name");

    for (primary, other, refusal) in [(GROUP, 1, None), (1, GROUP, None), (1, 2, Some(ErrorKind::PermissionDenied))] {
        let mut command = Command::new("setpriv");
        command.args(["--reuid=65534", &format!("--regid={primary}"), &format!("--groups={other}")]);
        let mut client = command.args(["/usr/bin/python3", "-c", CLIENT, &name]).spawn().expect("setpriv");

        let mut handshake = poll(TIMEOUT, || server.accept().expect("a socket")).expect("a client");
        poll(TIMEOUT, || handshake.progress().expect("a valid request")).expect("a request");
        let result = handshake.accept(Accept { owner: Some((0, GROUP, 0o660)), ..Accept::default() });

        client.wait().expect("a child");
        assert_eq!(result.err().map(|error| error.kind()), refusal, "groups {primary} and {other}");
    }
}
