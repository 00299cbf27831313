//! The resource monitor. Compares memory use and load average with limits in the map.

use crate::monitor::state::{Event, State};
use crate::service::{Host, Service, log};
use core_corosync_config::map::{Change, Value};
use core_types::{MILLIS, ServiceId};
use std::ops::RangeInclusive;

const LOG: &str = "MON";

/// The default of `poll_period` in milliseconds.
const PERIOD_DEFAULT: u64 = 3000;
/// The valid values of `poll_period` in milliseconds.
const PERIODS: RangeInclusive<u64> = 500..=120_000;

/// The mon service.
pub struct Mon {
    /// The monitored resources. A resource's index is the key of its timer.
    resources: [Resource; 2],
}

/// A monitored value with its limit. Its keys in the map start with `prefix`.
struct Resource {
    name: &'static str,
    prefix: &'static str,
    measure: Measure,
    period: u64,
    max: f64,
    state: State,
}

/// A resource's kind, with the function that measures it.
enum Measure {
    MemoryUsed(Box<dyn Fn() -> Option<u32>>),
    Load15Min(Box<dyn Fn() -> Option<f64>>),
}

impl Measure {
    /// Parses the limit `max`: an integer for memory, a decimal number for the load. Like `sscanf`, uses the number at
    /// the start of the text. Returns `None` if there is none.
    fn parse_limit(&self, text: &str) -> Option<f64> {
        match self {
            Measure::MemoryUsed(_) => parse_leading_number(text, |part| part.parse::<i32>().ok().map(f64::from)),
            Measure::Load15Min(_) => parse_leading_number(text, |part| part.parse().ok()),
        }
    }
}

impl Mon {
    /// Returns a monitor. `memory_used` returns the used part of memory and swap in percent, `load_15min` the load average of
    /// the last 15 minutes. Both return `None` if the value is unknown.
    pub fn new(
        memory_used: impl Fn() -> Option<u32> + 'static,
        load_15min: impl Fn() -> Option<f64> + 'static,
    ) -> Self {
        let (memory_used, load_15min) =
            (Measure::MemoryUsed(Box::new(memory_used)), Measure::Load15Min(Box::new(load_15min)));
        let resource = |name, prefix, measure| Resource {
            name,
            prefix,
            measure,
            period: PERIOD_DEFAULT,
            max: i32::MAX.into(),
            state: State::Stopped,
        };
        Mon {
            resources: [
                resource("memory_used", "resources.system.memory_used.", memory_used),
                resource("load_15min", "resources.system.load_15min.", load_15min),
            ],
        }
    }
}

/// Parses the longest prefix of a text, up to 40 characters, that `parse` accepts. Skips white space at the start.
pub(crate) fn parse_leading_number<T>(text: &str, parse: impl Fn(&str) -> Option<T>) -> Option<T> {
    let text = text.trim_start_matches([' ', '\t', '\n', '\x0b', '\x0c', '\r']);
    let longest = text.char_indices().take(40).map(|(at, char)| at + char.len_utf8()).collect::<Vec<_>>();
    longest.into_iter().rev().find_map(|end| parse(&text[..end]))
}

impl Resource {
    /// Returns the full name of one of the resource's keys.
    fn key(&self, name: &str) -> String {
        format!("{}{name}", self.prefix)
    }

    /// Sets one of the resource's keys. Ignores a failure, except for an assertion in debug builds.
    fn set_key(&self, host: &mut dyn Host, name: &str, value: impl Into<Value>) {
        let set = host.map().set(&self.key(name), value);
        debug_assert!(set.is_ok(), "{}{name} is a valid name", self.prefix);
    }

    /// Returns one of the resource's keys, or `None` if it is missing or not a string.
    fn read_key(&self, host: &mut dyn Host, name: &str) -> Option<String> {
        host.map().text(&self.key(name)).map(str::to_owned)
    }

    /// Publishes the resource's initial keys and reads its `poll_period`. Starts to poll if `max` is set.
    fn start(&mut self, host: &mut dyn Host, timer: u32) {
        match self.measure {
            Measure::MemoryUsed(_) => self.set_key(host, "current", 0i32),
            Measure::Load15Min(_) => self.set_key(host, "current", 0f64),
        }
        self.set_key(host, "last_updated", 0u64);
        self.set_key(host, "state", "stopped");
        let text = self.read_key(host, "poll_period");
        match text.and_then(|text| parse_leading_number(&text, |part| part.parse::<u64>().ok())) {
            None => self.set_key(host, "poll_period", self.period),
            Some(period) if PERIODS.contains(&period) => self.period = period,
            Some(period) => self.log_invalid_period(host, period),
        }
        self.apply_config(host, timer);
    }

