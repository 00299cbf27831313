//! Targets for fuzzing. Everything that reads data from outside is a target: a function that takes any bytes. The fuzzer
//! (`src/main.rs`) calls the targets. The tests (`tests/replay.rs`) call them with the corpus and with changed copies of it.
//!
//! A target fails by a panic: a failed assertion, an overflow or an index out of bounds. Targets keep nothing from one input to
//! the next, so that an input alone reproduces a failure.
#![forbid(unsafe_code)]

pub mod ais;
pub mod attributes;
pub mod ccm;
pub mod clients;
pub mod config;
mod edit;
pub mod engine;
pub mod exchange;
pub mod ha_files;
pub mod heartbeat;
mod host;
pub mod icmap;
pub mod knet;
pub mod mutate;
pub mod pcmk;
pub mod qb;
pub mod records;
pub mod replies;
pub mod ring;
pub mod scheduler;
mod seeds;
pub mod services;
pub mod sync;

use virtual_hosts::random::Random;

/// The format of a target's inputs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shape {
    /// Any bytes.
    Bytes,
    /// A stream of [`records`].
    Records,
    /// A stream of [`records`] whose contents are edits of XML messages; see [`exchange`].
    Edits,
}

/// A function to fuzz.
pub struct Target {
    /// Its name, and the name of its folder in `corpus`.
    pub name: &'static str,
    /// The format of its inputs.
    pub shape: Shape,
    /// Processes an input.
    pub run: fn(&[u8]),
    /// Returns valid inputs, with which fuzzing starts.
    pub seeds: fn() -> Vec<Vec<u8>>,
}

impl Target {
    /// Returns a changed copy of an input. May insert parts of `other`.
    pub fn mutated(&self, input: &[u8], other: &[u8], random: &mut Random) -> Vec<u8> {
        match self.shape {
            Shape::Bytes => mutate::bytes(input, other, random),
            Shape::Records => mutate::stream(input, other, random),
            Shape::Edits => mutate::edits(input, other, random),
        }
    }
}

const fn bytes(name: &'static str, run: fn(&[u8]), seeds: fn() -> Vec<Vec<u8>>) -> Target {
    Target { name, shape: Shape::Bytes, run, seeds }
}

const fn records(name: &'static str, run: fn(&[u8]), seeds: fn() -> Vec<Vec<u8>>) -> Target {
    Target { name, shape: Shape::Records, run, seeds }
}

const fn edits(name: &'static str, run: fn(&[u8]), seeds: fn() -> Vec<Vec<u8>>) -> Target {
    Target { name, shape: Shape::Edits, run, seeds }
}

/// All targets.
pub const TARGETS: [Target; 41] = [
    records("qb_handshake", qb::handshake, seeds::handshake),
    bytes("qb_answer", qb::answer, seeds::answer),
    records("qb_shared", qb::shared, seeds::shared),
    records(
        "service_cpg",
        |input| services::run(|files| Box::new(core_corosync_engine::cpg::Cpg::new(files.buffers.clone())), input),
        seeds::service_cpg,
    ),
    records(
        "service_cfg",
        |input| services::run(|_| Box::new(core_corosync_engine::cfg::Cfg::new()), input),
        seeds::service_cfg,
    ),
    records(
        "service_cmap",
        |input| services::run(|_| Box::new(core_corosync_engine::cmap::Cmap::new()), input),
        seeds::service_cmap,
    ),
    records(
        "service_quorum",
        |input| services::run(|_| Box::new(core_corosync_engine::quorum::Quorum::new()), input),
        seeds::service_quorum,
    ),
    records(
        "service_votequorum",
        |input| {
            services::run(
                |files| Box::new(core_corosync_engine::votequorum::Votequorum::new(files.state.clone())),
                input,
            );
        },
        seeds::service_votequorum,
    ),
    records("client_cpg", clients::cpg, seeds::clients::cpg),
    records("client_cfg", clients::cfg, seeds::clients::cfg),
    records("client_cmap", clients::cmap, seeds::clients::cmap),
    records("client_quorum", clients::quorum, seeds::clients::quorum),
    records("client_votequorum", clients::votequorum, seeds::clients::votequorum),
    bytes("config", config::main_file, seeds::config),
    bytes("uidgid", config::uidgid, seeds::uidgid),
    bytes("ha_files", ha_files::run, ha_files::seeds),
    records("icmap", icmap::run, seeds::icmap),
    bytes("knet_packet", knet::packet, knet::packets),
    records("knet_links", knet::run, knet::streams),
    bytes("totem_frame", ring::frame, ring::valid_frames),
    records("totem_ring", ring::run, seeds::totem_ring),
    records("totem_packed", ring::run, seeds::totem_packed),
    records("sync", sync::run, seeds::sync),
    records("engine", engine::run, seeds::engine),
    bytes("pcmk_ipc", pcmk::ipc, pcmk::ipc_seeds),
    bytes("pcmk_peers", pcmk::peers, pcmk::peers_seeds),
    edits("pcmk_replies", replies::run, replies::seeds),
    records("pcmk_parts", replies::parts, replies::parts_seeds),
    records("cib_manager", pcmk::manager, pcmk::manager_seeds),
    records("attributes", attributes::attributes, attributes::seeds),
    records("ais_calls", ais::calls, ais::seeds),
    records("ais_group", ais::group, ais::seeds),
    edits("controller", exchange::controller::run, exchange::controller::seeds),
    edits("fencer", exchange::fencer::run, exchange::fencer::seeds),
    edits("executor", exchange::executor::run, exchange::executor::seeds),
    edits("launcher", exchange::launcher::run, exchange::launcher::seeds),
    edits("scheduler", scheduler::run, scheduler::seeds),
    bytes("hb_message", heartbeat::message, heartbeat::message_seeds),
    records("hb_node", heartbeat::node, heartbeat::node_seeds),
    records("ccm_peers", ccm::peers, ccm::peers_seeds),
    bytes("ccm_client", ccm::client, ccm::client_seeds),
];
