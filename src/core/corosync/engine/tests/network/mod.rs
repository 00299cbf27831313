//! Engines on a network without faults, on a virtual clock.

use core_corosync_engine::{Destination, Engine};
use core_types::{MILLIS, Nanos, NodeId};
use std::collections::VecDeque;
use test_doubles::null_shell::NullShell;

/// Time that a frame needs from node to node.
const LATENCY: Nanos = MILLIS / 5;
/// Minimum time between two steps.
const STEP_MIN: Nanos = LATENCY / 2;
/// Time in which a ring forms and its sync ends.
pub(crate) const FORMED: Nanos = 5000 * MILLIS;

/// A node that runs.
pub(crate) struct Node {
    pub(crate) engine: Engine,
    pub(crate) shell: NullShell,
}

/// Nodes and their network.
pub(crate) struct Network {
    /// The nodes in the order of their ids. `None`: the node is stopped.
    pub(crate) nodes: Vec<Option<Node>>,
    pub(crate) now: Nanos,
    /// Frames with their time of arrival and their sender.
    pub(crate) frames: VecDeque<(Nanos, usize, Destination, Vec<u8>)>,
}

impl Network {
    /// Stops a node in an orderly way and waits until the others have formed a ring.
    pub(crate) fn stop(&mut self, index: usize) {
        let Node { engine, shell } = self.nodes[index].as_mut().expect("a node that runs");
        engine.stop(shell);
        self.pass(FORMED);
        let Node { engine, shell } = self.nodes[index].as_mut().expect("a node that runs");
        engine.leave(shell);
        self.pass(FORMED);
        self.nodes[index] = None;
    }

    pub(crate) fn pass(&mut self, time: Nanos) {
        let until = self.now + time;
        while self.now < until {
            for (index, node) in self.nodes.iter_mut().enumerate() {
                let Some(Node { engine, shell }) = node else { continue };
                shell.now = self.now;
                engine.run(shell);
                let sent = shell.frames.drain(..);
                self.frames.extend(sent.map(|(destination, frame)| (self.now + LATENCY, index, destination, frame)));
            }
            let deadlines = self.nodes.iter().flatten().filter_map(|node| node.engine.next_deadline());
            let next = deadlines.chain(self.frames.front().map(|frame| frame.0)).min().unwrap_or(until);
            self.now = next.max(self.now + STEP_MIN).min(until);
            let arrived = self.frames.iter().take_while(|frame| frame.0 <= self.now).count();
            for (_, from, destination, frame) in self.frames.drain(..arrived) {
                for (index, node) in self.nodes.iter_mut().enumerate().filter(|(index, _)| *index != from) {
                    let is_receiver = destination == Destination::Everyone
                        || destination == Destination::Node(NodeId(index as u32 + 1));
                    if let Some(Node { engine, shell }) = node.as_mut().filter(|_| is_receiver) {
                        shell.now = self.now;
                        engine.handle_frame(shell, &frame);
                    }
                }
            }
        }
    }
}
