//! The operations on the whole cluster.

use super::{
    manager::{self, Manager},
    node::NodeHandle,
    resource::{self, ResourceHandle},
    watch::Watch,
};
use crate::{
    error::Error,
    shared::{
        cib::Mirror,
        idle::{self, DEFAULT_TIMEOUT, Followed, Settled},
    },
    status::{Status, read::state_of},
};
use core_admin::cleanup::Extent;
use core_cib::attribute::{Location, Store};
use core_cib_model::options::{self, ClusterOption};
use core_messages::cib::{CallOptions, Command, Operation};
use core_status::Status as State;
use core_xml::Document;
use nix::errno::Errno;
use pacemaker_client::{
    cib::{self, Client, Section},
    nearest_release,
};
use std::time::{Duration, Instant};
use sys_qb::Worker;

/// This host's cluster. Each operation has connections of its own, so the handle survives a restart of the daemons.
///
/// A daemon has two minutes for each reply. The [module](super) has an example.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Cluster;

impl Cluster {
    /// Checks that Pacemaker runs on this host, and accepts this user.
    pub fn connect() -> Result<Cluster, Error> {
        manager::connect()?;
        Ok(Cluster)
    }

    /// Returns the current status.
    pub fn status(&self) -> Result<Status, Error> {
        Ok(Status::of_state(Manager::connect()?.state()?))
    }

    /// Returns an iterator that has the current status, and then each new one.
    #[must_use]
    pub fn watch(&self) -> Watch {
        Watch::new()
    }

    /// Returns the operations on a node. They fail if it does not exist.
    #[must_use]
    pub fn node(&self, name: &str) -> NodeHandle {
        NodeHandle::new(name)
    }

    /// Returns the operations on a resource. They fail if it does not exist.
    #[must_use]
    pub fn resource(&self, id: &str) -> ResourceHandle {
        ResourceHandle::new(id)
    }

    /// Waits until the cluster has nothing left to do, for at most an hour. Returns the status then, which may have failures.
    pub fn wait_until_idle(&self) -> Result<Status, Error> {
        self.wait_until_idle_within(DEFAULT_TIMEOUT)
    }

    /// Does the same with another time limit, after which it fails with [`Error::NotIdle`].
    pub fn wait_until_idle_within(&self, timeout: Duration) -> Result<Status, Error> {
        let mut manager = manager::connect()?;
        let mut followed = Connection { mirror: Mirror::subscribe(&mut manager)?, manager };

        // The cap only keeps the sum from overflowing.
        let deadline = Instant::now() + timeout.min(Duration::from_secs(u32::MAX.into()));
        match idle::settle(&mut followed, deadline)? {
            Settled::Idle(state) => Ok(Status::of_state(*state)),
            Settled::Late(pending) => Err(Error::NotIdle(pending)),
        }
    }

    /// Returns the configured value of a cluster property; `None` if it has its default.
    pub fn property(&self, name: &str) -> Result<Option<String>, Error> {
        Manager::connect()?.value(&property(name))
    }

    /// Sets a cluster property, or removes it with `None`. Refuses a value that Pacemaker would ignore, and a misspelt name.
    pub fn set_property(&self, name: &str, value: Option<&str>) -> Result<(), Error> {
        if let Some(value) = value {
            check_property(name, value)?;
        }
        Manager::connect()?.set_value(&property(name), value)
    }

    /// Makes the cluster leave all resources alone, or manage them again.
    pub fn set_maintenance(&self, is_on: bool) -> Result<(), Error> {
        self.set_property("maintenance-mode", is_on.then_some("true"))
    }

    /// Makes the cluster forget all failures, and probe the resources that had them.
    pub fn cleanup(&self) -> Result<(), Error> {
        resource::forget(None, Extent::Failures)
    }

    /// Makes the cluster forget what it knows about all resources, and probe them again.
    pub fn refresh(&self) -> Result<(), Error> {
        resource::forget(None, Extent::Histories)
    }

    /// Merges an element into the one with the same name and id in a section, or adds it. This configures what has no operation
    /// of its own, such as a new resource. If the schema forbids the result, [`Error::Schema`] says where.
    pub fn configure(&self, section: Section, xml: &str) -> Result<(), Error> {
        let element: Document = xml.parse().map_err(|error| Error::Impossible(format!("invalid XML: {error}")))?;
        let command = Command {
            section: section.name().map(str::to_owned),
            data: Some(element),
            ..Command::new(Operation::Modify, CallOptions::SYNC_CALL | CallOptions::CAN_CREATE)
        };
        Manager::connect()?.run(|manager| manager.perform(command)).map(drop)
    }
}

fn property(name: &str) -> Location {
    Location { section: "crm_config".to_owned(), name: Some(name.to_owned()), ..Location::default() }
}

/// Agents and other programs keep their own values among the properties, so an unknown name is no error.
fn check_property(name: &str, value: &str) -> Result<(), Error> {
    let options: Vec<ClusterOption> = options::all(nearest_release()).collect();
    if let Some(option) = options.iter().find(|option| option.names().any(|own| own == name)) {
        if option.accepts(value) {
            return Ok(());
        }
        return Err(Error::Impossible(format!("{name} cannot be `{value}`: use a value such as `{}`", option.default)));
    }

    let names: Vec<&str> = options.iter().flat_map(ClusterOption::names).collect();
    match core_spelling::intended(name, &names) {
        Some(intended) => Err(Error::Impossible(format!("there is no property {name}: did you mean {intended}?"))),
        None => Ok(()),
    }
}

/// The connection of a wait.
struct Connection {
    manager: Client,
    mirror: Mirror,
}

impl Followed for Connection {
    type Error = Error;

    fn changes(&mut self, time: Duration) -> Result<bool, Error> {
        // Nobody gets this error: it frees the thread of an async wait that was dropped.
        if Worker::is_job_cancelled() {
            return Err(cib::Error::from(pacemaker_client::Error::Unsent(Errno::ECANCELED)).into());
        }
        Ok(self.mirror.update(&mut self.manager, time, |_| ())?)
    }

    fn status(&mut self) -> Result<State, Error> {
        state_of(self.mirror.current(|| self.manager.query(Section::All))?)
    }

    fn is_local(&self) -> bool {
        true
    }

    fn refused(error: pacemaker_client::Error) -> Error {
        Error::Controller(error)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slips_in_properties_are_refused_and_foreign_ones_are_not() {
        let refusal = |name, value| check_property(name, value).err().map(|error| error.to_string());
        assert_eq!(refusal("stonith-enabled", "off"), None);
        assert_eq!(refusal("redis_REPL_INFO", "n1"), None);
        assert!(refusal("stonith-enabled", "never").unwrap().contains("cannot be `never`"));
        assert!(refusal("stonith-enable", "off").unwrap().contains("did you mean stonith-enabled?"));
    }
}
