//! Implements transport udpu on an interface that may go down (`totemudpu.c`).
//!
//! The socket stays bound while the interface is down, so that no other process can take its address. Meanwhile nothing
//! is sent, so that this node forms its own ring.

use super::{Lines, interfaces};
use core_corosync_config::{TotemConfig, TransportChange};
use core_corosync_engine::Destination;
use core_totem::{InterfaceMonitor, Rebind, find_device};
use core_types::Level;
use std::io;
use std::net::SocketAddr;
use sys_corosync_config::error_with_errno;
use sys_net::Udpu;

/// The socket and the watched interface.
pub(crate) struct Unicast {
    pub(crate) socket: Udpu,
    watch: InterfaceMonitor,
}

impl Unicast {
    /// Binds the local node's address. Returns an error if that fails or if the interface is down.
    pub(crate) fn open(config: &TotemConfig, lines: &mut Lines) -> Result<Unicast, String> {
        let link = &config.links[0];
        let own = link.members.iter().find(|member| member.nodeid == config.nodeid).map(|member| member.address);
        let own = own.or(link.local).ok_or("the local node has no address on link 0")?;
        let local = SocketAddr::new(own, link.port);
        let mut socket = Udpu::bind(local, find_device(&interfaces(), own), config.timers.block_unlisted_ips)
            .map_err(|error| format!("bind token socket failed: {} on {local}", error_with_errno(&error)))?;
        if let Err(error) = socket.set_dscp(config.dscp) {
            lines.push((Level::Warning, format!("Cannot apply totem.ip_dscp: {}", error_with_errno(&error))));
        }
        let mut unicast = Unicast { socket, watch: InterfaceMonitor::new(own) };
        unicast.check(true, true, lines);
        if unicast.is_bound_to_network() {
            Ok(unicast)
        } else {
            Err("One of your ip addresses are now bound to localhost. Corosync would not work correctly.".to_owned())
        }
    }

    /// Adds or removes a peer, or applies `block_unlisted_ips`. Ignores other changes.
    pub(crate) fn change(&mut self, config: &TotemConfig, change: TransportChange, lines: &mut Lines) {
        match change {
            TransportChange::Add { member, .. } => {
                lines.push((Level::Notice, format!("adding new UDPU member {{{}}}", member.address)));
                if member.nodeid != config.nodeid
                    && let Err(error) = self.socket.add_peer(member.nodeid, member.address)
                {
                    let cause = error_with_errno(&error);
                    lines.push((Level::Warning, format!("Could not create socket for new member: {cause}")));
                }
            }
            TransportChange::Remove { member, .. } => {
                lines.push((Level::Notice, format!("removing UDPU member {{{}}}", member.address)));
                self.socket.remove_peer(member.nodeid);
            }
            TransportChange::BlockUnlisted => self.socket.block_unlisted(config.timers.block_unlisted_ips),
            _ => {}
        }
    }

    /// Checks the interface. Returns whether it went down or came up.
    pub(crate) fn check(&mut self, alone: bool, token_lost: bool, lines: &mut Lines) -> bool {
        let rebind =
            if token_lost { self.watch.check(&interfaces(), alone) } else { self.watch.tick(interfaces, alone) };
        let Some(Rebind { notice: Some(notice), .. }) = rebind else { return false };
        lines.push((Level::Notice, notice));
        true
    }

    /// Returns whether the sockets are bound to the cluster's interface. While that is down, they use the loopback.
    pub(crate) fn is_bound_to_network(&self) -> bool {
        self.watch.is_bound_to_network()
    }

    /// Sends a frame. Does nothing if the network is down.
    pub(crate) fn send(&self, destination: Destination, frame: &[u8]) -> io::Result<()> {
        match destination {
            _ if !self.is_bound_to_network() => Ok(()),
            Destination::Node(node) => self.socket.send(node, frame),
            Destination::Everyone => {
                self.socket.send_all(frame);
                Ok(())
            }
        }
    }
}
