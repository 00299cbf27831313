//! Limits what connections cost before their handshakes are complete, so that they keep no controller out.
//!
//! - A new connection always gets a place: it takes that of an older one, of its own address or of the one with the most.
//! - Handshakes take turns, and rest as long as they have computed.
//! - Addresses from which a controller has connected have places and turns of their own.

use crate::daemon::Daemon;
use core_types::Level;
use std::{
    cell::{Cell, RefCell},
    collections::VecDeque,
    future::poll_fn,
    io,
    net::IpAddr,
    pin::pin,
    task::Poll,
    time::Duration,
};
use sys_pacemaker_daemon::{RemoteLink, Service};
use sys_poll::AdmissionGate;
use sys_tls::Server;
use tokio::{
    net::TcpStream,
    sync::Mutex,
    time::{Instant, sleep_until, timeout},
};

const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum number of handshakes of one address.
const HANDSHAKES_OF_ADDRESS_MAX: usize = 16;
/// Maximum number of handshakes of all known addresses, and of all others.
const HANDSHAKES_MAX: usize = 64;
/// Maximum number of known addresses. The one whose last connection is oldest is forgotten.
const KNOWN_MAX: usize = 64;
/// Shortest time between two lines about failed handshakes.
const LOG_INTERVAL: Duration = Duration::from_secs(1);

/// The connections that have not proved their identity.
pub(super) struct Strangers {
    server: Server,
    known_addresses: RefCell<VecDeque<IpAddr>>,
    known: Queue,
    others: Queue,
    is_closed: Cell<bool>,
    next_log: Cell<Instant>,
}

/// Handshakes that share places and processor time.
struct Queue {
    places: AdmissionGate<IpAddr>,
    /// The end of the rest. Its lock is fair.
    next_turn: Mutex<Instant>,
}

impl Queue {
    fn new() -> Queue {
        Queue { places: AdmissionGate::default(), next_turn: Mutex::new(Instant::now()) }
    }

    /// Runs `work`, which waits for a turn before each of its steps.
    async fn in_turns<T>(&self, work: impl Future<Output = T>) -> T {
        let mut work = pin!(work);
        loop {
            let mut next_turn = self.next_turn.lock().await;
            if *next_turn > Instant::now() {
                sleep_until(*next_turn).await;
            }
            let begin = Instant::now();
            let step = poll_fn(|context| Poll::Ready(work.as_mut().poll(context))).await;
            *next_turn = Instant::now() + begin.elapsed();
            drop(next_turn);
            match step {
                Poll::Ready(result) => return result,
                Poll::Pending => woken().await,
            }
        }
    }
}

/// Waits until this task is woken, which its work has arranged.
async fn woken() {
    let mut has_waited = false;
    poll_fn(|_| if std::mem::replace(&mut has_waited, true) { Poll::Ready(()) } else { Poll::Pending }).await;
}

impl Strangers {
    pub(super) fn new(server: Server) -> Strangers {
        Strangers {
            server,
            known_addresses: RefCell::default(),
            known: Queue::new(),
            others: Queue::new(),
            is_closed: Cell::new(false),
            next_log: Cell::new(Instant::now()),
        }
    }

    /// Lets no handshake succeed any more.
    pub(super) fn close(&self) {
        self.is_closed.set(true);
    }

    /// Returns the link to a client that has proved its identity in time.
    pub(super) async fn authenticate(&self, stream: TcpStream, from: IpAddr, daemon: &Daemon) -> Option<RemoteLink> {
        let queue = if self.known_addresses.borrow().contains(&from) { &self.known } else { &self.others };
        let place = queue.places.force_entry(from, HANDSHAKES_OF_ADDRESS_MAX, HANDSHAKES_MAX);
        let handshake = async {
            // a check of the port is no failure
            if stream.peek(&mut [0]).await? == 0 {
                return Ok(None);
            }
            place.record_request();
            let steps = async {
                let link = RemoteLink::encrypted(stream, |stream| self.server.session(stream))?;
                link.handshake().await?;
                io::Result::Ok(Some(link))
            };
            queue.in_turns(steps).await
        };
        let failure = tokio::select! {
            () = place.dropped() => "failed: too many others are pending".to_owned(),
            result = timeout(HANDSHAKE_TIMEOUT, handshake) => match result {
                Ok(Ok(link)) => return link.filter(|_| !self.is_closed.get()).inspect(|_| self.remember(from)),
                Ok(Err(error)) => format!("failed: {error} (both hosts need the same key)"),
                Err(_) => "timed out".to_owned(),
            },
        };
        if self.next_log.get() <= Instant::now() {
            self.next_log.set(Instant::now() + LOG_INTERVAL);
            let text = format!("Remote client authentication {failure} | from {}", from.to_canonical());
            daemon.log(Level::Error, "remoted__read_handshake_data", &text);
        }
        None
    }

    fn remember(&self, address: IpAddr) {
        let mut known = self.known_addresses.borrow_mut();
        known.retain(|other| *other != address);
        known.push_front(address);
        known.truncate(KNOWN_MAX);
    }
}
