//! Describes a test of Corosync alone: members, network and faults. `make rings` checks it, and `make parity` compares it with upstream.
//!
//! Its name, such as `ring,ssu,knet,crypto,loss,stop`, has a letter of [`MEMBERS`] for each node, and then words for the network and
//! for the [faults](super::faults::ALL). The faults happen one after another. `all` stands for the usual ones that the
//! preceding words allow.

use super::{
    faults::{self, Fault},
    witnessed::WitnessedRing,
};
use crate::hosts;
use std::{path::Path, str::FromStr};
use testkit::{
    cluster::{Build, Cluster, DEBIAN, DEBIAN_13, Member, OUR_COROSYNC, conf::NetworkSettings},
    lan,
};

/// The first word of each name.
pub const PREFIX: &str = "ring,";

/// Systole, upstream, and upstream on Debian 13.
pub const MEMBERS: [(char, Member); 3] = [('s', OUR_COROSYNC), ('u', DEBIAN), ('t', DEBIAN_13)];

/// The compression models of Debian's libknet. Each is a word for the network.
pub(super) const COMPRESSIONS: [&str; 7] = ["zlib", "lz4", "lz4hc", "lzo2", "lzma", "bzip2", "zstd"];

/// What a name means.
#[derive(Debug, Clone)]
pub struct RingTest {
    /// The name.
    pub name: String,
    /// The nodes.
    pub members: Vec<Member>,
    /// The network.
    pub network: NetworkSettings,
    /// Whether there is a quorum device.
    pub has_device: bool,
    /// The faults.
    pub faults: Vec<Fault>,
}

impl FromStr for RingTest {
    type Err = String;

    fn from_str(name: &str) -> Result<RingTest, String> {
        let (letters, words) = name.strip_prefix(PREFIX).and_then(|rest| rest.split_once(',')).unwrap_or_default();
        let member = |letter| MEMBERS.iter().find(|(own, _)| *own == letter).map(|(_, member)| *member);
        let members: Option<Vec<Member>> = letters.chars().map(member).collect();
        let Some(members) = members.filter(|members| members.len() >= 2) else {
            return Err(format!(
                "{name}: use ring,NODES,NETWORK,FAULTS, with s, u or t for each of at least two nodes"
            ));
        };

        let network = NetworkSettings::KNET;
        let mut test = RingTest { name: name.to_owned(), members, network, has_device: false, faults: Vec::new() };
        words.split(',').try_for_each(|word| test.add_word(word))?;
        Ok(test)
    }
}

impl RingTest {
    fn add_word(&mut self, word: &str) -> Result<(), String> {
        match word {
            "knet" => self.network.transport = "knet",
            "udpu" => self.network.transport = "udpu",
            "crypto" => self.network.crypto = true,
            "ipv6" => self.network.ipv6 = true,
            "two-links" => self.network.links = 2,
            "qdevice" => self.has_device = true,
            "all" => {
                self.faults =
                    faults::ALL.into_iter().filter(|fault| fault.is_usual_in(&self.members, self.network)).collect();
            }
            _ if let Some(model) = COMPRESSIONS.into_iter().find(|model| *model == word) => {
                self.network.compression = Some(model);
            }
            _ if let Some(fault) = faults::ALL.into_iter().find(|fault| fault.word == word) => self.faults.push(fault),
            _ => {
                return Err(format!(
                    "{}: `{word}` is unknown. For the network, use knet, udpu, crypto, ipv6, two-links, qdevice, {}. \
                     For faults, use all, {}",
                    self.name,
                    COMPRESSIONS.join(", "),
                    faults::ALL.map(|fault| fault.word).join(", "),
                ));
            }
        }
        Ok(())
    }

    /// Starts a daemon and a witness for each build, and does not wait for the ring. `quorum` has further lines for the quorum
    /// section, unless there is a quorum device. Logs go to `directory`.
    pub fn start(&self, builds: &[Build], quorum: &str, directory: &Path) -> Result<WitnessedRing, String> {
        let cluster = if self.has_device {
            start_with_device(builds, self.network, directory)?
        } else {
            Cluster::start(builds, self.network, quorum, directory)?
        };
        WitnessedRing::start_on(cluster, &hosts::compile_witness()?)
    }
}

/// Starts the hosts and a quorum device, whose server runs on the host after the members.
fn start_with_device(builds: &[Build], network: NetworkSettings, directory: &Path) -> Result<Cluster, String> {
    let address = lan::address(builds.len(), 0);
    let quorum = format!("device {{\nmodel: net\nvotes: 1\nnet {{\nhost: {address}\ntls: off\n}}\n}}\n");
    let mut cluster = Cluster::start(builds, network, &quorum, directory)?;

    let server = "mkdir -p /run/corosync-qnetd; exec corosync-qnetd -f -s off";
    cluster.spawn_background(cluster.client(), "qnetd", &["sh", "-c", server])?;

    // A client ends with its Corosync.
    let client = "mkdir -p /run/corosync-qdevice; while sleep 1; do corosync-qdevice -f; done";
    (0..cluster.size()).try_for_each(|host| cluster.spawn_background(host, "qdevice", &["sh", "-c", client]))?;
    Ok(cluster)
}
