//! Forwards a port on this machine's loopback to a node's `cluster-status`. Connections only go inwards, so the node gets no route out.

use std::{
    io,
    net::{Ipv4Addr, Shutdown, SocketAddr, TcpListener, TcpStream},
    os::unix::net::UnixStream,
    path::PathBuf,
    thread::{self, JoinHandle},
    time::Duration,
};

/// Maximum number of connections to one node's page. Further ones are closed.
const CONNECTIONS_MAX: usize = 64;

/// Time after which a connection is closed if nothing arrives at the browser. An open page reconnects.
const IDLE_TIMEOUT: Duration = Duration::from_secs(300);

/// Forwards `port`, or any free port if that one is in use, to a Unix socket until the process exits. Returns the address.
pub(super) fn forward(port: u16, socket: PathBuf) -> io::Result<SocketAddr> {
    let bind = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port));
    let listener = bind(port).or_else(|_| bind(0))?;
    let address = listener.local_addr()?;

    thread::spawn(move || {
        let mut relays: Vec<JoinHandle<io::Result<()>>> = Vec::new();
        for browser in listener.incoming().flatten() {
            relays.retain(|relay| !relay.is_finished());
            if relays.len() < CONNECTIONS_MAX
                && let Ok(node) = UnixStream::connect(&socket)
            {
                relays.push(thread::spawn(move || relay(&browser, &node)));
            }
        }
    });
    Ok(address)
}

/// Copies both directions until one side closes or fails.
fn relay(mut browser: &TcpStream, mut node: &UnixStream) -> io::Result<()> {
    node.set_read_timeout(Some(IDLE_TIMEOUT))?;
    node.set_write_timeout(Some(IDLE_TIMEOUT))?;
    browser.set_write_timeout(Some(IDLE_TIMEOUT))?;

    thread::scope(|scope| {
        scope.spawn(move || io::copy(&mut browser, &mut node).and(node.shutdown(Shutdown::Write)));
        io::copy(&mut node, &mut browser).and(browser.shutdown(Shutdown::Both))
    })
}
