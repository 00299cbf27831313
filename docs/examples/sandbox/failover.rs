//! A Rust test. Put it into a crate's `tests`, or run `rustc --edition 2024 --test failover.rs && ./failover` in this directory.

use std::process::{self, Command};

fn sandbox(words: &str) {
    let status = Command::new("systole-sandbox").args(words.split(' ')).status();
    assert!(status.expect("systole-sandbox is installed").success(), "{words}");
}

#[test]
fn app_survives_a_power_loss() {
    // The sandbox ends with this process, also if the test panics.
    let name = format!("power-loss-{}", process::id());
    sandbox(&format!("up {name} --nodes 3 --cib dummy.xml"));

    sandbox(&format!("--name {name} off n1"));
    sandbox(&format!("--name {name} wait app started n2"));
    sandbox(&format!("down {name}"));
}
