//! Calls systemd over the system bus, through libdbus.
//!
//! Counterpart: `lib/services/dbus.c` (2.1.5). A [`Bus`] is one connection. A call waits for its reply, or the reply is
//! received later, when the connection's descriptor is readable. There is no thread and no event loop.

use core_agents::{UnitAnswer, UnitCall};
use dbus::Message;
use dbus::arg::Variant;
use dbus::channel::{BusType, Channel};
use dbus::message::MessageType;
use std::cell::Cell;
use std::os::fd::{AsFd, BorrowedFd};
use std::time::Duration;
use sys_prerequisites as _; // its build script checks for the development packages

const SYSTEMD: &str = "org.freedesktop.systemd1";
const OBJECT: &str = "/org/freedesktop/systemd1";
const MANAGER: &str = "org.freedesktop.systemd1.Manager";
const UNIT: &str = "org.freedesktop.systemd1.Unit";
const SERVICE: &str = "org.freedesktop.systemd1.Service";
const PROPERTIES: &str = "org.freedesktop.DBus.Properties";
const JOB_REMOVED: &str = "JobRemoved";
const PROPERTIES_CHANGED: &str = "PropertiesChanged";
/// The bus itself.
const BUS: &str = "org.freedesktop.DBus";
const BUS_OBJECT: &str = "/org/freedesktop/DBus";
/// The mode for jobs that contradict another job.
const MODE: &str = "replace";
/// The default time limit for a reply.
pub const TIMEOUT: Duration = Duration::from_secs(25);
/// The D-Bus error for a reply that never arrived.
const NO_REPLY: &str = "org.freedesktop.DBus.Error.NoReply";

/// A connection to the system bus.
pub struct Bus {
    channel: Channel,
    watches_units: Cell<bool>,
}

impl std::fmt::Debug for Bus {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Bus").field("connected", &self.is_connected()).finish()
    }
}

impl Bus {
    /// Connects to the system bus.
    ///
    /// # Errors
    /// The reason, as text.
    pub fn connect() -> Result<Bus, String> {
        let reason = |error: dbus::Error| error.message().unwrap_or("no reason given").to_owned();
        let mut channel = Channel::get_private(BusType::System).map_err(reason)?;
        // needed for a descriptor to watch
        channel.set_watch_enabled(true);
        Ok(Bus { channel, watches_units: Cell::new(false) })
    }

    /// Returns whether the connection is open.
    #[must_use]
    pub fn is_connected(&self) -> bool {
        self.channel.is_connected()
    }

    /// Calls systemd and blocks until the reply arrives or `limit` has passed. D-Bus errors, a timeout included, give
    /// [`UnitAnswer::Refused`].
    #[must_use]
    pub fn call(&self, call: &UnitCall, limit: Duration) -> UnitAnswer {
        let Some(message) = build_message(call) else { return UnitAnswer::Unexpected };
        match self.channel.send_with_reply_and_block(message, limit) {
            Ok(reply) => decode_reply(call, reply),
            Err(error) => to_refusal(&error),
        }
    }

    /// Sends a call. Returns the number that its reply will have, or `None` if the call can't be sent.
    #[must_use]
    pub fn send(&self, call: &UnitCall) -> Option<u32> {
        // A flush would block while the bus is paused. What its socket cannot take goes out when earlier replies are received.
        self.channel.send(build_message(call)?).ok()
    }

    /// Subscribes to signals for jobs that have ended; [`Bus::receive_pending`] returns them. No signal is missed for
    /// jobs that later calls start, unless systemd leaves the bus for a moment.
    pub fn watch_jobs(&self) {
        let rule =
            format!("type='signal',sender='{SYSTEMD}',path='{OBJECT}',interface='{MANAGER}',member='{JOB_REMOVED}'");
        let subscribe = Message::new_method_call(SYSTEMD, OBJECT, MANAGER, "Subscribe");
        for message in [build_match(rule), subscribe].into_iter().flatten() {
            let _ignored = self.channel.send(message); // without signals, units are polled
        }
        self.channel.flush();
    }

    /// Subscribes to the signals for changes of all units, in addition to [`Bus::watch_jobs`]. Further calls do nothing.
    pub fn watch_units(&self) {
        if self.watches_units.replace(true) {
            return;
        }

        let rule = format!(
            "type='signal',sender='{SYSTEMD}',interface='{PROPERTIES}',member='{PROPERTIES_CHANGED}',arg0='{UNIT}'"
        );
        let _ignored = build_match(rule).map(|message| self.channel.send(message)); // without signals, units are polled
    }

    /// Removes and returns the replies and subscribed signals that have arrived, in their order. Discards other
    /// messages. Does not wait.
    pub fn receive_pending(&self) -> Vec<Received> {
        let _ignored = self.channel.read_write(Some(Duration::ZERO)); // `is_connected` reports the end
        let messages = std::iter::from_fn(|| self.channel.pop_message());
        messages.filter_map(to_received).collect()
    }
}

impl AsFd for Bus {
    fn as_fd(&self) -> BorrowedFd<'_> {
        // SAFETY: the connection's socket, open as long as the channel is
        unsafe { BorrowedFd::borrow_raw(self.channel.watch().fd) }
    }
}

/// A message from the bus.
#[derive(Debug)]
pub enum Received {
    /// The reply to the call with this number.
    Reply(u32, Reply),
    /// The job with this path has ended. Any process on the bus can send this.
    JobRemoved(String),
    /// The unit with this path has changed. Any process on the bus can send this, too.
    UnitChanged(String),
}