    /// Warns that a `poll_period` is out of range.
    fn log_invalid_period(&self, host: &mut dyn Host, period: u64) {
        log!(host, LOG, Warning, "Could NOT use poll_period:{period} ms for resource {}", self.name);
    }

    /// Reads `poll_period` and `max` again. With a valid `max`, sets the state to running and polls at once. Otherwise
    /// stops polling; only an invalid `max`, not a missing one, also sets the state to stopped.
    fn apply_config(&mut self, host: &mut dyn Host, timer: u32) {
        if let Some(text) = self.read_key(host, "poll_period") {
            self.set_period(host, &text);
        }
        host.disarm(timer);
        let Some(text) = self.read_key(host, "max") else { return };
        if let Some(max) = self.measure.parse_limit(&text) {
            self.max = max;
            self.set_state(host, Event::ConfigChanged, State::Running);
            self.poll(host, timer);
        } else {
            self.max = i32::MAX.into();
            self.set_state(host, Event::ConfigChanged, State::Stopped);
        }
    }

    /// Sets the poll period in milliseconds. Logs a warning and keeps the old one if the text is no number in
    /// [`PERIODS`].
    fn set_period(&mut self, host: &mut dyn Host, text: &str) {
        match parse_leading_number(text, |part| part.parse::<u64>().ok()) {
            Some(period) if PERIODS.contains(&period) => {
                log!(host, LOG, Debug, "poll_period changing from:{} to {period}.", self.period);
                self.period = period;
            }
            Some(period) => self.log_invalid_period(host, period),
            None => {
                let name = self.name;
                log!(host, LOG, Warning, "Could NOT use poll_period: {text} (not uint64 type) for resource {name}");
            }
        }
    }

    /// Changes the state, and logs and publishes it if it differs. `event` is the cause for the log.
    fn set_state(&mut self, host: &mut dyn Host, event: Event, next: State) {
        if self.state.set(host, LOG, self.name, event, next) {
            self.set_key(host, "state", next.to_string());
        }
    }

    /// Measures the resource, publishes the value, and schedules the next measurement. A value above `max` marks a
    /// running resource as failed.
    fn poll(&mut self, host: &mut dyn Host, timer: u32) {
        if let Some((value, current)) = self.measure(host) {
            self.set_key(host, "current", current);
            let now = host.wall_clock();
            self.set_key(host, "last_updated", now);
            if value > self.max && self.state == State::Running {
                self.set_state(host, Event::Failure, State::Failed);
            }
        }
        host.arm(timer, self.period * MILLIS);
    }

    /// Returns the value and its form in the map. Like the reference, treats 0 as unknown and returns `None`.
    fn measure(&self, host: &mut dyn Host) -> Option<(f64, Value)> {
        match &self.measure {
            Measure::MemoryUsed(memory_used) => match memory_used() {
                None => log!(host, LOG, Error, "Unable to get memory stats"),
                Some(0) => {}
                Some(percent) => return Some((percent.into(), percent.into())),
            },
            Measure::Load15Min(load_15min) => match load_15min() {
                None => log!(host, LOG, Error, "Unable to get load stats"),
                Some(load) if load > 0.0 => return Some((load, load.into())),
                Some(_) => {}
            },
        }
        None
    }
}

impl Service for Mon {
    fn id(&self) -> ServiceId {
        ServiceId::Mon
    }

    fn description(&self) -> &'static str {
        "corosync resource monitoring service"
    }

    fn start(&mut self, host: &mut dyn Host) -> Result<(), String> {
        for (timer, resource) in (0..).zip(&mut self.resources) {
            resource.start(host, timer);
        }
        Ok(())
    }

    fn timer(&mut self, host: &mut dyn Host, key: u32) {
        if let Some(resource) = self.resources.get_mut(key as usize) {
            resource.poll(host, key);
        }
    }

    fn map_changed(&mut self, host: &mut dyn Host, change: &Change) {
        for (timer, resource) in (0..).zip(&mut self.resources) {
            let Some(name) = change.key.strip_prefix(resource.prefix) else { continue };
            let name = name.rsplit('.').next().unwrap_or(name);
            if change.new.is_none() {
                log!(host, LOG, Warning, "resource \"{}\" deleted from cmap!", resource.name);
                resource.apply_config(host, timer);
            } else if change.old.is_some() && (name == "max" || name == "poll_period") {
                resource.apply_config(host, timer);
            }
        }
    }
}
