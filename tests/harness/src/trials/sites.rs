//! Two sites under Debian's booth. Each site is a cluster of two members, and the arbitrator runs on a host of its own.
//!
//! Both sites have a resource that needs the ticket. While it runs, it appends its host's name to a file that all hosts share,
//! ten times per second. The steps judge by that file: if both sites ran the resource, their lines would alternate.

use super::{
    Cluster, SHORT_TIMEOUT, Step, TIMEOUT, TWO_NODES, add_power_switch, configure_on, cut_power_and_await_fencing,
    host_name, members, run_script,
};
use std::{fs, ops::Range, thread, time::Duration};
use testkit::{cluster::power, lan};

/// Four members. All steps run on one pair of sites, in this order.
pub(super) const SITES: [Step; 6] = [
    Step { name: "two sites run booth, and without the ticket neither runs the resource", act: set_up },
    Step { name: "the ticket is granted to one site, revoked, and granted to the other", act: grant_and_revoke },
    Step { name: "the host with booth loses its power, and its site keeps the ticket", act: power_off_booth_host },
    Step { name: "the site with the ticket is cut off, and the other one takes over", act: cut_off_site },
    Step { name: "the site with the ticket loses its power, and the other one takes over", act: power_off_site },
    Step { name: "the lost site returns without the ticket", act: restore_site },
];

/// A cluster, and the address of its booth.
#[derive(Debug, PartialEq, Eq)]
struct Site {
    hosts: Range<usize>,
    address: &'static str,
}

const EAST: Site = Site { hosts: 0..2, address: "10.77.0.101" };
const WEST: Site = Site { hosts: 2..4, address: "10.77.0.102" };

/// The path of booth's configuration on each host.
const CONFIGURATION: &str = "/run/booth.conf";

/// Seconds for which a site has the ticket after a renewal. A site must be able to move its booth in that time.
const EXPIRY: u64 = 60;

/// Seconds that the other site waits after the expiry, so that the resource can stop.
const STOP_TIME: u64 = 20;

/// The resource's program.
const WRITER: &str = "#!/bin/sh\nname=$(uname -n)\nwhile echo $name; do sleep 0.1; done\n";

/// The file in the shared folder to which the resource writes.
const LEDGER: &str = "ledger";

/// The number of further lines that show that the resource runs.
const LINES: usize = 20;

/// How long the resource must write nothing to count as stopped.
const SILENCE: Duration = Duration::from_secs(5);

impl Site {
    /// Returns the indexes of the site's hosts.
    fn members(&self) -> Vec<usize> {
        self.hosts.clone().collect()
    }

    /// Starts corosync and pacemaker on one of the site's hosts, with a configuration that has only this site's hosts.
    fn start_host(&self, cluster: &mut Cluster, host: usize) -> Result<(), String> {
        prepare_for_booth(cluster, host)?;
        let configuration = cluster.settings().configuration_of(self.hosts.clone().zip(1..), TWO_NODES);
        let installed = cluster.lan().host(host).and_then(|host| cluster.settings().install(host, &configuration));
        installed.map_err(|error| error.to_string())?;
        cluster.start_corosync(host)?;
        cluster.wait_until(TIMEOUT, &format!("corosync answers on {}", host_name(host)), |cluster| {
            cluster.run_checked(host, SHORT_TIMEOUT, &["corosync-cmapctl", "-g", "totem.token"]).is_ok()
        })?;
        cluster.start_pacemaker(host)
    }

    /// Boots and starts those of the site's hosts that have no power, and waits until all are online and booth answers.
    fn restore(&self, cluster: &mut Cluster) -> Result<(), String> {
        for host in self.members() {
            if !cluster.has_power(host) {
                cluster.restore_power(host)?;
                self.start_host(cluster, host)?;
            }
        }
        cluster.await_online(&self.members())?;
        self.await_booth(cluster)
    }

