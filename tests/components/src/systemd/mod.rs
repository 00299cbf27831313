//! A small systemd for tests: `org.freedesktop.systemd1` on the system bus of a host, with units that behave well or badly. It
//! writes each call that it receives to a file.

use dbus::Message;
use dbus::arg::Variant;
use dbus::channel::{BusType, Channel};
use std::collections::BTreeMap;
use std::ffi::CString;
use std::fs::{self, File};
use std::io::Write;
use std::time::Duration;

/// Configuration of a system bus on which every user may do everything.
pub const BUS: &str = include_str!("bus.conf");
/// A file that exists once it serves calls.
pub const IS_UP: &str = "/run/systemd-is-up";
/// While this file exists, `shutdown.target` has a job.
pub const IS_SHUTTING_DOWN: &str = "/run/systemd-is-shutting-down";

const UNITS: &str = "/org/freedesktop/systemd1/unit/";
/// Path of every job.
const JOB: &str = "/org/freedesktop/systemd1/job/1";
/// A unit whose job waits for another unit. The job ends after it was queried twice. Other jobs end at once.
const QUEUED: &str = "queued.service";
/// The states of this unit until its job ends.
const QUEUED_STATES: [&str; 3] = ["waits", "waits still", "waits no more"];

/// Serves calls until its host ends. Writes each call to the file `calls`.
///
/// # Panics
/// Panics if there is no bus, or if the file cannot be written.
pub fn serve(calls: &str) {
    let channel = Channel::get_private(BusType::System).expect("a bus");
    let claim = Message::new_method_call("org.freedesktop.DBus", "/", "org.freedesktop.DBus", "RequestName");
    let claim = claim.expect("a message").append2("org.freedesktop.systemd1", 4_u32);
    channel.send_with_reply_and_block(claim, Duration::from_secs(10)).expect("the name");
    let mut calls = File::create(calls).expect("a file");
    fs::write(IS_UP, "").expect("a file");
    let mut states: BTreeMap<String, &str> = BTreeMap::new();
    loop {
        let Ok(message) = channel.blocking_pop_message(Duration::from_secs(300)) else { return };
        let Some(message) = message else { continue };
        let Some(member) = message.member() else { continue };
        let arguments = message.get2::<String, String>();
        let (first, second) = (arguments.0.unwrap_or_default(), arguments.1.unwrap_or_default());
        if !matches!(
            &*member,
            "LoadUnit" | "Get" | "StartUnit" | "StopUnit" | "RestartUnit" | "Reload" | "ListUnitFiles"
        ) {
            continue;
        }
        let object = message.path().map_or_default(|path| path.to_string());
        writeln!(calls, "{member} {object} {first} {second}").expect("the file");
        if let Some(reply) = handle_call(&message, &member, &object, &first, &second, &mut states) {
            // The caller may have ended.
            let _ignored = channel.send(reply);
            let ended = match &*member {
                "StartUnit" | "StopUnit" | "RestartUnit" if first != QUEUED => Some(&*first),
                "Get" if second == "Job" && states.get("queued_service") == Some(&QUEUED_STATES[2]) => {
                    states.insert("queued_service".to_owned(), "active");
                    Some(QUEUED)
                }
                _ => None,
            };
            if let Some(unit) = ended {
                let _ignored = channel.send(job_removed(unit)); // the bus may have ended
            }
            channel.flush();
        }
    }
}

/// Returns the signal that the job of a unit has ended.
fn job_removed(unit: &str) -> Message {
    let (path, interface) = ("/org/freedesktop/systemd1", "org.freedesktop.systemd1.Manager");
    let signal = Message::new_signal(path, interface, "JobRemoved").expect("a message");
    signal.append3(1_u32, dbus::Path::new(JOB).expect("a path"), unit.to_owned()).append1("done")
}

