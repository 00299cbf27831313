//! What a conversion needs beside the two files: the operator's options and facts about the node.

use core_heartbeat_messages::NodeName;
use std::net::IpAddr;
use std::path::Path;
use std::str::FromStr;

/// The operator's choices.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// Addresses for corosync. They override those that the conversion finds.
    pub addresses: Vec<Address>,
    /// Scripts that are called as Heartbeat does, even if pacemaker has an agent or a class for them.
    pub kept_scripts: Vec<String>,
    /// Scripts that must never be called with `status`.
    pub scripts_without_status: Vec<String>,
}

/// A node's address in a network, written `NODE:INTERFACE=ADDRESS`.
#[derive(Clone, Debug)]
pub struct Address {
    pub(crate) node: NodeName,
    /// The name of the network's interface in the local ha.cf.
    pub(crate) interface: String,
    pub(crate) address: IpAddr,
}

impl FromStr for Address {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Address, Self::Err> {
        const EXPECTED: &str = "expected NODE:INTERFACE=ADDRESS, such as bob:eth1=192.0.2.2";
        let (node, rest) = text.split_once(':').ok_or(EXPECTED)?;
        let (interface, address) = rest.split_once('=').ok_or(EXPECTED)?;
        let address = address.parse().map_err(|_| EXPECTED)?;
        Ok(Address { node: NodeName::new(node), interface: interface.into(), address })
    }
}

/// An executable script.
#[derive(Clone, Debug)]
pub enum Script {
    /// A script in `resource.d`, with its text.
    Resource(String),
    /// A script that is only in `init.d`.
    Init,
}

/// The machine on which the conversion runs. Errors are sentences for the operator.
pub trait System {
    /// Returns its host name.
    fn host_name(&self) -> String;
    /// Returns the addresses of one of its interfaces.
    fn addresses(&self, interface: &str) -> Vec<IpAddr>;
    /// Returns the addresses for a host name or the text of an address.
    fn resolve(&self, host: &str) -> Vec<IpAddr>;
    /// Returns the script with this name, if there is one.
    fn script(&self, name: &str) -> Option<Script>;
    /// Returns the names of a fence plugin's parameters, in order.
    fn plugin_parameters(&self, plugin: &str) -> Result<Vec<String>, String>;
    /// Returns the content of a file.
    fn read(&self, file: &Path) -> Result<Vec<u8>, String>;
}