    /// Adds the power switch, booth with its address, and the resource that needs the ticket.
    fn configure(&self, cluster: &Cluster) -> Result<(), String> {
        add_power_switch(cluster, &self.members())?;
        let (address, folder) = (self.address, cluster.folder.display());
        let configuration = format!(
            "rsc_defaults resource-stickiness=100
primitive booth-address ocf:heartbeat:IPaddr2 params ip={address} cidr_netmask=24
primitive booth-site ocf:pacemaker:booth-site params config={CONFIGURATION} op start timeout=60s \
op monitor interval=10s timeout=60s
group booth booth-address booth-site
primitive writer ocf:heartbeat:anything params binfile={folder}/writer logfile={folder}/{LEDGER} op start timeout=60s \
op monitor interval=10s timeout=60s
rsc_ticket writer-needs-ticket ticket: writer loss-policy=stop
"
        );
        configure_on(cluster, self.hosts.start, &configuration)
    }

    /// Runs a command of booth's client for this site, from the arbitrator's host. Returns its output.
    fn run_booth(&self, cluster: &Cluster, command: &str, arguments: &[&str]) -> Result<String, String> {
        let start = ["booth", command, "-c", CONFIGURATION, "-s", self.address];
        cluster.run_checked(cluster.remote(), 2 * SHORT_TIMEOUT, &[&start, arguments].concat())
    }

    /// Waits until the site's booth answers.
    fn await_booth(&self, cluster: &Cluster) -> Result<(), String> {
        cluster.wait_until(TIMEOUT, &format!("booth answers at {}", self.address), |cluster| {
            self.run_booth(cluster, "list", &[]).is_ok()
        })
    }

    /// Waits until the site's booth knows that `leader` has the ticket.
    fn await_leader(&self, cluster: &Cluster, leader: &Site) -> Result<(), String> {
        let expected = format!("leader: {}", leader.address);
        cluster.wait_until(TIMEOUT, &format!("booth at {} reports \"{expected}\"", self.address), |cluster| {
            self.run_booth(cluster, "list", &[]).is_ok_and(|tickets| tickets.contains(&expected))
        })
    }

    /// Waits until the site's resource has written [`LINES`] more lines.
    fn await_writer(&self, cluster: &Cluster) -> Result<(), String> {
        let before = read_ledger(cluster).len();
        cluster.wait_until(EXPIRY + STOP_TIME + TIMEOUT, &format!("the resource runs at {}", self.address), |cluster| {
            read_ledger(cluster).iter().skip(before).filter(|site| **site == self).count() >= LINES
        })
    }
}

/// Writes booth's configuration on a host, and turns IPv6 off there. With a recent kernel, Debian 12's booth misses the end of
/// the list of IPv6 addresses unless that is empty, and waits for ever.
fn prepare_for_booth(cluster: &Cluster, host: usize) -> Result<(), String> {
    run_script(cluster, host, "[ ! -d /proc/sys/net/ipv6 ] || echo 1 > /proc/sys/net/ipv6/conf/all/disable_ipv6")?;
    let text = format!(
        "transport = UDP\nport = 9929\narbitrator = {}\nsite = {}\nsite = {}\n\
         ticket = ticket\n expire = {EXPIRY}\n acquire-after = {STOP_TIME}\n renewal-freq = 15\n timeout = 3\n retries = 3\n",
        lan::address(cluster.remote(), 0),
        EAST.address,
        WEST.address
    );
    cluster.lan().host(host).and_then(|host| host.write(CONFIGURATION, &text)).map_err(|error| error.to_string())
}

/// Returns the site of each line that the resource has written, oldest first.
fn read_ledger(cluster: &Cluster) -> Vec<&'static Site> {
    let text = fs::read_to_string(cluster.folder.join(LEDGER)).unwrap_or_default();
    let site_of =
        |name: &str| [&EAST, &WEST].into_iter().find(|site| site.hosts.clone().any(|host| host_name(host) == name));
    text.lines().filter_map(site_of).collect()
}

/// Checks that exactly these sites have run the resource so far, one after the other.
fn check_turns(cluster: &Cluster, expected: &[&Site]) -> Result<(), String> {
    let mut turns = read_ledger(cluster);
    turns.dedup();
    let addresses = |sites: &[&Site]| sites.iter().map(|site| site.address).collect::<Vec<_>>().join(", ");
    if turns == expected {
        return Ok(());
    }
    Err(format!("the resource ran at [{}] instead of [{}]", addresses(&turns), addresses(expected)))
}

