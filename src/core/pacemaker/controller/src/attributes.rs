//! Transient attributes of nodes: those that controllers set, and those that the DC waits for.
//!
//! The attribute daemons write to the CIB on their own. A plan from a CIB that lacks their changes would stop resources whose
//! rules need an attribute, ignore a failure count, or unfence a node again.

use crate::{
    Action, Controller, Now,
    cib::{STATUS, descendants, elements_at, is_online},
    timers::Timer,
};
use core_messages::attributes::{self, Change, FEATURE_SET_ATTRIBUTE, Task};
use core_types::Level;
use core_xml::Document;
use std::{collections::BTreeMap, time::Duration};

/// The value that adds 1 to an attribute.
pub(crate) const INCREMENT: &str = "value++";
/// Name of the attribute with the time at which a node was unfenced.
pub(crate) const UNFENCED: &str = "#node-unfenced";
/// Maximum time for which the DC waits until an attribute is in the CIB.
const WRITE_TIMEOUT: Duration = Duration::from_secs(5);

/// A value that should appear in the CIB.
#[derive(Clone, Debug)]
struct Value {
    /// `None` for any value.
    text: Option<String>,
    until: Duration,
}

/// The values that the DC waits for, by the node's name in lower case and the attribute's name.
#[derive(Clone, Debug, Default)]
pub(crate) struct Awaited(BTreeMap<String, BTreeMap<String, Value>>);

impl Awaited {
    fn add(&mut self, node: &str, name: &str, text: Option<&str>, now: Duration) {
        let value = Value { text: text.map(str::to_owned), until: now + WRITE_TIMEOUT };
        self.0.entry(node.to_ascii_lowercase()).or_default().insert(name.to_owned(), value);
    }

    /// Keeps only the values that a CIB lacks and that may still come: their nodes are online, and their time is not over.
    /// Returns when that of the last one ends.
    fn keep_missing(&mut self, cib: &Document, now: Duration) -> Option<Duration> {
        let mut before = std::mem::take(&mut self.0);
        for state in elements_at(cib, &[STATUS]).filter(|state| is_online(cib, *state)) {
            let node = cib.attribute(state, "uname").unwrap_or_default().to_ascii_lowercase();
            let Some(mut values) = before.remove(&node) else { continue };
            let attributes = cib.child(state, Some("transient_attributes"));
            for pair in attributes.into_iter().flat_map(|attributes| descendants(cib, attributes, "nvpair")) {
                let (Some(name), Some(text)) = (cib.attribute(pair, "name"), cib.attribute(pair, "value")) else {
                    continue;
                };
                if values.get(name).is_some_and(|value| value.text.as_deref().is_none_or(|awaited| awaited == text)) {
                    values.remove(name);
                }
            }
            values.retain(|_, value| value.until > now);
            self.0.insert(node, values);
        }
        self.0.values().flat_map(BTreeMap::values).map(|value| value.until).max()
    }
}

impl Controller {
    /// Sets a node's transient attribute through the attribute daemon. `None` removes it.
    pub(crate) fn set_node_attribute(&mut self, host: &str, name: &str, value: Option<&str>) {
        self.set_node_attributes(host, &[(name, value)]);
    }

    /// Sets several transient attributes of a node with one request to the attribute daemon. `None` removes a value. The DC's
    /// next plan waits for the new values.
    pub(crate) fn set_node_attributes(&mut self, host: &str, values: &[(&str, Option<&str>)]) {
        let mut changes = Vec::new();
        for (name, value) in values {
            if self.leads && value.is_some_and(|value| value != INCREMENT) {
                self.awaited.add(host, name, *value, self.now.monotonic);
            }
            changes.push(Change {
                task: Some(Task::Update),
                name: Some((*name).to_owned()),
                value: value.map(str::to_owned),
                host: Some(host.to_owned()),
                is_remote: self.remote_name(host).is_some(),
                ..Change::default()
            });
        }
        self.add_action(Action::SetAttributes(attributes::update(&changes)));
    }

    /// Makes the next plan wait until the CIB has the attributes of a node that has joined.
    pub(crate) fn await_node_attributes(&mut self, node: &str) {
        self.awaited.add(node, FEATURE_SET_ATTRIBUTE, None, self.now.monotonic);
    }

    /// Returns whether the scheduler's input lacks attributes that are on their way. Their arrival aborts the plan. Values that
    /// are set during the wait do not extend it.
    pub(crate) fn lacks_attributes(&mut self, cib: &Document) -> bool {
        let now = self.now.monotonic;
        let until = self.awaited.keep_missing(cib, now);
        match until {
            None => self.stop_timer(Timer::Attributes),
            Some(_) if self.is_timer_running(Timer::Attributes) => {}
            Some(until) => self.start_timer(Timer::Attributes, until - now),
        }
        until.is_some()
    }

    /// Plans without the attributes that have not arrived.
    pub(crate) fn stop_awaiting_attributes(&mut self) {
        self.awaited = Awaited::default();
        if self.plan.is_held() {
            self.log(Level::Notice, "do_pe_invoke", "Calling the scheduler although node attributes are missing");
            self.request_plan("I_PE_CALC");
        }
    }

    /// Handles an attribute daemon that has accepted no change for a long time. A DC cannot count failures or stop nodes then.
    pub fn attributes_unreachable(&mut self, now: Now) {
        self.handle_event(now, |controller| {
            controller.log(Level::Error, "update_attrd", "Could not update attributes: no connection to their daemon");
            controller.step_down("the attribute daemon");
        });
    }
}
