//! The async types. Each method runs its blocking counterpart as a job, so that they decide nothing themselves, and so that reading a
//! large status never stalls the program's event loop.

use crate::{
    blocking::{self, Lifetime},
    error::Error,
    shared::idle::DEFAULT_TIMEOUT,
    status::Status,
};
use futures_util::{Stream, StreamExt, stream::unfold};
use pacemaker_client::cib::Section;
use std::{
    fmt,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
    time::Duration,
};
use sys_qb::Worker;

/// On a host that has run out of threads, the caller's own does the work.
fn new_worker() -> Worker {
    Worker::new(|work| work())
}

/// A blocking handle, and the queue of its cluster's operations.
#[derive(Clone, Debug)]
struct Queued<H> {
    handle: H,
    worker: Arc<Worker>,
}

impl<H: Clone + Send + 'static> Queued<H> {
    async fn run<T: Send + 'static>(&self, operation: impl FnOnce(&H) -> T + Send + 'static) -> T {
        let handle = self.handle.clone();
        self.worker.run(move || operation(&handle)).await
    }

    fn with<Other>(&self, handle: Other) -> Queued<Other> {
        Queued { handle, worker: Arc::clone(&self.worker) }
    }
}

/// This host's cluster. Each operation has connections of its own, so the handle survives a restart of the daemons.
///
/// A daemon has two minutes for each reply. Operations keep their order, and [each can be cancelled](crate#cancellation): a change
/// is then made completely or not at all, and never after a later one.
#[derive(Clone, Debug)]
pub struct Cluster(Queued<blocking::Cluster>);

impl Cluster {
    /// Checks that Pacemaker runs on this host, and accepts this user. Dropping the future ends the attempt.
    pub async fn connect() -> Result<Cluster, Error> {
        let worker = Arc::new(new_worker());
        let handle = worker.run(blocking::Cluster::connect).await?;
        Ok(Cluster(Queued { handle, worker }))
    }

    /// Returns the current status. Dropping the future has no effect.
    pub async fn status(&self) -> Result<Status, Error> {
        self.0.run(blocking::Cluster::status).await
    }

    /// Returns a stream that has the current status, and then each new one.
    #[must_use]
    pub fn watch(&self) -> Watch {
        let items = unfold((new_worker(), self.0.handle.watch()), |(worker, mut watch)| async move {
            // Short steps let the thread end soon after the stream.
            loop {
                let item;
                (item, watch) = worker.run(move || (watch.step(), watch)).await;
                if let Some(item) = item {
                    return Some((item, (worker, watch)));
                }
            }
        });
        Watch(Box::pin(items))
    }

    /// Returns the operations on a node. They fail if it does not exist.
    #[must_use]
    pub fn node(&self, name: &str) -> NodeHandle {
        NodeHandle(self.0.with(self.0.handle.node(name)))
    }

    /// Returns the operations on a resource. They fail if it does not exist.
    #[must_use]
    pub fn resource(&self, id: &str) -> ResourceHandle {
        ResourceHandle(self.0.with(self.0.handle.resource(id)))
    }

    /// Waits until the cluster has nothing left to do, for at most an hour. Returns the status then, which may have failures.
    /// Later operations do not wait for it, and dropping the future only ends the wait.
    pub async fn wait_until_idle(&self) -> Result<Status, Error> {
        self.wait_until_idle_within(DEFAULT_TIMEOUT).await
    }

    /// Does the same with another time limit, after which it fails with [`Error::NotIdle`].
    pub async fn wait_until_idle_within(&self, timeout: Duration) -> Result<Status, Error> {
        // The cluster must have all earlier operations, also those that were abandoned.
        let cluster = self.0.run(blocking::Cluster::clone).await;
        new_worker().run(move || cluster.wait_until_idle_within(timeout)).await
    }

    /// Returns the configured value of a cluster property; `None` if it has its default. Dropping the future has no effect.
    pub async fn property(&self, name: &str) -> Result<Option<String>, Error> {
        let name = name.to_owned();
        self.0.run(move |cluster| cluster.property(&name)).await
    }

    /// Sets a cluster property, or removes it with `None`. Refuses a value that Pacemaker would ignore, and a misspelt name.
    pub async fn set_property(&self, name: &str, value: Option<&str>) -> Result<(), Error> {
        let name = name.to_owned();
        let value = value.map(str::to_owned);
        self.0.run(move |cluster| cluster.set_property(&name, value.as_deref())).await
    }

    /// Makes the cluster leave all resources alone, or manage them again.
    pub async fn set_maintenance(&self, is_on: bool) -> Result<(), Error> {
        self.0.run(move |cluster| cluster.set_maintenance(is_on)).await
    }

    /// Makes the cluster forget all failures, and probe the resources that had them.
    pub async fn cleanup(&self) -> Result<(), Error> {
        self.0.run(blocking::Cluster::cleanup).await
    }

    /// Makes the cluster forget what it knows about all resources, and probe them again.
    pub async fn refresh(&self) -> Result<(), Error> {
        self.0.run(blocking::Cluster::refresh).await
    }