/// Waits until a site has nothing left to do.
fn await_idle(cluster: &Cluster, site: &Site) -> Result<(), String> {
    run_script(cluster, site.hosts.start, "crm_resource --wait --timeout 100s")
}

/// Starts both sites and the arbitrator.
fn set_up(cluster: &mut Cluster) -> Result<(), String> {
    power::install_script(&cluster.folder, "writer", WRITER).map_err(|error| error.to_string())?;
    prepare_for_booth(cluster, cluster.remote())?;
    cluster.spawn_background(cluster.remote(), "booth", &["boothd", "daemon", "-S", "-c", CONFIGURATION])?;
    for site in [EAST, WEST] {
        site.hosts.clone().try_for_each(|host| site.start_host(cluster, host))?;
    }
    for site in [EAST, WEST] {
        cluster.await_online(&site.members())?;
        site.configure(cluster)?;
    }
    for site in [EAST, WEST] {
        site.await_booth(cluster)?;
        await_idle(cluster, &site)?;
    }
    check_turns(cluster, &[])
}

/// Moves the ticket with booth's client. The resource must stop when the ticket is revoked.
fn grant_and_revoke(cluster: &mut Cluster) -> Result<(), String> {
    EAST.run_booth(cluster, "grant", &["-w", "ticket"])?;
    EAST.await_writer(cluster)?;
    EAST.run_booth(cluster, "revoke", &["-w", "ticket"])?;
    cluster.wait_until(TIMEOUT, "the resource stops", |cluster| {
        let before = read_ledger(cluster).len();
        thread::sleep(SILENCE);
        read_ledger(cluster).len() == before
    })?;
    WEST.run_booth(cluster, "grant", &["-w", "ticket"])?;
    WEST.await_writer(cluster)?;
    check_turns(cluster, &[&EAST, &WEST])
}

/// Cuts the power of the host with the leading booth. The next booth finds the ticket in the CIB, and must renew it in time.
fn power_off_booth_host(cluster: &mut Cluster) -> Result<(), String> {
    let [lost] = cluster.holders(WEST.address)[..] else { return Err(format!("{} is not on one host", WEST.address)) };
    cut_power_and_await_fencing(cluster, lost)?;
    WEST.await_leader(cluster, &WEST)?;
    WEST.restore(cluster)?;
    thread::sleep(Duration::from_secs(EXPIRY));
    WEST.await_writer(cluster)?;
    check_turns(cluster, &[&EAST, &WEST])
}

/// Cuts the leading site off from all other hosts. It must stop the resource before the other site starts it, and leave
/// it stopped when the network heals.
fn cut_off_site(cluster: &mut Cluster) -> Result<(), String> {
    cluster.lan().split(&WEST.members());
    EAST.await_writer(cluster)?;
    cluster.lan().heal_all();
    WEST.await_leader(cluster, &EAST)?;
    await_idle(cluster, &WEST)?;
    EAST.await_writer(cluster)?;
    check_turns(cluster, &[&EAST, &WEST, &EAST])
}

/// Cuts the power of both hosts of the leading site.
fn power_off_site(cluster: &mut Cluster) -> Result<(), String> {
    EAST.hosts.for_each(|host| cluster.power_off(host));
    WEST.await_writer(cluster)?;
    check_turns(cluster, &[&EAST, &WEST, &EAST, &WEST])
}

/// Boots the lost site. It had the ticket when it last stored its CIB, and must not start the resource.
fn restore_site(cluster: &mut Cluster) -> Result<(), String> {
    EAST.restore(cluster)?;
    EAST.await_leader(cluster, &WEST)?;
    await_idle(cluster, &EAST)?;
    WEST.await_writer(cluster)?;
    if let Some(host) = members(cluster).into_iter().find(|host| !cluster.has_power(*host)) {
        return Err(format!("{} was fenced without a cause", host_name(host)));
    }
    check_turns(cluster, &[&EAST, &WEST, &EAST, &WEST])
}
