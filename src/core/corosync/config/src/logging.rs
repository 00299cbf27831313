//! Reads `logging.logger_subsys` and `logging.logging_daemon`. Values are stored when the section ends, as the name may
//! come last.

use crate::language::Item;
use crate::map::{Map, Value};
use crate::store::store;

/// The values of a section that has not ended yet. It configures a subsystem of corosync or of another daemon.
#[derive(Default)]
pub(crate) struct Logger {
    subsys: Option<String>,
    daemon: Option<String>,
    items: Vec<Entry>,
}

/// A key, its value and its line.
type Entry = (String, Vec<u8>, usize);

impl Logger {
    /// Records a key until the section ends. `name` is the daemon's name only if `of_daemon` is true
    /// (`logging_daemon`).
    pub(crate) fn accept(&mut self, item: &Item<'_>, of_daemon: bool) {
        let text = || Some(String::from_utf8_lossy(item.value).into_owned());
        match item.key {
            "subsys" => self.subsys = text(),
            "name" if of_daemon => self.daemon = text(),
            key => self.items.push((key.to_owned(), item.value.to_vec(), item.line)),
        }
    }

    /// Ends a `logger_subsys` section. Reports the line of each key to `note`.
    pub(crate) fn finish_subsys(&mut self, map: &mut Map, note: impl FnMut(&str, usize)) -> Result<(), String> {
        let subsys = self.subsys.take().ok_or("No subsys key in logger_subsys directive")?;
        let prefix = format!("logging.logger_subsys.{subsys}");
        self.store_items(map, &prefix, note)?;
        store(map, &format!("{prefix}.subsys"), subsys)
    }

    /// Ends a `logging_daemon` section. Settings for the daemon corosync are stored under the same keys as without a
    /// section.
    pub(crate) fn finish_daemon(&mut self, map: &mut Map, note: impl FnMut(&str, usize)) -> Result<(), String> {
        let daemon = self.daemon.take().ok_or("No name key in logging_daemon directive")?;
        match (self.subsys.take(), daemon == "corosync") {
            (None, true) => self.store_items(map, "logging", note),
            (None, false) => {
                let prefix = format!("logging.logging_daemon.{daemon}");
                self.store_items(map, &prefix, note)?;
                store(map, &format!("{prefix}.name"), daemon)
            }
            (Some(subsys), true) => {
                let prefix = format!("logging.logger_subsys.{subsys}");
                self.store_items(map, &prefix, note)?;
                store(map, &format!("{prefix}.subsys"), subsys)
            }
            (Some(subsys), false) => {
                let prefix = format!("logging.logging_daemon.{daemon}.{subsys}");
                self.store_items(map, &prefix, note)?;
                store(map, &format!("{prefix}.subsys"), subsys)?;
                store(map, &format!("{prefix}.name"), daemon)
            }
        }
    }

    /// Stores the values from the last to the first. If a key is set twice, the first one counts.
    fn store_items(&mut self, map: &mut Map, prefix: &str, mut note: impl FnMut(&str, usize)) -> Result<(), String> {
        for (key, value, line) in self.items.drain(..).rev() {
            let key = format!("{prefix}.{key}");
            store(map, &key, Value::String(value))?;
            note(&key, line);
        }
        Ok(())
    }
}