/// Returns the D-Bus error `org.freedesktop.systemd1.NAME` as the reply to a call.
fn error_reply(message: &Message, name: &str) -> Message {
    let name = format!("org.freedesktop.systemd1.{name}");
    message.error(&name.into(), &CString::new("it is refused").expect("no NUL"))
}

/// Returns the reply to a call of the method `member` with the string arguments `first` and `second`, and updates the
/// units' `states`. The unit's name selects errors and odd replies. Returns `None` for a call that is to time out.
fn handle_call(
    message: &Message,
    member: &str,
    object: &str,
    first: &str,
    second: &str,
    states: &mut BTreeMap<String, &'static str>,
) -> Option<Message> {
    let path = |path: String| message.method_return().append1(dbus::Path::new(path).expect("a path"));
    let escaped = first.replace(['.', '@', '-'], "_");
    Some(match member {
        "LoadUnit" => match first {
            "invalid.service" => error_reply(message, "InvalidName"),
            "unloaded.service" => error_reply(message, "LoadFailed"),
            "odd.service" => message.method_return().append1("no path"),
            "silent.service" => return None,
            _ => path(format!("{UNITS}{escaped}")),
        },
        "Get" if second == "Job" => {
            let unit = object.strip_prefix(UNITS).unwrap_or_default();
            let state = states.get(unit).copied().unwrap_or_default();
            let queries = QUEUED_STATES.iter().position(|waits| *waits == state);
            if let Some(next) = queries.and_then(|queries| QUEUED_STATES.get(queries + 1)) {
                states.insert(unit.to_owned(), next);
            }
            let is_shutting_down = unit == "shutdown_target" && fs::exists(IS_SHUTTING_DOWN).unwrap_or(false);
            let job = if queries.is_some() || is_shutting_down { JOB } else { "/" };
            message.method_return().append1(Variant((1_u32, dbus::Path::new(job).expect("a path"))))
        }
        "Get" if first == "org.freedesktop.systemd1.Service" && second == "TimeoutStartUSec" => {
            message.method_return().append1(Variant(3_000_000_u64))
        }
        "Get" => {
            let unit = object.strip_prefix(UNITS).unwrap_or_default();
            let value = match second {
                "Description" => format!("The \"{unit}\" <unit>"),
                "LoadState" if unit.starts_with("nosuch") => "not-found".to_owned(),
                "LoadState" if unit.starts_with("hidden") => "masked".to_owned(),
                "LoadState" => "loaded".to_owned(),
                "ActiveState" if unit == "mute_service" => return None,
                "ActiveState" => {
                    let state = states.get(unit).copied().filter(|state| !QUEUED_STATES.contains(state));
                    state.unwrap_or("inactive").to_owned()
                }
                _ => return Some(error_reply(message, "NoSuchProperty")),
            };
            message.method_return().append1(Variant(value))
        }
        "StartUnit" | "StopUnit" | "RestartUnit" => match first {
            "nosuch.service" => error_reply(message, "NoSuchUnit"),
            "denied.service" => error_reply(message, "Denied"),
            "oddjob.service" => message.method_return().append1("no path"),
            "slow.service" => return None,
            _ => {
                let state = match (member, first) {
                    // a unit that `needy` requires fails
                    ("StopUnit", _) | (_, "needy.service") => "inactive",
                    (_, "lazy.service") => "activating",
                    (_, "stuck.service") => "reloading",
                    (_, "queued.service") => QUEUED_STATES[0],
                    (_, "failing.service") => "failed",
                    _ => "active",
                };
                states.insert(escaped, state);
                path(JOB.to_owned())
            }
        },
        "Reload" => message.method_return(),
        _ => {
            let files =
                ["b.service", "A.timer", "c.target", "web.service", "template@.service", "a.mount", "Web.socket"];
            let files = files.map(|file| (format!("/lib/systemd/system/{file}"), "enabled".to_owned()));
            message.method_return().append1(files.to_vec())
        }
    })
}
