//! The watchdog service. Keeps the hardware watchdog alive while all resources in the map are healthy.
//!
//! A resource has the keys `resources.TYPE.NAME.*`. Resources are those of mon and the processes that libsam
//! supervises.

use crate::monitor::state::{Event, State};
use crate::service::{Host, Request, Service, Watchdog, log};
use core_corosync_config::map::Change;
use core_types::{CsError, MILLIS, ServiceId};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

const LOG: &str = "WD";

/// The default of `resources.watchdog_timeout` in seconds.
const TIMEOUT_DEFAULT: u32 = 6;
/// The valid values of `resources.watchdog_timeout` in seconds.
const TIMEOUTS: RangeInclusive<u32> = 2..=120;
/// The default of a resource's `poll_period` in milliseconds.
const PERIOD_DEFAULT: u64 = 6000;
/// The valid values of `poll_period` in milliseconds.
const PERIODS: RangeInclusive<u64> = 500..=120_000;
/// Maximum number of monitored resources. Others are logged and ignored.
const RESOURCES_MAX: usize = 4096;

const TIMEOUT_KEY: &str = "resources.watchdog_timeout";
/// The timer for keeping the watchdog alive. The timers of resources have higher keys.
const TIMER_TICKLE: u32 = 0;

/// The wd service.
pub struct Wd {
    watchdog: Box<dyn Watchdog>,
    /// Monitored resources by prefix, with its last dot.
    resources: BTreeMap<String, Resource>,
    last_timer: u32,
    /// The watchdog's timeout in seconds.
    timeout: u32,
    /// The interval between signs of life for the watchdog in milliseconds.
    tickle: u64,
    /// Whether all resources are healthy whose failure must trigger the watchdog.
    healthy: bool,
}

/// A resource whose keys are checked every `period` milliseconds.
#[derive(Debug)]
struct Resource {
    name: String,
    timer: u32,
    period: u64,
    recovery: String,
    state: State,
}

/// Splits a key `resources.TYPE.NAME.KEY`. Returns the prefix with its last dot, the name, and the key up to the next
/// dot. Returns `None` for other keys.
fn split_key(key: &str) -> Option<(&str, &str, &str)> {
    let mut fields = key.split('.');
    let (first, kind, name, last) = (fields.next()?, fields.next()?, fields.next()?, fields.next()?);
    if first != "resources" || kind.is_empty() || name.is_empty() || last.is_empty() {
        return None;
    }
    let prefix = first.len() + kind.len() + name.len() + 3;
    Some((&key[..prefix], name, last))
}

impl Wd {
    /// Returns a service without resources. It opens the watchdog when it starts.
    pub fn new(watchdog: impl Watchdog + 'static) -> Self {
        Wd {
            watchdog: Box::new(watchdog),
            resources: BTreeMap::new(),
            last_timer: TIMER_TICKLE,
            timeout: TIMEOUT_DEFAULT,
            tickle: u64::from(TIMEOUT_DEFAULT) * 500,
            healthy: true,
        }
    }

    /// Applies `resources.watchdog_timeout`. If it is missing or out of range, applies and publishes the default.
    fn apply_initial_timeout(&mut self, host: &mut dyn Host) {
        match host.map().u32(TIMEOUT_KEY) {
            Some(seconds) if TIMEOUTS.contains(&seconds) => return self.apply_timeout(host, seconds),
            Some(_) => {
                log!(host, LOG, Warning, "Set watchdog_timeout is out of range (2..120).");
                log!(host, LOG, Info, "use default value {TIMEOUT_DEFAULT} seconds.");
            }
            None => {}
        }
        self.apply_timeout(host, TIMEOUT_DEFAULT);
        self.publish_timeout(host);
    }

    /// Writes the timeout in use to `resources.watchdog_timeout`.
    fn publish_timeout(&self, host: &mut dyn Host) {
        let set = host.map().set(TIMEOUT_KEY, self.timeout);
        debug_assert!(set.is_ok(), "{TIMEOUT_KEY} is a valid name");
    }

    /// Sets the watchdog's timeout, and keeps it alive at half that interval. Does nothing if the device has this
    /// timeout already. If the device uses another value, logs a warning and keeps the old interval.
    fn apply_timeout(&mut self, host: &mut dyn Host, seconds: u32) {
        let before = self.watchdog.timeout();
        if seconds == before {
            return;
        }
        self.timeout = seconds;
        if self.watchdog.is_open() {
            self.watchdog.set_timeout(seconds);
            self.timeout = self.watchdog.timeout();
        }
        if self.timeout == seconds {
            self.tickle = u64::from(seconds) * 500;
            host.arm(TIMER_TICKLE, self.tickle * MILLIS);
            log!(host, LOG, Debug, "The Watchdog timeout is {seconds} seconds");
            log!(host, LOG, Debug, "The tickle timeout is {} ms", self.tickle);
        } else {
            log!(host, LOG, Warning, "Could not change the Watchdog timeout from {before} to {seconds} seconds");
        }
    }

