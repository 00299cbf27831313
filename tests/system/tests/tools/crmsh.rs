//! Runs crmsh's regression tests with Debian's tools and with Systole's. Some fail on Debian, so each case must only end alike.

use harness::hosts;
use std::{process::Command, thread};
use testkit::cluster::{DEBIAN, SYSTOLE, conf::NetworkSettings};
use xtask::{Result, layout, run, stage::Stage};

/// Time limit, in seconds.
const TIMEOUT: u32 = 1800;

pub(crate) fn run(stage: &Stage) -> Result<()> {
    let folder = layout::target()?.join("pacemaker/crmsh");
    let cluster = &hosts::start(&folder, &[DEBIAN, SYSTOLE], NetworkSettings::KNET, "", stage)?;
    let results = ["debian", "systole"].map(|name| folder.join(name).display().to_string());
    let passed = thread::scope(|scope| {
        let on = |host: usize| {
            let command = ["sh", "-c", include_str!("crmsh.sh"), &results[host]];
            scope.spawn(move || cluster.run_checked(host, TIMEOUT, &command))
        };
        [on(0), on(1)].map(|thread| thread.join().expect("the thread does not panic"))
    });
    let [debian, systole] = passed;
    println!("crmsh: {} cases pass with Debian's tools, {} with Systole's", debian?.trim(), systole?.trim());
    run::run(Command::new("diff").arg("-ru").args(results))
}
