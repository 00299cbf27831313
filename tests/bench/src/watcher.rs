//! How soon a program knows a change of a large cluster: with the Rust client's watch, and by running Debian's `crm_mon`. Both ask
//! Systole's daemons.

use super::{
    table::{Figure, MEDIAN, Side, Table},
    takeover::{dc_of, install_light_agent},
};
use harness::hosts;
use std::fs;
use testkit::{
    cluster::{SYSTOLE, conf::NetworkSettings},
    lan::host_name,
};
use xtask::{Result, build, layout, stage::Stage};

const RESOURCES: u64 = 1000;
/// Time limit for each step, in seconds.
const TIMEOUT: u32 = 900;

pub(super) fn measure(stage: &Stage) -> Result<Table> {
    let program = build::build_example("cluster-client", "measure-watch")?;
    let directory = layout::target()?.join("bench/watcher");

    hosts::set_up()?;
    let network = NetworkSettings { token: 10_000, is_bridged: true, ..NetworkSettings::KNET };
    let mut cluster = hosts::start(&directory, &[SYSTOLE; 3], network, "", stage)?;
    install_light_agent(&mut cluster)?;
    cluster.start_all()?;

    let home = (dc_of(&cluster, 0)? + 1) % 3;
    let configure = include_str!("scripts/busy-configure.sh");
    cluster.run_checked(home, TIMEOUT, &["sh", "-ec", configure, &RESOURCES.to_string(), "0", &host_name(home)])?;

    // On the hosts, Systole's tool has this path, and its libraries come first.
    let crm_mon = directory.join("crm_mon");
    fs::copy("/usr/sbin/crm_mon", &crm_mon).map_err(|error| format!("/usr/sbin/crm_mon: {error}"))?;
    let [program, crm_mon] = [program, crm_mon].map(|path| path.display().to_string());
    let node_id = (home + 1).to_string();
    let words = [&*program, &node_id, "env", "-u", "LD_LIBRARY_PATH", &crm_mon, "--output-as=xml"];

    let mut table = Table::new("medians of 11 changes", "resource", MEDIAN);
    for figure in Figure::parse_all(&cluster.run_checked(home, TIMEOUT, &words)?) {
        let delay = "a change until the new status, ms";
        let (side, name) = match figure.name.as_str() {
            "program" => (Side::Reference, delay),
            "watcher" => (Side::Systole, delay),
            other => (Side::Systole, other),
        };
        table.add(side, [Figure { name: name.to_owned(), size: RESOURCES, value: figure.value }]);
    }
    Ok(table)
}
