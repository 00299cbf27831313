//! A node: its power, clock, disk, resources and daemons.

use crate::{
    clients::Expectation,
    daemons::{Attributes, Connection, Controller, Executor, Fencer},
    events::Input,
    part::Part,
};
use core_cib_manager::Manager;
use core_ipc::ClientId;
use core_messages::executor::Activation;
use core_pacemaker_daemon::launcher::Launcher;
use core_types::Release;
use core_xml::Document;
use scenario::{Host, Resource, Role};
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    rc::Rc,
    time::Duration,
};

/// A member of the cluster, or a remote node.
#[derive(Clone)]
pub(crate) struct Node {
    pub(crate) host: Host,
    pub(crate) name: String,
    /// Its id in `corosync.conf`. `None` for a remote node, and for a member that was removed.
    pub(crate) listed_id: Option<u32>,
    /// The id under which it runs or ran last.
    pub(crate) id: u32,
    /// The release of pacemaker that its daemons behave as when they start.
    pub(crate) release: Release,
    pub(crate) has_power: bool,
    /// Whether it does not boot.
    pub(crate) is_kept_off: bool,
    /// Whether it is cut off from all others.
    pub(crate) is_cut_off: bool,
    /// Number of its power losses. Events for an earlier boot are dropped.
    pub(crate) boots: u64,
    /// When it has booted last.
    pub(crate) booted: Duration,
    /// Whether a controller has started since then.
    pub(crate) has_had_controller: bool,
    /// Seconds by which its time of day is ahead.
    pub(crate) clock_offset: i64,
    /// The CIB on its disk.
    pub(crate) disk: Document,
    /// Resources that run.
    pub(crate) resources: BTreeMap<Resource, Role>,
    /// Whether `pacemakerd` has exited.
    pub(crate) is_stopped: bool,
    /// Whether a user wants pacemaker to end.
    pub(crate) is_stopping: bool,
    /// For how long a remote node is away once its executor has ended, if it is to reboot.
    pub(crate) reboot_time: Option<Duration>,
    pub(crate) launcher: Option<Launcher>,
    pub(crate) cib: Option<Manager>,
    pub(crate) fencer: Option<Fencer>,
    pub(crate) executor: Option<Executor>,
    pub(crate) attributes: Option<Attributes>,
    /// The number of the scheduler's next transition, if it runs.
    pub(crate) scheduler: Option<u32>,
    pub(crate) controller: Option<Controller>,
    /// Daemons that have a process, even if they still wait for others.
    pub(crate) spawned: BTreeSet<Part>,
    /// Daemons that are frozen, with the inputs that wait for them.
    pub(crate) frozen: BTreeMap<Part, Vec<Input>>,
    /// The inputs of a restarted controller that is in its group, but still waits for other daemons.
    pub(crate) early_inputs: Option<Vec<Input>>,
    /// Messages of the controller for the attribute daemon.
    pub(crate) outbox: VecDeque<Rc<Document>>,
    pub(crate) connections: BTreeMap<ClientId, Connection>,
    /// The fencer's replies that tools have not read yet.
    pub(crate) fence_results: BTreeMap<ClientId, Rc<Document>>,
    /// A counter for each daemon that rises whenever it ends. Inputs for an earlier life are dropped.
    lives: [u64; Part::COUNT],
    /// The attribute daemon's backup of the node's values.
    pub(crate) backup: String,
    /// What its executors have stored about active resources since the boot.
    pub(crate) activations: BTreeMap<String, Activation>,
    /// Whether its last controller since the boot has recorded a clean stop.
    pub(crate) has_stopped_cleanly: bool,
    /// When each daemon's timer expires.
    pub(crate) timers: [Option<Duration>; Part::COUNT],
    last_client: u64,
    /// The DC whose cluster it has joined last: its node, and its life there.
    pub(crate) leader: Option<(usize, u64)>,
    /// What its attribute may be.
    pub(crate) expected: Expectation,
}

/// Returns the id that the simulated corosync uses for the node with an index.
pub(crate) fn node_id(index: usize) -> u32 {
    u32::try_from(index + 1).expect("few nodes")
}

