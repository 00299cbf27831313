//! The fuzzer. It runs libFuzzer on the target that `FUZZ_TARGET` names. Before that it writes the target's seeds to the folder
//! `FUZZ_SEEDS`. `make fuzz` builds and runs it.
#![no_main]
#![allow(missing_docs, reason = "what the macros make")]

use fuzz::{TARGETS, Target};
use libfuzzer_sys::{fuzz_mutator, fuzz_target, fuzzer_mutate};
use std::sync::OnceLock;
use virtual_hosts::random::Random;

/// [`Target::mutated`] makes one of so many changes. libFuzzer makes the others, because it knows which values the code
/// compared.
const OWN_CHANGE_INTERVAL: u32 = 2;

fn target() -> &'static Target {
    static CHOSEN: OnceLock<&Target> = OnceLock::new();
    CHOSEN.get_or_init(|| {
        let name = std::env::var("FUZZ_TARGET").unwrap_or_default();
        let known = || TARGETS.iter().map(|target| target.name).collect::<Vec<_>>().join(" ");
        TARGETS.iter().find(|target| target.name == name).unwrap_or_else(|| {
            eprintln!("FUZZ_TARGET must be one of: {}", known());
            std::process::exit(2);
        })
    })
}

fn write_seeds() {
    let Some(folder) = std::env::var_os("FUZZ_SEEDS").map(std::path::PathBuf::from) else { return };
    for (index, seed) in (target().seeds)().iter().enumerate() {
        std::fs::write(folder.join(format!("seed-{index}")), seed).expect("FUZZ_SEEDS names a folder");
    }
}

fuzz_target!(init: write_seeds(), |data: &[u8]| (target().run)(data));

fuzz_mutator!(|data: &mut [u8], size: usize, max_size: usize, seed: u32| {
    if !seed.is_multiple_of(OWN_CHANGE_INTERVAL) {
        return fuzzer_mutate(data, size, max_size);
    }
    let changed = target().mutated(&data[..size], &data[..size], &mut Random::new(seed.into()));
    let length = changed.len().min(max_size);
    data[..length].copy_from_slice(&changed[..length]);
    length
});
