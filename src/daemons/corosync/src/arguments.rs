//! The command line.

use crate::startup::features;
use clap::{ArgAction, Parser};
use core_corosync_config::{CIPHERS, HASHES};
use core_types::{CorosyncChange, paths};
use std::{ffi::OsString, path::PathBuf};

/// Keeps the membership and the quorum of a cluster, and delivers its messages in one order
#[derive(Debug, Parser)]
#[command(name = "corosync", no_binary_name = true, disable_help_flag = true, args_override_self = true)]
pub(crate) struct Arguments {
    /// Read this configuration file
    #[arg(short = 'c', default_value = paths::COROSYNC_CONFIG)]
    pub(crate) file: PathBuf,
    /// Stay in the foreground
    #[arg(short)]
    pub(crate) foreground: bool,
    /// Lock this file and write the process id to it
    #[arg(short, value_name = "FILE", default_value = paths::COROSYNC_LOCK)]
    pub(crate) lock_file: PathBuf,
    /// Only check whether the configuration is valid
    #[arg(short)]
    pub(crate) test: bool,
    /// Print the version and the built-in features, then exit
    #[arg(short)]
    pub(crate) version: bool,
    /// Describe the options and exit
    #[arg(long, action = ArgAction::Help)]
    help: (),
    /// Ignored, as by the reference
    #[arg(hide = true)]
    operands: Vec<OsString>,
}

/// Returns what `-v` prints.
pub(crate) fn version() -> String {
    let (crypto, compression) = (sys_knet::crypto_models().join(" "), sys_knet::compression_models().join(" "));
    let release = sys_corosync_config::nearest_release();
    let lists = if release.has(CorosyncChange::CryptoIsListed) {
        format!("Available crypto ciphers: {}\nAvailable crypto hashes: {}\n", CIPHERS.join(" "), HASHES.join(" "))
    } else {
        String::new()
    };

    format!(
        "Corosync Cluster Engine, version '{}' (Systole {})\n\nBuilt-in features: {}\n\
         Available crypto models: {crypto}\n{lists}Available compression models: {compression}\n",
        release.version(),
        env!("CARGO_PKG_VERSION"),
        features(release)
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flags_may_be_joined_and_the_file_attached() {
        let parsed =
            |words: &[&str]| Arguments::try_parse_from(words).ok().map(|own| (own.file, own.foreground, own.test));
        assert_eq!(parsed(&[]), Some((paths::COROSYNC_CONFIG.into(), false, false)));
        assert_eq!(parsed(&["-ft", "-c", "x"]), Some(("x".into(), true, true)));
        assert_eq!(parsed(&["operand", "-cx", "-fcy"]), Some(("y".into(), true, false)));
        assert_eq!(["-h", "-c", "-l"].map(|word| parsed(&[word])), [None, None, None]);
    }
}
