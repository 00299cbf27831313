//! Implements transport udp. Its sockets are bound to the interface that [`InterfaceMonitor`] selects (`totemudp.c`).

use super::{Lines, interfaces};
use core_corosync_config::TotemConfig;
use core_totem::{InterfaceMonitor, Rebind};
use core_types::Level;
use std::io;
use std::time::Duration;
use sys_corosync_config::error_with_errno;
use sys_net::{Group, Udp};

/// Maximum number of retries when binding at start (`BIND_MAX_RETRIES`). An IPv6 address may not be usable at once.
const BIND_TRIES: u32 = 10;
/// The pause after the first attempt (`BIND_RETRIES_INTERVAL`). Each further pause is longer by the same time.
const BIND_PAUSE: Duration = Duration::from_millis(10);

/// The sockets and the watched interface.
pub(crate) struct Multicast {
    pub(crate) socket: Udp,
    watch: InterfaceMonitor,
}

impl Multicast {
    /// Creates the sockets and binds them to the interface of link 0. Blocks while it retries a failed bind, up to
    /// [`BIND_TRIES`] times. The error is the text for the log.
    pub(crate) fn open(config: &TotemConfig, lines: &mut Lines) -> Result<Multicast, String> {
        let link = &config.links[0];
        let address = link.mcast.ok_or("no multicast address on link 0")?;
        let network = link.bindnet.or(link.local).ok_or("the local node has no address on link 0")?;
        let group = Group { address, port: link.port, ttl: link.ttl, broadcast: config.broadcast };
        let failed = |error: io::Error| format!("Unable to create sockets, exiting: {}", error_with_errno(&error));
        let socket = Udp::new(group, config.dscp).map_err(failed)?;
        let mut multicast = Multicast { socket, watch: InterfaceMonitor::new(network) };
        let rebind = multicast.watch.check(&interfaces(), true).ok_or("this host has no network interface")?;
        let mut tries = 0;
        while let Err(error) = multicast.socket.bind(rebind.to.address, rebind.to.index) {
            tries += 1;
            if tries > BIND_TRIES {
                return Err(failed(error));
            }
            std::thread::sleep(BIND_PAUSE * tries);
        }
        lines.extend(rebind.notice.map(|notice| (Level::Notice, notice)));
        Ok(multicast)
    }

    /// Checks the interface and binds the sockets again if necessary. Returns whether it went down or came up.
    pub(crate) fn check(&mut self, alone: bool, token_lost: bool, lines: &mut Lines) -> bool {
        let rebind =
            if token_lost { self.watch.check(&interfaces(), alone) } else { self.watch.tick(interfaces, alone) };
        let Some(Rebind { to, notice }) = rebind else { return false };
        if let Err(error) = self.socket.bind(to.address, to.index) {
            lines.push((
                Level::Error,
                format!("Unable to create sockets on {}: {}", to.address, error_with_errno(&error)),
            ));
            self.watch.failed();
        }
        let changed = notice.is_some();
        lines.extend(notice.map(|notice| (Level::Notice, notice)));
        changed
    }

    /// Returns whether the sockets are bound to the cluster's interface. While that is down, they use the loopback.
    pub(crate) fn is_bound_to_network(&self) -> bool {
        self.watch.is_bound_to_network()
    }
}
