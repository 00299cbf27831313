//! Asks Pacemaker about the fencing of lost nodes. Its daemons may hang, so a thread waits for their answers.

use crate::system::log;
use core_ais_engine::{Fencing, Server};
use core_ais_messages::Time;
use core_cib_model::{
    options::{ClusterOptions, FENCING_ENABLED},
    status::names::NODE_STATES,
};
use core_types::Level;
use nix::errno::Errno;
use nix::sys::eventfd::{EfdFlags, EventFd};
use pacemaker_client::{ConnectError, Error, cib, fencer, nearest_release};
use std::io;
use std::os::fd::{AsFd, BorrowedFd};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Duration;

/// The name under which Pacemaker's daemons log this client.
const CLIENT_NAME: &str = "aisd";
/// Shortest time between two inquiries.
const INTERVAL: Duration = Duration::from_millis(500);
/// Finds the sign of fabric fencing: a node that was only cut off must be unfenced.
const UNFENCING: &str = "/cib/configuration//nvpair[@name='provides' or @name='requires'][@value='unfencing']";
const SECOND: Time = 1_000_000_000;

/// The reason why Pacemaker, which runs, has not answered.
#[derive(Debug, thiserror::Error)]
enum Unanswered {
    #[error(transparent)]
    Cib(#[from] cib::Error),
    #[error(transparent)]
    Fencer(#[from] fencer::Error),
}

/// The thread that asks. It handles one inquiry at a time.
pub(crate) struct Pacemaker {
    inquiries: Sender<Vec<u32>>,
    answers: Receiver<Vec<(u32, Fencing)>>,
    bell: Arc<EventFd>,
    is_busy: bool,
}

impl Pacemaker {
    pub(crate) fn start() -> io::Result<Pacemaker> {
        let (inquiries, inbox) = channel::<Vec<u32>>();
        let (outbox, answers) = channel();
        let bell = Arc::new(EventFd::from_flags(EfdFlags::EFD_CLOEXEC | EfdFlags::EFD_NONBLOCK)?);

        let ringer = Arc::clone(&bell);
        std::thread::Builder::new().name("pacemaker".to_owned()).spawn(move || {
            let mut has_failed = false;
            for nodes in inbox {
                let found = inquire(&nodes);
                if !has_failed && let Err(error) = &found {
                    log(Level::Warning, &format!("Cannot tell whether nodes {nodes:?} were fenced; {error}"));
                }
                has_failed = found.is_err();

                // a node without an answer stays awaited
                if outbox.send(found.unwrap_or_default()).is_err() || ringer.write(1).is_err() {
                    return;
                }
                std::thread::sleep(INTERVAL);
            }
        })?;

        Ok(Pacemaker { inquiries, answers, bell, is_busy: false })
    }

    /// Returns the descriptor that is readable when an inquiry has ended.
    pub(crate) fn fd(&self) -> BorrowedFd<'_> {
        self.bell.as_fd()
    }

    /// Starts an inquiry about the nodes that the server waits for, unless one is under way.
    pub(crate) fn ask(&mut self, server: &Server) {
        let nodes = server.awaited_nodes();
        if !self.is_busy && !nodes.is_empty() {
            self.is_busy = self.inquiries.send(nodes).is_ok();
        }
    }

    /// Passes the result of an inquiry to the server.
    pub(crate) fn receive(&mut self, server: &mut Server) {
        let _ignored = self.bell.read(); // only the channel counts
        let Ok(answers) = self.answers.try_recv() else { return };

        self.is_busy = false;
        for (node, fencing) in answers {
            server.handle_fencing(node, fencing);
        }
    }
}

fn inquire(nodes: &[u32]) -> Result<Vec<(u32, Fencing)>, Unanswered> {
    let mut cib = match cib::Client::connect(CLIENT_NAME) {
        Err(cib::Error::Connection(Error::Connect(
            ConnectError::System(Errno::ECONNREFUSED | Errno::ENOENT) | ConnectError::Foreign { .. },
        ))) => return Ok(nodes.iter().map(|node| (*node, Fencing::default())).collect()),
        connected => connected?,
    };
    let is_enabled = is_fencing_enabled(&mut cib)?;
    let is_fabric = is_enabled && cib.search(UNFENCING)?.is_some();
    let mut fencer = fencer::Client::connect(CLIENT_NAME)?;

    let mut answers = Vec::new();
    for node in nodes {
        // A fencing first enters the history, and then ends the node's expected membership. So read in the other order.
        let state = cib.search(&format!("{NODE_STATES}[@id='{node}']"))?;
        let attribute = |name| state.as_ref().and_then(|state| state.attribute(state.root(), name));
        let is_expected = is_enabled && attribute("expected") == Some("member");

        let history = attribute("uname").map(|name| fencer.history(Some(name))).transpose()?.unwrap_or_default();
        let successes = history.iter().filter(|entry| entry.state == fencer::State::Done && !entry.is_unfencing());
        let last_success =
            successes.map(|entry| entry.ended.0.saturating_mul(SECOND).saturating_add(entry.ended.1)).max();
        answers.push((*node, Fencing { last_success, is_expected, is_fabric }));
    }
    Ok(answers)
}

/// Reads `stonith-enabled` as the controller does.
fn is_fencing_enabled(cib: &mut cib::Client) -> Result<bool, cib::Error> {
    let Some(section) = cib.search("/cib/configuration/crm_config")? else { return Ok(true) };

    let options = ClusterOptions::in_section(&section, section.root(), &sys_cib::now(), nearest_release());
    Ok(options.get(FENCING_ENABLED))
}
