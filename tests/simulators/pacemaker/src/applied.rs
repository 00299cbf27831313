//! Which safeguards have applied in the runs of this process. `make sim ONLY=coverage` asks for that.

use core_types::LogLine;
use std::{
    collections::BTreeSet,
    sync::{LazyLock, Mutex},
};

static IS_WANTED: LazyLock<bool> = LazyLock::new(|| std::env::var_os("SYSTOLE_SAFEGUARDS").is_some());
static APPLIED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

/// Returns whether [`record`] does anything. Otherwise, the scheduler need not write its log.
pub(crate) fn is_wanted() -> bool {
    *IS_WANTED
}

/// Prints the safeguard that a log line names, the first time.
pub(crate) fn record(line: &LogLine) {
    let Some((_, name)) = is_wanted().then(|| line.text.rsplit_once("rule=")).flatten() else { return };
    if APPLIED.lock().is_ok_and(|mut applied| applied.insert(name.to_owned())) {
        println!("applied: {name}");
    }
}