    /// Opens and enables the device `resources.watchdog_device`. Only logs a warning if it is not configured, is "off"
    /// or cannot be opened.
    fn open_device(&mut self, host: &mut dyn Host) {
        let Some(path) = host.map().text("resources.watchdog_device").map(str::to_owned) else {
            return log!(host, LOG, Warning, "Watchdog not enabled by configuration");
        };
        if path.is_empty() || path == "off" {
            return log!(host, LOG, Warning, "Watchdog disabled by configuration");
        }
        match self.watchdog.open(&path) {
            Ok(identity) => {
                log!(host, LOG, Info, "Watchdog {path} is now being tickled by corosync.");
                log!(host, LOG, Debug, "{identity}");
                self.apply_timeout(host, self.timeout);
                self.watchdog.enable();
            }
            Err(CsError::NotExist) => log!(host, LOG, Warning, "No watchdog {path}, try modprobe <a watchdog>"),
            Err(_) => log!(host, LOG, Warning, "Watchdog {path} exists but couldn't be opened."),
        }
    }

    /// Adds every resource whose `state` key is in the map already.
    fn add_existing_resources(&mut self, host: &mut dyn Host) {
        let found: Vec<String> = host
            .map()
            .iter("resources.")
            .filter(|(key, _)| split_key(key).is_some_and(|(_, _, last)| last == "state"))
            .map(|(key, _)| key.to_owned())
            .collect();
        let complete = found.iter().filter(|key| self.add_resource(host, key)).count();
        if complete == 0 {
            log!(host, LOG, Info, "no resources configured.");
        }
    }

    /// Adds the resource that `key` belongs to. Returns whether its monitoring started: false if it is known already,
    /// if there are too many, or if one of its keys is missing.
    fn add_resource(&mut self, host: &mut dyn Host, key: &str) -> bool {
        let Some((prefix, name, _)) = split_key(key) else { return false };
        if self.resources.contains_key(prefix) {
            return false;
        }
        if self.resources.len() >= RESOURCES_MAX {
            log!(host, LOG, Warning, "resource {name} is not monitored: more than {RESOURCES_MAX} resources.");
            return false;
        }
        self.last_timer += 1;
        let timer = self.last_timer;
        let mut resource = Resource {
            name: name.to_owned(),
            timer,
            period: PERIOD_DEFAULT,
            recovery: String::new(),
            state: State::Stopped,
        };
        let complete = resource.start(host, prefix);
        self.resources.insert(prefix.to_owned(), resource);
        complete
    }

    /// Checks the resource that owns this timer, and schedules the next check if it is healthy. Otherwise performs the
    /// recovery action of a running resource, which may stop the keep-alives for good.
    fn check_resource(&mut self, host: &mut dyn Host, timer: u32) {
        let Some((prefix, resource)) = self.resources.iter_mut().find(|(_, resource)| resource.timer == timer) else {
            return;
        };
        if resource.is_healthy(host, prefix) {
            host.arm(timer, resource.period * MILLIS);
        } else if resource.state == State::Running {
            host.disarm(timer);
            self.healthy &= resource.handle_failure(host);
        }
    }

    /// Adds a process or system resource when its `state` key is created, and removes a resource when that key is
    /// deleted. Applies other new values, except for `last_updated` and `current`.
    fn handle_resource_key_change(&mut self, host: &mut dyn Host, change: &Change) {
        let Some((prefix, _, _)) = split_key(&change.key) else { return };
        let last = change.key.rsplit('.').next().unwrap_or_default();
        if let Some(resource) = self.resources.get_mut(prefix) {
            if change.new.is_some() {
                if last == "poll_period" {
                    resource.read_period(host, prefix);
                }
                if last != "last_updated" && last != "current" {
                    resource.apply_config(host, prefix);
                }
            } else if last == "state" {
                log!(host, LOG, Warning, "resource \"{}\" deleted from cmap!", resource.name);
                host.disarm(resource.timer);
                self.resources.remove(prefix);
            }
        } else if change.old.is_none() && split_key(&change.key).is_some_and(|(_, _, last)| last == "state") {
            let watched = ["resources.process.", "resources.system."];
            if watched.iter().any(|kind| change.key.starts_with(kind)) {
                self.add_resource(host, &change.key);
            }
        }
    }
}

impl Resource {
    /// Reads the resource's keys; returns false if one is missing. Delays the first check, so that the monitoring
    /// process can start.
    fn start(&mut self, host: &mut dyn Host, prefix: &str) -> bool {
        if !self.read_period(host, prefix) && host.map().set(&format!("{prefix}poll_period"), self.period).is_err() {
            log!(host, LOG, Warning, "Could not set poll_period for resource {}.", self.name);
        }
        if self.read_keys(host, prefix).is_none() {
            return false;
        }
        host.arm(self.timer, (self.period * 2).max(PERIOD_DEFAULT) * MILLIS);
        // the reference uses the first line of its state table for this step
        self.state.set(host, LOG, &self.name, Event::ConfigChanged, State::Running);
        true
    }

