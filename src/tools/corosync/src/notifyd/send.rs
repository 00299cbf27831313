//! The three outputs: the log, D-Bus signals and SNMP traps.

use crate::event::{
    Event, Node, Value,
    snmp::{Envelope, Manager},
};
use dbus::{
    Message,
    channel::{BusType, Channel},
};
use nix::libc::{LOG_DAEMON, LOG_ERR, LOG_NOTICE};
use std::{
    io,
    net::{SocketAddr, ToSocketAddrs, UdpSocket},
    time::{Duration, Instant, UNIX_EPOCH},
};
use sys_os::{Syslog, print_error};

/// How long the bus or the network may take to accept a message.
const SEND_TIMEOUT: Duration = Duration::from_secs(5);

/// Syslog, and standard error.
pub(crate) struct Log {
    syslog: Syslog,
    prints_notices: bool,
}

impl Log {
    pub(crate) fn open(prints_notices: bool) -> Log {
        Log { syslog: Syslog::open(c"notifyd", LOG_DAEMON), prints_notices }
    }

    pub(crate) fn notice(&self, text: &str) {
        self.write(LOG_NOTICE, &format!("[notice] {text}"), self.prints_notices);
    }

    pub(crate) fn error(&self, text: &str) {
        self.write(LOG_ERR, &format!("[error] {text}"), true);
    }

    fn write(&self, level: i32, line: &str, is_printed: bool) {
        self.syslog.write(level as u8, line);
        if is_printed {
            print_error(format_args!("{line}\n"));
        }
    }
}

/// The connection to the system bus, while it works.
#[derive(Default)]
pub(crate) struct Signals(Option<Channel>);

impl Signals {
    /// Broadcasts an event. Connects first if necessary, so that signals resume after a restart of the bus.
    pub(crate) fn send(&mut self, event: &Event, local: &Node) -> Result<(), String> {
        let mut signal = Message::new_signal("/org/corosync", "org.corosync", event.signal_name())?;
        for (_, value) in event.fields(local) {
            signal = match value {
                Value::Text(text) => signal.append1(text),
                Value::Id(id) => signal.append1(id),
                Value::Link(link) => signal.append1(u32::from(link)),
            };
        }

        // libdbus only notices a closed connection when it reads.
        let bus = match self.0.take() {
            Some(bus) if bus.read_write(Some(Duration::ZERO)).is_ok() && bus.is_connected() => bus,
            _ => Channel::get_private(BusType::System).map_err(|error| error.to_string())?,
        };
        while bus.pop_message().is_some() {}

        let deadline = Instant::now() + SEND_TIMEOUT;
        bus.send(signal).map_err(|()| "out of memory")?;
        while bus.has_messages_to_send() {
            let remaining = deadline.checked_duration_since(Instant::now()).ok_or("the system bus does not read")?;
            bus.read_write(Some(remaining)).map_err(|()| "the system bus has closed the connection")?;
        }
        self.0 = Some(bus);
        Ok(())
    }
}

/// The sender of traps to one manager.
pub(crate) struct Traps {
    manager: Manager,
    /// The manager's address. It is kept, because DNS may fail with the very outage that a trap reports.
    address: Option<SocketAddr>,
    community: String,
    last_request: u16,
}

impl Traps {
    pub(crate) fn new(manager: Manager, community: String) -> Traps {
        Traps { manager, address: None, community, last_request: 0 }
    }

    /// Sends the trap for an event, if it has one.
    pub(crate) fn send(&mut self, event: &Event, local: &Node) -> Result<(), String> {
        self.last_request = self.last_request.wrapping_add(1);
        let time = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs() as u32;
        let envelope = Envelope { community: &self.community, request: self.last_request, time };
        let Some(trap) = envelope.encode(event, local) else { return Ok(()) };

        self.transmit(&trap).map_err(|error| format!("Could not send SNMP trap to {}: {error}", self.manager.host))
    }

    fn transmit(&mut self, trap: &[u8]) -> io::Result<()> {
        if self.address.is_none() {
            let addresses = (self.manager.host.as_str(), self.manager.port).to_socket_addrs()?;
            self.address = addresses.min_by_key(|address| address.is_ipv6() != self.manager.prefers_ipv6);
        }
        let address = self.address.ok_or(io::ErrorKind::AddrNotAvailable)?;

        let socket = UdpSocket::bind(if address.is_ipv6() { "[::]:0" } else { "0.0.0.0:0" })?;
        socket.set_write_timeout(Some(SEND_TIMEOUT))?;
        socket.send_to(trap, address).map(drop)
    }
}
