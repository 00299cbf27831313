//! Transient attributes of nodes: those that controllers set, and those that the DC waits for.
//!
//! The attribute daemons write to the CIB on their own. A plan from a CIB that lacks their changes would stop resources whose
//! rules need an attribute, ignore a failure count, or unfence a node again.

use crate::{context::Context, timers::Timer};
use core_cib_model::status::NodeState;
use core_types::Level;
use core_xml::Document;
use std::{collections::BTreeMap, time::Duration};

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
    /// Waits for an attribute of a node. `None` stands for any value.
    pub(crate) fn add(&mut self, node: &str, name: String, text: Option<String>, now: Duration) {
        let value = Value { text, until: now + WRITE_TIMEOUT };
        self.0.entry(node.to_ascii_lowercase()).or_default().insert(name, value);
    }

    /// Keeps only the values that a CIB lacks and that may still come: their nodes are online, and their time is not over.
    /// Returns when that of the last one ends.
    fn keep_missing(&mut self, cib: &Document, now: Duration) -> Option<Duration> {
        let mut before = std::mem::take(&mut self.0);
        for state in NodeState::all_in(cib).filter(|state| state.is_online() == Some(true)) {
            let node = state.name().unwrap_or_default().to_ascii_lowercase();
            let Some(mut values) = before.remove(&node) else { continue };
            for (name, text) in state.attributes() {
                if values.get(name).is_some_and(|value| value.text.as_deref().is_none_or(|awaited| awaited == text)) {
                    values.remove(name);
                }
            }
            values.retain(|_, value| value.until > now);
            self.0.insert(node, values);
        }
        self.0.values().flat_map(BTreeMap::values).map(|value| value.until).max()
    }

    /// Returns whether the scheduler's input lacks attributes that are on their way. Their arrival aborts the plan. Values that
    /// are set during the wait do not extend it.
    pub(crate) fn lacks_attributes(&mut self, cib: &Document, context: &mut Context) -> bool {
        let now = context.now.monotonic;
        let until = self.keep_missing(cib, now);
        match until {
            None => context.stop_timer(Timer::Attributes),
            Some(_) if context.timers.is_running(Timer::Attributes) => {}
            Some(until) => {
                let names: Vec<&str> = self.0.values().flat_map(BTreeMap::keys).map(String::as_str).collect();
                context.log(Level::Info, "do_pe_invoke", format!("Waiting for node attributes: {}", names.join(", ")));
                context.start_timer(Timer::Attributes, until - now);
            }
        }
        until.is_some()
    }
}
