//! Lets simulated programs use the cluster in place of its random clients. They join groups, send messages and read the events.

use super::Cluster;
use crate::{
    check::BrokenGuarantee,
    event_log::{HostEvent, Process},
    host::{Client, ClientAction},
    message::Id,
    plan::Plan,
};
use core_types::Nanos;

impl Cluster {
    /// Creates a cluster in which no host runs yet, and that keeps events for [`Cluster::take_events`]. With `trace`, prints
    /// every event.
    pub fn for_programs(plan: Plan, trace: bool) -> Cluster {
        Cluster { events: Some(Vec::new()), ..Cluster::new(plan, None, trace) }
    }

    /// Removes and returns the events so far, each with the index of its host.
    pub fn take_events(&mut self) -> Vec<(usize, HostEvent)> {
        self.events.as_mut().map_or_default(std::mem::take)
    }

    /// Starts a process that will join a group. Returns `None` if its host does not run.
    pub fn start_process(&mut self, index: usize, group: u8) -> Result<Option<Process>, BrokenGuarantee> {
        self.last_pid += 1;
        let process = self.hosts[index].start_process(self.last_pid, group);
        self.run_host_if_awake(index)?;
        Ok(process)
    }

    /// Makes a host's probe send a message with `length` bytes after its identity, unless the host is down or paused.
    pub fn send_probe_message(&mut self, index: usize, length: usize) -> Result<(), BrokenGuarantee> {
        let (now, host) = (self.moment.now, &mut self.hosts[index]);
        let is_awake = host.is_awake(now);
        let Some(running) = host.running.as_mut().filter(|_| is_awake) else { return Ok(()) };
        running.shell.now = now;
        host.send_probe_message(length);
        self.run_host(index)
    }

    /// Makes all hosts reload their configuration with another token timeout, in milliseconds.
    pub fn reload(&mut self, token: u32) -> Result<(), BrokenGuarantee> {
        self.plan.token = Some(token);
        for index in 0..self.hosts.len() {
            let host = &mut self.hosts[index];
            let Some(running) = &mut host.running else { continue };
            running.shell.now = self.moment.now;
            running.reload(&self.plan, host.id);
            self.run_host_if_awake(index)?;
        }
        Ok(())
    }

    /// Returns how often the links of the running hosts have gone down.
    #[must_use]
    pub fn count_link_failures(&self) -> u32 {
        let transports = self.hosts.iter().filter_map(|host| host.running.as_ref()?.transport.as_ref());
        transports.map(|transport| transport.count_link_failures()).sum()
    }

    /// Sets the time that each write of a running host takes.
    pub fn set_disk_latency(&mut self, index: usize, latency: Nanos) {
        if let Some(running) = &mut self.hosts[index].running {
            running.shell.disk.latency = latency;
        }
    }

    /// Returns the identity that a process's next message will have, or `None` if the process has ended.
    pub fn next_id(&mut self, process: Process) -> Option<Id> {
        let client = self.find_client(process)?;
        let waiting = client.actions.iter().filter(|action| matches!(action, ClientAction::Send(_))).count();
        Some(Id { count: client.sent + waiting as u64, ..client.next_id() })
    }

    /// Queues an action for a process, and runs its host unless that is paused. Drops the action if the process has
    /// ended.
    pub fn request(&mut self, process: Process, action: ClientAction) -> Result<(), BrokenGuarantee> {
        if let Some(client) = self.find_client(process) {
            client.actions.push_back(action);
        }
        self.run_host_if_awake(process.node.0 as usize - 1)
    }

    /// Returns a process's client, or `None` if the process or its host has ended.
    fn find_client(&mut self, process: Process) -> Option<&mut Client> {
        let running = self.hosts[process.node.0 as usize - 1].running.as_mut()?;
        running.clients.values_mut().find(|client| client.process == process)
    }

    /// Runs a host and checks its events, unless it is down or paused.
    fn run_host_if_awake(&mut self, index: usize) -> Result<(), BrokenGuarantee> {
        if self.hosts[index].is_awake(self.moment.now) { self.run_host(index) } else { Ok(()) }
    }
}