/// Returns the call that asks the bus for the signals that match a rule.
fn build_match(rule: String) -> Result<Message, String> {
    Ok(Message::new_method_call(BUS, BUS_OBJECT, BUS, "AddMatch")?.append1(rule))
}

/// Converts a reply or a subscribed signal; `None` for any other message.
fn to_received(message: Message) -> Option<Received> {
    if message.msg_type() != MessageType::Signal {
        return Some(Received::Reply(message.get_reply_serial()?, Reply(message)));
    }
    let member = message.member()?;
    if &*member == PROPERTIES_CHANGED {
        return Some(Received::UnitChanged(message.path()?.to_string()));
    }
    if &*member != JOB_REMOVED {
        return None;
    }

    let (_, job) = message.get2::<u32, dbus::Path<'_>>();
    Some(Received::JobRemoved(job?.to_string()))
}

/// A reply that is not decoded yet.
#[derive(Debug)]
pub struct Reply(Message);

impl Reply {
    /// Decodes the reply to `call`.
    #[must_use]
    pub fn to(self, call: &UnitCall) -> UnitAnswer {
        decode_reply(call, self.0)
    }
}

/// Returns whether systemd has begun to shut the host down; false if that is unknown. Blocks, for each of two calls up to `limit`.
#[must_use]
pub fn is_shutting_down(limit: Duration) -> bool {
    // as sd_booted(3)
    if !std::path::Path::new("/run/systemd/system").is_dir() {
        return false;
    }
    let Ok(bus) = Bus::connect() else { return false };

    // This job is queued before the first unit stops, and ends after the last one.
    let UnitAnswer::Path(target) = bus.call(&UnitCall::Load("shutdown.target".to_owned()), limit) else { return false };
    matches!(bus.call(&UnitCall::Job(target), limit), UnitAnswer::Path(job) if job != "/")
}

/// Returns the error for a reply that never arrived.
#[must_use]
pub fn no_reply() -> UnitAnswer {
    UnitAnswer::Refused(NO_REPLY.to_owned(), "Did not receive a reply".to_owned())
}

/// Converts a D-Bus error to its name and message. An error without a name counts as a missing reply.
fn to_refusal(error: &dbus::Error) -> UnitAnswer {
    UnitAnswer::Refused(error.name().unwrap_or(NO_REPLY).to_owned(), error.message().unwrap_or_default().to_owned())
}

/// Returns the D-Bus method call to systemd, without NULs in names. `None` if libdbus rejects it.
fn build_message(call: &UnitCall) -> Option<Message> {
    let to_manager = |method: &str| Message::new_method_call(SYSTEMD, OBJECT, MANAGER, method).ok();
    // a message can't contain a NUL
    let clean = |text: &str| text.replace('\0', "");
    match call {
        UnitCall::Load(unit) => Some(to_manager("LoadUnit")?.append1(clean(unit))),
        UnitCall::Start(unit) => Some(to_manager("StartUnit")?.append2(clean(unit), MODE)),
        UnitCall::Stop(unit) => Some(to_manager("StopUnit")?.append2(clean(unit), MODE)),
        UnitCall::Restart(unit) => Some(to_manager("RestartUnit")?.append2(clean(unit), MODE)),
        UnitCall::Reload => to_manager("Reload"),
        UnitCall::List => to_manager("ListUnitFiles"),
        UnitCall::Property(object, name) => build_property_query(clean(object), UNIT, name),
        UnitCall::Job(object) => build_property_query(clean(object), UNIT, "Job"),
        UnitCall::StartTimeout(object) => build_property_query(clean(object), SERVICE, "TimeoutStartUSec"),
    }
}

/// Returns the call that gets a property of the unit at the path `object`; `None` if the path is invalid.
fn build_property_query(object: String, interface: &str, name: &str) -> Option<Message> {
    Some(Message::new_method_call(SYSTEMD, object, PROPERTIES, "Get").ok()?.append2(interface, name))
}

/// Returns the value or error in the reply to `call`; [`UnitAnswer::Unexpected`] if it has another type.
fn decode_reply(call: &UnitCall, mut reply: Message) -> UnitAnswer {
    if let Err(error) = reply.as_result() {
        return to_refusal(&error);
    }
    if reply.msg_type() != MessageType::MethodReturn {
        return UnitAnswer::Unexpected;
    }
    let found = match call {
        UnitCall::Load(_) | UnitCall::Start(_) | UnitCall::Stop(_) | UnitCall::Restart(_) => {
            reply.read1::<dbus::Path<'_>>().ok().map(|path| UnitAnswer::Path(path.to_string()))
        }
        UnitCall::Property(..) => reply.read1::<Variant<String>>().ok().map(|value| UnitAnswer::Text(value.0)),
        UnitCall::Job(_) => {
            let job = reply.read1::<Variant<(u32, dbus::Path<'_>)>>().ok();
            job.map(|job| UnitAnswer::Path(job.0.1.to_string()))
        }
        UnitCall::StartTimeout(_) => reply.read1::<Variant<u64>>().ok().map(|micros| match micros.0 {
            u64::MAX => UnitAnswer::Nothing,
            micros => UnitAnswer::Time(Duration::from_micros(micros)),
        }),
        UnitCall::List => {
            let files = reply.read1::<Vec<(String, String)>>().ok();
            files.map(|files| UnitAnswer::Names(files.into_iter().map(|(name, _)| name).collect()))
        }
        UnitCall::Reload => Some(UnitAnswer::Nothing),
    };
    found.unwrap_or(UnitAnswer::Unexpected)
}
