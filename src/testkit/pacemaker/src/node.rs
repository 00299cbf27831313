//! A node: its power, disk, resources and daemons.

use crate::{
    clients::Expectation,
    daemons::{Attributes, Cib, Controller, Executor, Fencer},
    part::Part,
};
use core_pcmk_ipc::ClientId;
use core_xml::Document;
use std::{
    collections::{BTreeSet, VecDeque},
    rc::Rc,
    time::Duration,
};

/// A node.
pub(crate) struct Node {
    pub(crate) name: String,
    pub(crate) id: u32,
    pub(crate) has_power: bool,
    /// Whether it can no longer boot.
    pub(crate) is_broken: bool,
    /// Number of its power losses. Events for an earlier boot are dropped.
    pub(crate) boots: u64,
    /// The CIB on its disk.
    pub(crate) disk: Document,
    /// Resources that run.
    pub(crate) resources: BTreeSet<String>,
    /// Whether pacemaker has ended.
    pub(crate) is_stopped: bool,
    /// Whether a user wants pacemaker to end. `pacemakerd` starts no daemon again.
    pub(crate) is_stopping: bool,
    pub(crate) cib: Option<Cib>,
    pub(crate) fencer: Option<Fencer>,
    pub(crate) executor: Option<Executor>,
    pub(crate) attributes: Option<Attributes>,
    pub(crate) controller: Option<Controller>,
    /// Messages of the controller for the attribute daemon.
    pub(crate) outbox: VecDeque<Rc<Document>>,
    /// A counter for each daemon that rises whenever it ends. Inputs for an earlier life are dropped.
    pub(crate) lives: [u64; 5],
    /// The attribute daemon's backup of the node's values.
    pub(crate) backup: String,
    /// Daemons that were started since the last boot.
    pub(crate) started: BTreeSet<Part>,
    /// When each daemon's timer expires.
    pub(crate) timers: [Option<Duration>; 5],
    pub(crate) last_client: u64,
    /// The DC whose cluster it has joined last: its node, and its life there.
    pub(crate) leader: Option<(usize, u64)>,
    /// What its attribute may be.
    pub(crate) expected: Expectation,
}

/// Returns the id of the node with an index.
pub(crate) fn node_id(index: usize) -> u32 {
    u32::try_from(index + 1).expect("few nodes")
}

impl Node {
    /// Creates a node without power. Index 0 has the name `n1` and the id 1. `disk` is its stored CIB.
    pub(crate) fn new(index: usize, disk: Document) -> Node {
        Node {
            name: format!("n{}", index + 1),
            id: node_id(index),
            has_power: false,
            is_broken: false,
            boots: 0,
            disk,
            resources: BTreeSet::new(),
            is_stopped: false,
            is_stopping: false,
            cib: None,
            fencer: None,
            executor: None,
            attributes: None,
            controller: None,
            outbox: VecDeque::new(),
            lives: [0; 5],
            backup: String::new(),
            started: BTreeSet::new(),
            timers: [None; 5],
            last_client: 0,
            leader: None,
            expected: Expectation::default(),
        }
    }

    /// Returns a counter that rises whenever the daemon `part` ends. It distinguishes the daemon's processes.
    pub(crate) fn life(&self, part: Part) -> u64 {
        self.lives[part as usize]
    }

    /// Returns whether the daemon `part` runs on this node.
    pub(crate) fn is_running(&self, part: Part) -> bool {
        match part {
            Part::Cib => self.cib.is_some(),
            Part::Fencer => self.fencer.is_some(),
            Part::Executor => self.executor.is_some(),
            Part::Attributes => self.attributes.is_some(),
            Part::Controller => self.controller.is_some(),
        }
    }

    /// Removes a daemon's state and timer and increments its life, without notifying other daemons. A CIB manager's CIB
    /// is saved to the node's disk.
    pub(crate) fn end(&mut self, part: Part) {
        match part {
            Part::Cib => {
                if let Some(cib) = self.cib.take() {
                    self.disk = cib.manager.cib().document().clone();
                }
            }
            Part::Fencer => self.fencer = None,
            Part::Executor => self.executor = None,
            Part::Attributes => self.attributes = None,
            Part::Controller => {
                self.controller = None;
                self.leader = None;
                self.outbox.clear();
            }
        }
        self.lives[part as usize] += 1;
        self.timers[part as usize] = None;
    }

    /// Returns a client id that no daemon of this node has used yet.
    pub(crate) fn new_client_id(&mut self) -> ClientId {
        self.last_client += 1;
        ClientId(self.last_client)
    }
}