impl Node {
    /// Creates a node without power. A remote node has no id. `disk` is its stored CIB.
    pub(crate) fn new(host: Host, id: Option<u32>, disk: Document) -> Node {
        Node {
            host,
            name: host.name().to_owned(),
            listed_id: id,
            id: id.unwrap_or_default(),
            release: Release::OLDEST,
            has_power: false,
            is_kept_off: false,
            is_cut_off: false,
            boots: 0,
            booted: Duration::ZERO,
            has_had_controller: false,
            clock_offset: 0,
            disk,
            resources: BTreeMap::new(),
            is_stopped: false,
            is_stopping: false,
            reboot_time: None,
            launcher: None,
            cib: None,
            fencer: None,
            executor: None,
            attributes: None,
            scheduler: None,
            controller: None,
            spawned: BTreeSet::new(),
            frozen: BTreeMap::new(),
            early_inputs: None,
            outbox: VecDeque::new(),
            connections: BTreeMap::new(),
            fence_results: BTreeMap::new(),
            lives: [0; Part::COUNT],
            backup: String::new(),
            activations: BTreeMap::new(),
            has_stopped_cleanly: false,
            timers: [None; Part::COUNT],
            last_client: 0,
            leader: None,
            expected: Expectation::default(),
        }
    }

    /// Returns whether this is a remote node.
    pub(crate) fn is_remote(&self) -> bool {
        self.id == 0
    }

    /// Returns the daemon that the service manager starts.
    pub(crate) fn main_part(&self) -> Part {
        if self.is_remote() { Part::Executor } else { Part::Launcher }
    }

    /// Returns a counter that rises whenever the daemon `part` ends. It distinguishes the daemon's processes.
    pub(crate) fn life(&self, part: Part) -> u64 {
        self.lives[part as usize]
    }

    /// Returns whether the daemon `part` runs on this node. It may be frozen.
    pub(crate) fn is_running(&self, part: Part) -> bool {
        match part {
            Part::Cib => self.cib.is_some(),
            Part::Fencer => self.fencer.is_some(),
            Part::Executor => self.executor.is_some(),
            Part::Attributes => self.attributes.is_some(),
            Part::Scheduler => self.scheduler.is_some(),
            Part::Controller => self.controller.is_some(),
            Part::Launcher => self.launcher.is_some(),
            Part::Tools => self.has_power,
        }
    }

    /// Returns whether the daemon `part` accepts clients.
    pub(crate) fn is_serving(&self, part: Part) -> bool {
        self.is_running(part) && !self.frozen.contains_key(&part)
    }

    /// Returns the CIB, if the CIB manager would answer a query.
    pub(crate) fn current_cib(&self) -> Option<&Document> {
        self.cib.as_ref().filter(|_| self.is_serving(Part::Cib)).map(|cib| cib.cib().document())
    }

    /// Removes a daemon's state, clients and timer and increments its life, without notifying other daemons. A CIB
    /// manager's CIB is saved to the node's disk.
    pub(crate) fn end(&mut self, part: Part) {
        match part {
            Part::Cib => {
                if let Some(cib) = self.cib.take() {
                    self.disk = cib.cib().document().clone();
                }
            }
            Part::Fencer => self.fencer = None,
            Part::Executor => self.executor = None,
            Part::Attributes => self.attributes = None,
            Part::Scheduler => self.scheduler = None,
            Part::Controller => {
                self.controller = None;
                self.early_inputs = None;
                self.leader = None;
                self.outbox.clear();
            }
            Part::Launcher => self.launcher = None,
            Part::Tools => self.fence_results.clear(),
        }
        self.connections.retain(|_, connection| connection.daemon != part);
        self.spawned.remove(&part);
        self.frozen.remove(&part);
        self.lives[part as usize] += 1;
        self.timers[part as usize] = None;
    }

    /// Returns a client id that no daemon of this node has used yet.
    pub(crate) fn new_client_id(&mut self) -> ClientId {
        self.last_client += 1;
        ClientId(self.last_client)
    }
}