    /// Merges an element into the one with the same name and id in a section, or adds it. This configures what has no operation
    /// of its own, such as a new resource. If the schema forbids the result, [`Error::Schema`] says where.
    pub async fn configure(&self, section: Section, xml: &str) -> Result<(), Error> {
        let xml = xml.to_owned();
        self.0.run(move |cluster| cluster.configure(section, &xml)).await
    }
}

/// The operations on one node. If a future is dropped, its change is made completely or not at all, and never after a later one.
#[derive(Clone, Debug)]
pub struct NodeHandle(Queued<blocking::NodeHandle>);

impl NodeHandle {
    /// Moves all resources away from the node, and keeps them away, also after a reboot.
    pub async fn standby(&self) -> Result<(), Error> {
        self.0.run(blocking::NodeHandle::standby).await
    }

    /// Lets the node run resources again.
    pub async fn unstandby(&self) -> Result<(), Error> {
        self.0.run(blocking::NodeHandle::unstandby).await
    }

    /// Makes the cluster leave the node's resources alone, or manage them again.
    pub async fn set_maintenance(&self, is_on: bool) -> Result<(), Error> {
        self.0.run(move |node| node.set_maintenance(is_on)).await
    }

    /// Sets an attribute, or removes it with `None`. [`Node::attributes`](crate::status::Node::attributes) has the values.
    pub async fn set_attribute(&self, name: &str, value: Option<&str>, lifetime: Lifetime) -> Result<(), Error> {
        let name = name.to_owned();
        let value = value.map(str::to_owned);
        self.0.run(move |node| node.set_attribute(&name, value.as_deref(), lifetime)).await
    }
}

/// The operations on one resource. If a future is dropped, its change is made completely or not at all, and never after a later one.
#[derive(Clone, Debug)]
pub struct ResourceHandle(Queued<blocking::ResourceHandle>);

impl ResourceHandle {
    /// Lets the cluster start the resource. A group or a clone around it may still be disabled.
    pub async fn enable(&self) -> Result<(), Error> {
        self.0.run(blocking::ResourceHandle::enable).await
    }

    /// Stops the resource, and keeps it stopped.
    pub async fn disable(&self) -> Result<(), Error> {
        self.0.run(blocking::ResourceHandle::disable).await
    }

    /// Makes the cluster leave the resource alone, or manage it again.
    pub async fn set_maintenance(&self, is_on: bool) -> Result<(), Error> {
        self.0.run(move |resource| resource.set_maintenance(is_on)).await
    }

    /// Sets a meta-attribute, or removes it with `None`. As with `crm_resource --meta`, a clone and its content share one value,
    /// and the members of a group that have their own change with it.
    pub async fn set_meta_attribute(&self, name: &str, value: Option<&str>) -> Result<(), Error> {
        let name = name.to_owned();
        let value = value.map(str::to_owned);
        self.0.run(move |resource| resource.set_meta_attribute(&name, value.as_deref())).await
    }

    /// Moves the resource to a node, and keeps it there until [`ResourceHandle::clear`]. It may still fail over.
    pub async fn move_to(&self, node: &str) -> Result<(), Error> {
        let node = node.to_owned();
        self.0.run(move |resource| resource.move_to(&node)).await
    }

    /// Does the same with the promoted role of a clone: a switchover.
    pub async fn promote_on(&self, node: &str) -> Result<(), Error> {
        let node = node.to_owned();
        self.0.run(move |resource| resource.promote_on(&node)).await
    }

    /// Keeps the resource away from a node until [`ResourceHandle::clear`], even if that is the last one.
    pub async fn ban_from(&self, node: &str) -> Result<(), Error> {
        let node = node.to_owned();
        self.0.run(move |resource| resource.ban_from(&node)).await
    }

    /// Removes the constraints of all moves and bans, also those that the tools have made.
    pub async fn clear(&self) -> Result<(), Error> {
        self.0.run(blocking::ResourceHandle::clear).await
    }

    /// Makes the cluster forget the resource's failures, and probe it where it had them. This includes a group or a clone around it.
    pub async fn cleanup(&self) -> Result<(), Error> {
        self.0.run(blocking::ResourceHandle::cleanup).await
    }

    /// Makes the cluster forget what it knows about the resource, and probe it again. This includes a group or a clone around it.
    pub async fn refresh(&self) -> Result<(), Error> {
        self.0.run(blocking::ResourceHandle::refresh).await
    }
}

/// An endless stream of the cluster's status: first the current one, and then each one that differs.
///
/// An error means that the status is unknown from now on, because the CIB manager has exited or has not answered for five
/// seconds. The watch then connects again by itself, and its next item is the current status.
///
/// A reader that is slower than the cluster skips to the newest status. If it falls behind by thousands of changes, the
/// manager ends its connection, so an error comes first.
pub struct Watch(Pin<Box<dyn Stream<Item = Result<Status, Error>> + Send>>);

impl Watch {
    /// Waits for the next item, which is never `None`. If the future is dropped, the next call returns its item.
    pub async fn next(&mut self) -> Option<Result<Status, Error>> {
        self.0.next().await
    }
}

impl Stream for Watch {
    type Item = Result<Status, Error>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.0.poll_next_unpin(context)
    }
}

impl fmt::Debug for Watch {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Watch").finish_non_exhaustive()
    }
}
