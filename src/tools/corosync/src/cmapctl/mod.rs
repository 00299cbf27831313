//! `corosync-cmapctl`: reads, changes and follows the keys of the running corosync.

mod edit;
mod notation;

use crate::{
    daemon::{Deadline, patiently},
    tool::{Explain, Failure, Outcome, Output, Tool},
};
use clap::Parser;
use corosync_client::{
    EventSource,
    cmap::{Change, Cmap, Event, Value, map},
};
use edit::Edit;
use notation::Style;
use std::{
    io::{self, BufRead},
    process, thread,
};

/// Of these options, the last one counts.
const COMMANDS: [&str; 8] = ["get", "set", "delete", "delete_prefix", "track", "track_prefix", "file", "clear"];

/// Reads and changes the configuration and the statistics of the running corosync. Without a command, it prints the keys that
/// begin with one of the words, or all keys.
#[derive(Debug, Parser)]
#[command(name = "corosync-cmapctl", args_override_self = true, allow_negative_numbers = true)]
pub(crate) struct Arguments {
    /// Keys, their beginnings, or for -s: KEY TYPE VALUE
    words: Vec<String>,
    /// Print these keys
    #[arg(short, overrides_with_all = COMMANDS)]
    get: bool,
    /// Set a key. Types: i8 to i64, u8 to u64, flt, dbl, str, and bin, whose value is a file or - for standard input
    #[arg(short, overrides_with_all = COMMANDS)]
    set: bool,
    /// Delete these keys
    #[arg(short, overrides_with_all = COMMANDS)]
    delete: bool,
    /// Delete the keys that begin so
    #[arg(short = 'D', overrides_with_all = COMMANDS)]
    delete_prefix: bool,
    /// Print each change of these keys, until q is typed or the input ends
    #[arg(short, overrides_with_all = COMMANDS)]
    track: bool,
    /// The same for the keys that begin so
    #[arg(short = 'T', overrides_with_all = COMMANDS)]
    track_prefix: bool,
    /// Make the changes in FILE. Its lines: `KEY TYPE VALUE` sets, `^KEY` deletes, `^^BEGINNING` deletes several keys
    #[arg(short = 'p', overrides_with_all = COMMANDS)]
    file: Option<String>,
    /// Reset statistics
    #[arg(short = 'C', value_name = "KIND", overrides_with_all = COMMANDS,
        value_parser = ["knet", "totem", "ipc", "schedmiss", "all"])]
    clear: Option<String>,
    /// The map: the configuration and the state (icmap), or the statistics
    #[arg(short, value_parser = ["icmap", "default", "stats"], default_value = "icmap")]
    map: String,
    #[command(flatten)]
    style: Style,
}

type Map = Cmap<()>;

/// Returns the keys that begin with a prefix.
fn keys_of(map: &Map, prefix: &str) -> Outcome<Vec<String>> {
    map.keys(prefix).or_named("Failed to initialize iteration. Error")
}

impl Arguments {
    fn connect(&self) -> Outcome<Map> {
        let connect = || {
            let connection = Cmap::connect()?;
            if self.map == "stats" || self.clear.is_some() {
                connection.set_map(map::STATS)?;
            }
            Ok(connection)
        };
        patiently(connect).or_named("Failed to initialize the cmap API. Error")
    }

    /// Returns the changes that are asked for, or `None` for a command that only reads. All input is read and checked here.
    fn edits(&self) -> Outcome<Option<Vec<Edit>>> {
        let words = self.words.iter().cloned();
        Ok(Some(match (self, &self.words[..]) {
            (Arguments { file: Some(file), .. }, _) => edit::read_file(file)?,
            (Arguments { clear: Some(kind), .. }, _) => vec![Edit::Set(format!("stats.clear.{kind}"), Value::U32(1))],
            (Arguments { set: true, .. }, [key, kind, value, ..]) => {
                vec![Edit::Set(key.clone(), notation::parse(kind, value)?)]
            }
            (Arguments { set: true, .. }, _) => return Err(Failure::new("At least 3 parameters are expected for set")),
            (Arguments { delete: true, .. }, _) => words.map(Edit::Delete).collect(),
            (Arguments { delete_prefix: true, .. }, _) => words.map(Edit::DeletePrefix).collect(),
            _ => return Ok(None),
        }))
    }

    fn print_keys(&self, map: &Map, output: &mut Output) -> Outcome {
        for key in &self.words {
            let value = patiently(|| map.value(key)).or_named(format_args!("Can't get key {key}. Error"))?;
            output.line(self.style.describe(key, &value));
        }
        Ok(())
    }

    /// Prints the keys that begin with one of the words. Fails if there is none.
    fn print_prefixes(&self, map: &Map, output: &mut Output) -> Outcome {
        let mut keys = if self.words.is_empty() { keys_of(map, "")? } else { Vec::new() };
        for prefix in &self.words {
            keys.extend(keys_of(map, prefix)?);
        }
        for key in &keys {
            match patiently(|| map.value(key)).or_named(format_args!("Can't get value of {key}. Error")) {
                Ok(value) => output.line(self.style.describe(key, &value)),
                Err(failure) => failure.warn(),
            }
        }
        if keys.is_empty() { Err(Failure::silent(1)) } else { Ok(()) }
    }

    fn describe_change(&self, event: Event) -> Option<String> {
        let (verb, value) = match event.change {
            Change::Added => ("create", event.new?),
            Change::Deleted => ("delete", event.old?),
            Change::Modified => ("modify", event.new?),
        };
        Some(format!("{verb}> {}", self.style.describe(&event.key, &value)))
    }

    fn add_trackers(&self, map: &Map) -> Outcome {
        let add = |key: &String| if self.track_prefix { map.track_prefix(key) } else { map.track(key) }.map(drop);
        self.words.iter().try_for_each(add).or_named("Failed to add tracking function. Error")
    }

    /// Prints changes until the user or corosync ends it.
    fn follow(&self, map: &Map, output: &mut Output) -> Outcome {
        output.line("Type \"q\" to finish");
        thread::spawn(|| {
            let _ended = io::stdin().lock().split(b'\n').map_while(Result::ok).any(|line| line.starts_with(b"q"));
            // the lock lets a line be written to its end
            let _output = io::stdout().lock();
            process::exit(0);
        });
        loop {
            output.flush()?;
            let event = map.next_event().or_named("Dispatch error")?;
            if let Some(line) = self.describe_change(event) {
                output.line(line);
            }
        }
    }
}

impl Tool for Arguments {
    fn run(self, output: &mut Output) -> Outcome {
        let follows = self.track || self.track_prefix;
        if self.words.is_empty() && (follows || self.get || self.set || self.delete || self.delete_prefix) {
            return Err(Failure::new("Expected key after options"));
        }
        let edits = self.edits()?;
        let deadline = Deadline::start();
        let map = self.connect()?;
        match edits {
            Some(edits) => edits.iter().try_for_each(|edit| edit.apply(&map)),
            None if self.get => self.print_keys(&map, output),
            None if follows => {
                self.add_trackers(&map)?;
                drop(deadline);
                self.follow(&map, output)
            }
            None => self.print_prefixes(&map, output),
        }
    }
}
