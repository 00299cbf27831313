//! `systole-sandbox`.
#![forbid(unsafe_code)]

use clap::Parser;
use sandbox::{
    client, ids, launcher,
    options::{FAILED, Options},
    server,
};
use std::{env, ffi::OsString, iter, process::ExitCode};

fn main() -> ExitCode {
    let words: Vec<OsString> = env::args_os().skip(1).collect();
    match dispatch(&words) {
        Ok(status) => status.into(),
        Err(reason) => {
            sys_os::print_error(format_args!("systole-sandbox: {}\n", reason.trim_end()));
            FAILED.into()
        }
    }
}

fn dispatch(words: &[OsString]) -> sandbox::Result<u8> {
    let first = words.first().map_or_default(|word| word.to_string_lossy());
    let rest = words.get(1..).unwrap_or_default();

    match (&*first, rest) {
        // The roles in which the program starts itself.
        (ids::ROLE, _) => ids::assist(),
        (launcher::SERVER_ROLE, _) => with_options(rest, server::serve),
        (launcher::KEEPER_ROLE, _) => with_options(rest, |options| launcher::keep(options, rest)),

        ("up", _) => {
            let words: Vec<OsString> = iter::once("--up".into()).chain(rest.iter().cloned()).collect();
            with_options(&words, |options| launcher::start_keeper(options, &words))
        }
        ("down", [name]) => client::order(Some(name), &words[..1]),
        ("--name", [name, order @ ..]) => client::order(Some(name), order),
        (option, _) if option.starts_with("--name=") => client::order(Some(option["--name=".len()..].as_ref()), rest),
        (verb, _) if !verb.is_empty() && !verb.starts_with('-') => client::order(None, words),
        _ => with_options(words, |options| launcher::launch(options, words)),
    }
}

fn with_options(words: &[OsString], action: impl FnOnce(&Options) -> sandbox::Result<u8>) -> sandbox::Result<u8> {
    match Options::try_parse_from(iter::once("systole-sandbox".into()).chain(words.iter().cloned())) {
        Ok(options) => action(&options),
        Err(message) => {
            let _ignored = message.print(); // the reader may be gone
            Ok(if message.use_stderr() { FAILED } else { 0 })
        }
    }
}