    /// Reads `poll_period`, and keeps the old period if it is out of range. Returns false if the key is missing.
    fn read_period(&mut self, host: &mut dyn Host, prefix: &str) -> bool {
        let Some(period) = host.map().u64(&format!("{prefix}poll_period")) else { return false };
        if PERIODS.contains(&period) {
            self.period = period;
        } else {
            log!(host, LOG, Warning, "Could NOT use poll_period:{period} ms for resource {}", self.name);
        }
        true
    }

    /// Reads the recovery action and returns the value of `state`. Logs a warning and returns `None` if either key is
    /// missing.
    fn read_keys(&mut self, host: &mut dyn Host, prefix: &str) -> Option<String> {
        let Some(recovery) = host.map().text(&format!("{prefix}recovery")).map(str::to_owned) else {
            log!(host, LOG, Warning, "resource {} missing a recovery key.", self.name);
            return None;
        };
        self.recovery = recovery;
        let state = host.map().text(&format!("{prefix}state")).map(str::to_owned);
        if state.is_none() {
            log!(host, LOG, Warning, "resource {} missing a state key.", self.name);
        }
        state
    }

    /// Reads `recovery` and `state` again. Stops monitoring if the state is "stopped" or a key is missing, else
    /// restarts it.
    fn apply_config(&mut self, host: &mut dyn Host, prefix: &str) {
        let Some(state) = self.read_keys(host, prefix) else {
            self.state.set(host, LOG, &self.name, Event::ConfigChanged, State::Stopped);
            return;
        };
        host.disarm(self.timer);
        let next = if state == "stopped" { State::Stopped } else { State::Running };
        if next == State::Running {
            host.arm(self.timer, self.period * MILLIS);
        }
        self.state.set(host, LOG, &self.name, Event::ConfigChanged, next);
    }

    /// Returns whether the resource was updated within 1.5 periods and is not "failed". A `last_updated` of 0 counts as
    /// healthy. Missing keys and the state "disabled" do not.
    fn is_healthy(&self, host: &mut dyn Host, prefix: &str) -> bool {
        let Some(last_updated) = host.map().u64(&format!("{prefix}last_updated")) else { return false };
        let state = host.map().text(&format!("{prefix}state")).map(str::to_owned);
        let Some(state) = state.filter(|state| state != "disabled") else { return false };
        if last_updated == 0 {
            return true;
        }
        // Another process monitors the resource, so both use the wall clock.
        let now = host.wall_clock();
        let allowed = last_updated.saturating_add(self.period * MILLIS * 3 / 2);
        if allowed < now {
            let late = now / MILLIS - allowed / MILLIS;
            log!(host, LOG, Error, "last_updated {late} ms too late, period:{}.", self.period);
            return false;
        }
        state != "failed"
    }

    /// Marks the resource as failed, and requests a reboot or power-off if `recovery` says so. Returns whether the
    /// watchdog may still be kept alive, which is false for "watchdog" and "quit".
    fn handle_failure(&mut self, host: &mut dyn Host) -> bool {
        log!(host, LOG, Critical, "{} resource \"{}\" failed!", self.recovery, self.name);
        let healthy = !matches!(self.recovery.as_str(), "watchdog" | "quit");
        match self.recovery.as_str() {
            "reboot" => host.request(Request::Reboot),
            "shutdown" => host.request(Request::PowerOff),
            _ => {}
        }
        self.state.set(host, LOG, &self.name, Event::Failure, State::Failed);
        healthy
    }
}

impl Service for Wd {
    fn id(&self) -> ServiceId {
        ServiceId::Wd
    }

    fn description(&self) -> &'static str {
        "corosync watchdog service"
    }

    fn start(&mut self, host: &mut dyn Host) -> Result<(), String> {
        self.apply_initial_timeout(host);
        self.open_device(host);
        self.add_existing_resources(host);
        Ok(())
    }

    fn stop(&mut self, host: &mut dyn Host) {
        if self.watchdog.is_open() {
            log!(host, LOG, Info, "magically closing the watchdog.");
            if self.watchdog.close().is_err() {
                log!(host, LOG, Error, "failed to write V to dog.");
            }
        }
    }

    fn timer(&mut self, host: &mut dyn Host, key: u32) {
        if key != TIMER_TICKLE {
            return self.check_resource(host, key);
        }
        if !self.healthy {
            return log!(host, LOG, Alert, "NOT tickling the watchdog!");
        }
        self.watchdog.keep_alive();
        host.arm(TIMER_TICKLE, self.tickle * MILLIS);
    }

    fn map_changed(&mut self, host: &mut dyn Host, change: &Change) {
        if change.key != TIMEOUT_KEY {
            return self.handle_resource_key_change(host, change);
        }
        if change.old.is_none() || change.new.is_none() {
            return;
        }
        match host.map().u32(TIMEOUT_KEY) {
            Some(seconds) if TIMEOUTS.contains(&seconds) => self.apply_timeout(host, seconds),
            _ => {
                log!(host, LOG, Warning, "Set watchdog_timeout is out of range (2..120).");
                self.publish_timeout(host);
            }
        }
    }
}
