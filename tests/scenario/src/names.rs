//! The hosts, resources and daemons that steps name.

use crate::{
    agent::Action,
    definition::Definition,
    syntax::{self, Syntax, Words, keywords},
};
use std::fmt;

/// The names of nodes. The model cluster has the first six.
const NODES: [&str; 13] =
    ["n1", "n2", "n3", "remote", "remote2", "remote3", "n4", "n5", "n6", "n7", "n8", "far", "%node"];

/// A host. The constants describe the model cluster.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Host(pub usize);

impl Host {
    /// The members.
    pub const MEMBERS: [Host; 3] = [Host(0), Host(1), Host(2)];
    /// The first remote node, and the only one on real hosts.
    pub const REMOTE: Host = Host(3);
    /// The remote nodes and guests.
    pub const REMOTES: [Host; 3] = [Host::REMOTE, Host(4), Host(5)];
    /// All hosts.
    pub const ALL: [Host; 6] = [Host(0), Host(1), Host(2), Host::REMOTE, Host(4), Host(5)];
    /// Stands for the node of the innermost loop; see [`crate::Step::ForEach`].
    pub(crate) const CURRENT: Host = Host(NODES.len() - 1);

    /// Returns the node's name.
    #[must_use]
    pub fn name(self) -> &'static str {
        NODES[self.0]
    }

    /// Returns whether it is a remote node or a guest.
    #[must_use]
    pub fn is_remote(self) -> bool {
        Host::REMOTES.contains(&self) || self.name() == "far"
    }

    /// Returns the host with a node's name.
    #[must_use]
    pub fn named(name: &str) -> Option<Host> {
        NODES.iter().position(|node| *node == name).map(Host)
    }

    /// Returns the host's outlet at the power switch. Fence devices know no names of nodes.
    #[must_use]
    pub fn outlet(self) -> &'static str {
        ["outlet1", "outlet2", "outlet3", "outlet4", "outlet5", "outlet6"][self.0]
    }

    /// Returns the host at an outlet.
    #[must_use]
    pub fn at_outlet(outlet: &str) -> Option<Host> {
        Host::ALL.into_iter().find(|host| host.outlet() == outlet)
    }
}

impl Syntax for Host {
    fn read(words: &mut Words) -> syntax::Result<Self> {
        words.names.push(words.peek());
        words.choose(&NODES).map(Host)
    }

    fn write(&self) -> String {
        self.name().to_owned()
    }
}

impl fmt::Debug for Host {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        to.write_str(self.name())
    }
}

/// A primitive resource. All but the last are those of the model cluster.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Resource {
    /// The first member of the group `service`.
    Address,
    /// The second member of that group.
    Database,
    /// A resource that may depend on the clone.
    Alone,
    /// A resource without constraints.
    Spare,
    /// The child of the clone `everywhere`.
    Each,
    /// The child of the promotable clone `stores`.
    Store,
    /// A virtual machine, which migrates live. It may be the container of a guest node.
    Machine,
    /// A unit of systemd. Only the simulation has one.
    Unit,
    /// The first instance of the globally unique clone `shards`. Both can run on one host.
    FirstShard,
    /// The second one.
    SecondShard,
    /// Like [`Resource::Machine`], for the second guest.
    SecondMachine,
    /// The same for the third.
    ThirdMachine,
    /// A primitive in a `cib` line.
    Custom(&'static Definition),
}

impl Resource {
    /// All resources of the model cluster.
    pub const ALL: [Resource; 12] = [
        Resource::Address,
        Resource::Database,
        Resource::Alone,
        Resource::Spare,
        Resource::Each,
        Resource::Store,
        Resource::Machine,
        Resource::Unit,
        Resource::FirstShard,
        Resource::SecondShard,
        Resource::SecondMachine,
        Resource::ThirdMachine,
    ];
    /// The machines in which those of [`Host::REMOTES`] run that are guests.
    pub const MACHINES: [Resource; 3] = [Resource::Machine, Resource::SecondMachine, Resource::ThirdMachine];
    /// The instances of the unique clone.
    pub const SHARDS: [Resource; 2] = [Resource::FirstShard, Resource::SecondShard];

