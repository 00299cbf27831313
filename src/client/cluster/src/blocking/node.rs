//! The operations on a node.

use super::manager::Manager;
use crate::{error::Error, shared::attribute::Update};
use core_cib::attribute::{Location, Node};
use core_messages::cib::CibError;
use pacemaker_client::{
    attributes::{self, Change, SyncPoint, Task},
    nearest_release,
};

/// How long a node keeps an attribute.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lifetime {
    /// Until it is removed. It is part of the configuration.
    Permanent,
    /// Until the node leaves the cluster. It overrides a permanent one, and appears in the status a moment after it is set.
    Transient,
}

/// The operations on one node.
#[derive(Clone, Debug)]
pub struct NodeHandle {
    name: String,
}

impl NodeHandle {
    pub(super) fn new(name: &str) -> NodeHandle {
        NodeHandle { name: name.to_owned() }
    }

    /// Moves all resources away from the node, and keeps them away, also after a reboot.
    pub fn standby(&self) -> Result<(), Error> {
        self.switch("standby", Some("on"))
    }

    /// Lets the node run resources again.
    pub fn unstandby(&self) -> Result<(), Error> {
        self.switch("standby", None)
    }

    /// Makes the cluster leave the node's resources alone, or manage them again.
    pub fn set_maintenance(&self, is_on: bool) -> Result<(), Error> {
        self.switch("maintenance", is_on.then_some("true"))
    }

    /// Sets an attribute, or removes it with `None`. [`Node::attributes`](crate::status::Node::attributes) has the values.
    pub fn set_attribute(&self, name: &str, value: Option<&str>, lifetime: Lifetime) -> Result<(), Error> {
        let mut manager = Manager::connect()?;
        let node = self.find(&mut manager)?;
        match lifetime {
            Lifetime::Permanent => manager.set_value(&location(node, name, lifetime), value),
            Lifetime::Transient => self.set_transient(&node, name, value),
        }
    }

    /// Sets a permanent attribute, and removes a transient one that would override it.
    fn switch(&self, name: &str, value: Option<&str>) -> Result<(), Error> {
        let mut manager = Manager::connect()?;
        let node = self.find(&mut manager)?;
        let is_overridden = manager.value(&location(node.clone(), name, Lifetime::Transient))?.is_some();

        manager.set_value(&location(node.clone(), name, Lifetime::Permanent), value)?;
        if is_overridden {
            self.set_transient(&node, name, None)?;
        }
        Ok(())
    }

    fn find(&self, manager: &mut Manager) -> Result<Node, Error> {
        Node::find(manager, &self.name).map_err(|code| {
            if code == CibError::NotFound { Error::NoSuchNode(self.name.clone()) } else { manager.explain(code) }
        })
    }

    fn set_transient(&self, node: &Node, name: &str, value: Option<&str>) -> Result<(), Error> {
        let change = Change {
            task: Some(Task::Update),
            name: Some(name.to_owned()),
            value: value.map(str::to_owned),
            host: Some(self.name.clone()),
            is_remote: node.is_remote,
            ..Change::default()
        };
        let update = Update::new(change, Some(SyncPoint::Local), nearest_release()).ok_or_else(|| {
            Error::Impossible("before Pacemaker 2.1.6, nothing confirms an increment: set the value itself".to_owned())
        })?;

        Ok(update.send(&mut attributes::Client::connect()?)?)
    }
}

fn location(node: Node, name: &str, lifetime: Lifetime) -> Location {
    let section = if lifetime == Lifetime::Permanent { "nodes" } else { "status" };
    Location { section: section.to_owned(), node: Some(node), name: Some(name.to_owned()), ..Location::default() }
}
