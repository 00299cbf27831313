//! What the fencer gets from its daemon, and what the daemon does for it.

use crate::Agent;
use core_agents::{ProcessExit, StartError};
use core_messages::fencer::{Event, Options};
use core_types::LogLine;
use core_xml::Document;

/// The id of a process that the fencer wants.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RunId(pub(crate) u64);

/// The end of a process.
#[derive(Clone, Debug)]
pub struct AgentExit {
    /// Its id on this node; 0 if it was not started.
    pub pid: u32,
    /// How it ended, or why it was not started.
    pub exit: Result<ProcessExit, StartError>,
}

/// Something that the daemon must do.
#[derive(Clone, Debug)]
pub enum Action {
    /// Answer a client's request: by the response if the client waits ([`Options::SYNCHRONOUS`]), else by an event.
    Reply {
        /// Id of the client, which may be gone.
        client: String,
        /// Options of its call.
        options: Options,
        /// The answer.
        message: Document,
    },
    /// Send an event to one client.
    SendEvent {
        /// Id of the client.
        client: String,
        /// The event.
        message: Document,
    },
    /// Send a notification to all clients that subscribed to the event.
    Notify(Event, Document),
    /// Send a message to the fencer of a node, or to all including this one.
    Send {
        /// Name of the node.
        node: Option<String>,
        /// The message.
        message: Document,
    },
    /// Run a fence agent, and report its end.
    Run(RunId, Agent),
    /// Kill a process with its group. Its end is reported as well.
    Kill(RunId),
    /// Reset this node at once.
    Panic,
    /// Request the whole CIB, and pass it to [`crate::Fencer::replace_cib`].
    RequestCib,
    /// Write a line to the log.
    Log(LogLine),
}
