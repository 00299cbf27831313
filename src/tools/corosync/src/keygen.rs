//! `corosync-keygen`: writes the key with which the nodes encrypt and authenticate their packets.

use crate::tool::{Failure, Outcome, Output, Tool};
use clap::{Parser, builder::RangedU64ValueParser};
use core_corosync_config::KEY_LENGTHS;
use core_types::{paths::COROSYNC_KEY, text::to_path};
use std::{
    fs::{File, Permissions},
    io::{self, ErrorKind, Read, Write},
    os::unix::fs::{OpenOptionsExt, PermissionsExt},
};

/// Creates the key with which corosync's nodes encrypt and authenticate their packets. Copy it to all nodes.
#[derive(Debug, Parser)]
#[command(name = "corosync-keygen", args_override_self = true, infer_long_args = true)]
pub(crate) struct Arguments {
    /// Write the key to FILE, and replace what is in it
    #[arg(short, long, value_name = "FILE", default_value = COROSYNC_KEY)]
    key_file: String,
    /// Take the key from the beginning of FILE
    #[arg(short, long, value_name = "FILE", default_value = "/dev/urandom")]
    random_file: String,
    /// Length of the key
    #[arg(short, long, value_name = "BYTES", default_value_t = 256, value_parser = key_length())]
    size: usize,
    /// Has no effect
    #[arg(short, long)]
    less_secure: bool,
}

fn key_length() -> RangedU64ValueParser<usize> {
    RangedU64ValueParser::new().range(*KEY_LENGTHS.start() as u64..=*KEY_LENGTHS.end() as u64)
}

/// Returns how a step fails.
fn failure(status: u8, step: &str) -> impl Fn(io::Error) -> Failure {
    move |error| {
        let text = error.to_string();
        let cause = text.split(" (os error").next().unwrap_or_default();
        Failure::new(format_args!("corosync-keygen: {step}: {cause}")).with_status(status)
    }
}

impl Arguments {
    fn read_key(&self) -> Outcome<Vec<u8>> {
        let mut source = File::open(to_path(&self.random_file)).map_err(failure(1, "Failed to open random source"))?;
        let mut key = vec![0; self.size];
        let explain = |error: io::Error| match error.kind() {
            ErrorKind::UnexpectedEof => io::Error::other(format!("it has fewer than {} bytes", self.size)),
            _ => error,
        };
        source
            .read_exact(&mut key)
            .map_err(explain)
            .map_err(failure(1, &format!("Could not read {}", self.random_file)))?;
        Ok(key)
    }
}

impl Tool for Arguments {
    /// The old key is not touched before the new one is complete.
    fn run(self, output: &mut Output) -> Outcome {
        output.line("Corosync Cluster Engine Authentication key generator.");
        output.line(format_args!("Gathering {} bits for key from {}.", self.size * 8, self.random_file));
        if self.random_file == "/dev/random" {
            output.line("Press keys on your keyboard to generate entropy.");
        }
        output.flush()?;
        let (key, name) = (self.read_key()?, &self.key_file);
        let file = File::options().write(true).create(true).truncate(true).mode(0o600).open(to_path(name));
        let mut file = file.map_err(failure(2, &format!("Could not create {name}")))?;
        let is_regular = file.metadata().is_ok_and(|found| found.is_file());
        if is_regular {
            file.set_permissions(Permissions::from_mode(0o400))
                .map_err(failure(3, "Failed to set key file permissions to 0400"))?;
        }
        output.line(format_args!("Writing corosync key to {name}."));
        let written = file.write_all(&key).and_then(|()| if is_regular { file.sync_all() } else { Ok(()) });
        written.map_err(failure(4, &format!("Could not write {name}")))
    }
}
