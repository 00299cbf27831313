//! How long a service stays down after `kill -9`, with the monitor interval that its agent advises and with `monitor-on-exit`.

use super::table::{Figure, MEDIAN, Side, Table};
use harness::hosts;
use testkit::{
    cluster::{DEBIAN, SYSTOLE, conf::NetworkSettings},
    machine::Machine,
};
use xtask::{Result, layout, packages, stage::Stage};

/// Adds the service `$0` on its host, kills it three times, and prints each downtime.
const CRASHES: &str = include_str!("scripts/crash.sh");
const SERVICES: [&str; 3] = ["nginx", "Redis", "systemd_unit"];

pub(super) fn measure(stage: &Stage) -> Result<Table> {
    packages::for_pacemaker()?;
    hosts::set_up()?;
    let mut table = Table::new("medians of 3 rounds", "resource", MEDIAN);

    for side in Side::BOTH {
        let directory = layout::target()?.join("bench/crash");
        let mut cluster =
            hosts::start(&directory, &[side.choose(DEBIAN, SYSTOLE); 3], NetworkSettings::KNET, "", stage)?;
        let _systemd = cluster.host(0).and_then(|host| Machine::boot(&host)).map_err(|error| error.to_string())?;
        cluster.start_all()?;

        for service in SERVICES {
            println!("{}: {service}", side.choose("upstream", "Systole"));
            table.add(side, Figure::parse_all(&cluster.run_checked(0, 400, &["sh", "-ec", CRASHES, service])?));
        }
    }
    Ok(table)
}