    /// Returns its id.
    #[must_use]
    pub fn id(self) -> &'static str {
        match self {
            Resource::Address => "address",
            Resource::Database => "database",
            Resource::Alone => "alone",
            Resource::Spare => "spare",
            Resource::Each => "each",
            Resource::Store => "store",
            Resource::Machine => "machine",
            Resource::Unit => "unit",
            Resource::FirstShard => "shard:0",
            Resource::SecondShard => "shard:1",
            Resource::SecondMachine => "vm2",
            Resource::ThirdMachine => "vm3",
            Resource::Custom(definition) => definition.id,
        }
    }

    /// Returns the id of its element in the configuration.
    #[must_use]
    pub fn primitive_id(self) -> &'static str {
        if Resource::SHARDS.contains(&self) { "shard" } else { self.id() }
    }

    /// Returns the resources that serve a dependent as well as this one does, including itself.
    pub(crate) fn substitutes(self) -> impl Iterator<Item = Resource> {
        Resource::ALL.into_iter().filter(move |other| other.primitive_id() == self.primitive_id())
    }

    /// Returns the id of its group or clone, or else its own. Commands name this one, except for changes of parameters.
    #[must_use]
    pub fn top_id(self) -> &'static str {
        match self {
            Resource::Address | Resource::Database => "service",
            Resource::Each => "everywhere",
            Resource::Store => "stores",
            Resource::FirstShard | Resource::SecondShard => "shards",
            Resource::Custom(definition) => definition.top_id,
            _ => self.id(),
        }
    }

    /// Returns the name of the element that has [`Resource::top_id`].
    #[must_use]
    pub fn top_element(self) -> &'static str {
        match self {
            Resource::Address | Resource::Database => "group",
            Resource::Each | Resource::Store | Resource::FirstShard | Resource::SecondShard => "clone",
            Resource::Custom(definition) => definition.top_element,
            _ => "primitive",
        }
    }

    /// Returns the XML attributes that name its agent.
    #[must_use]
    pub fn agent(self) -> &'static str {
        match self {
            Resource::Unit => "class='systemd' type='unit'",
            Resource::Custom(definition) => definition.agent,
            _ => "class='ocf' provider='drill' type='Mark'",
        }
    }

    /// Returns whether the cluster ever calls this action for it.
    #[must_use]
    pub fn has(self, action: Action) -> bool {
        match action {
            Action::Start | Action::Stop | Action::Monitor => true,
            Action::Promote | Action::Demote => self.is_promotable(),
            Action::MigrateTo | Action::MigrateFrom => Resource::MACHINES.contains(&self),
            Action::Reload => self != Resource::Unit,
        }
    }

    /// Returns whether it may run on several hosts.
    #[must_use]
    pub fn is_cloned(self) -> bool {
        self.top_element() == "clone" && !Resource::SHARDS.contains(&self)
    }

    /// Returns whether it is the child of a promotable clone.
    #[must_use]
    pub fn is_promotable(self) -> bool {
        matches!(self, Resource::Store | Resource::Custom(Definition { is_promotable: true, .. }))
    }
}

impl fmt::Debug for Resource {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        to.write_str(self.id())
    }
}

impl Syntax for Resource {
    fn read(words: &mut Words) -> syntax::Result<Self> {
        words.names.push(words.peek());
        let custom: Vec<Resource> = words.definitions.iter().copied().map(Resource::Custom).collect();
        let known = if custom.is_empty() { &Resource::ALL[..] } else { &custom };
        let ids: Vec<&str> = known.iter().copied().map(Resource::id).collect();
        Ok(known[words.choose(&ids)?])
    }

    fn write(&self) -> String {
        self.id().to_owned()
    }
}

/// A daemon. A remote node has only an executor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Daemon {
    /// `corosync`
    Corosync,
    /// `pacemakerd`
    Launcher,
    /// `pacemaker-based`
    Cib,
    /// `pacemaker-fenced`
    Fencer,
    /// `pacemaker-execd`, or `pacemaker-remoted`
    Executor,
    /// `pacemaker-attrd`
    Attributes,
    /// `pacemaker-schedulerd`
    Scheduler,
    /// `pacemaker-controld`
    Controller,
}

keywords!(Daemon {
    "corosync" => Corosync,
    "pacemakerd" => Launcher,
    "pacemaker-based" => Cib,
    "pacemaker-fenced" => Fencer,
    "pacemaker-execd" => Executor,
    "pacemaker-attrd" => Attributes,
    "pacemaker-schedulerd" => Scheduler,
    "pacemaker-controld" => Controller,
});

impl Daemon {
    /// The daemons that `pacemakerd` starts.
    pub const CHILDREN: [Daemon; 6] =
        [Daemon::Cib, Daemon::Fencer, Daemon::Executor, Daemon::Attributes, Daemon::Scheduler, Daemon::Controller];

    /// Returns the name of its program on a host.
    #[must_use]
    pub fn program(self, host: Host) -> String {
        if host.is_remote() { "pacemaker-remoted".to_owned() } else { self.write() }
    }
}
