//! `systole-sandbox`.
#![forbid(unsafe_code)]

use clap::Parser;
use sandbox::{
    client,
    options::{FAILED, Options},
    server,
};
use std::{env, ffi::OsString, process::ExitCode};

fn main() -> ExitCode {
    let words: Vec<OsString> = env::args_os().skip(1).collect();
    let is_order = words.first().is_some_and(|first| !first.as_encoded_bytes().starts_with(b"-"));

    let outcome = if is_order { client::order(&words) } else { start() };
    match outcome {
        Ok(status) => status.into(),
        Err(reason) => {
            eprintln!("systole-sandbox: {}", reason.trim_end());
            FAILED.into()
        }
    }
}

fn start() -> sandbox::Result<u8> {
    match Options::try_parse() {
        Ok(options) if options.is_server => server::serve(&options),
        Ok(options) => client::launch(&options),
        Err(message) => {
            let _ignored = message.print(); // the reader may be gone
            Ok(if message.use_stderr() { FAILED } else { 0 })
        }
    }
}
