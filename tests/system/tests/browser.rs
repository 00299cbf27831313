//! `make status ONLY=browser`: shows the page of cluster-status in Chromium, and that it follows a failover without being loaded again. All nodes
//! must name the failover alike in their events, and tell a clean stop from a loss.

use harness::virtual_ip::ADDRESS;
use harness::{Test, hosts};
use std::collections::BTreeSet;
use testkit::{
    cluster::{Cluster, Members, SYSTOLE, conf::NetworkSettings},
    lan,
};
use xtask::{
    Result,
    layout::{self, VIEWER},
    packages, settings,
    stage::Stage,
};

/// The browser.
const CHROMIUM: &str = "chromium";

/// The page, as the browser on the same node reaches it.
const PAGE: &str = "http://127.0.0.1:9665/";

/// Name of the logs with the nodes' events.
const EVENTS: &str = "events";

/// Time limit for each change of the page, in seconds.
const TIMEOUT: u64 = 60;

fn main() -> std::process::ExitCode {
    harness::Program { set_up: || lan::require_rights().and_then(|()| packages::for_browser()), width: 1 }
        .run(Ok(vec![Test::new("failover", browser)]))
}

/// Opens the page, cuts the power of the node with the cluster's address, and waits until the open page shows that. The
/// other nodes must report the same incident ids. Writes screenshots to the target folder.
fn browser(stage: &Stage) -> Result<()> {
    let members = &settings::parse("MEMBERS", Members(vec![SYSTOLE; 3]))?;
    if members.len() < 2 {
        return Err("the trial needs at least two members, such as `systole,systole`".to_owned());
    }

    let folder = layout::target()?.join("browser");
    let quorum = if members.len() == 2 { "\ttwo_node: 1\n\twait_for_all: 0\n" } else { "" };
    let mut cluster = hosts::start(
        &folder,
        members,
        NetworkSettings { crypto: true, token: 5000, ..NetworkSettings::KNET },
        quorum,
        stage,
    )?;
    cluster.start_all()?;
    hosts::configure_fencing(&cluster, "pcmk_delay_max=0")?;
    hosts::configure_address(&cluster, ADDRESS)?;
    // Without a monitor, the page would warn.
    cluster.run_checked(0, 30, &["crm", "--wait", "configure", "monitor", "vip", "1h"])?;
    let lost = cluster.holders(ADDRESS).first().copied().unwrap_or_default();
    let others: Vec<usize> = (0..cluster.size()).filter(|host| *host != lost).collect();
    let own = others[0];
    let program = stage.program(VIEWER).to_string_lossy().into_owned();
    for host in &others {
        cluster.spawn_background(*host, EVENTS, &[&program, "--follow", "--json"])?;
        cluster.spawn_background(*host, VIEWER, &[&program, "--serve", "--journal=/run/journal"])?;
    }
    await_text(&cluster, own, "", "/resource/vip")?;
    await_text(&cluster, own, "check", "does not work")?;
    save_screenshots(&cluster, own, "before", "")?;
    save_screenshots(&cluster, own, "check", "check")?;
    let change =
        "crm_shadow --batch --force --create next && CIB_shadow=next crm_resource -r vip -p cidr_netmask -v 32";
    cluster.run_checked(own, 30, &["sh", "-c", change])?;
    save_screenshots(&cluster, own, "preview", "preview/next")?;
    let debugging = "--remote-debugging-port=9222";
    cluster.spawn_background(
        own,
        "chromium",
        &[&[CHROMIUM], &OPTIONS[..], &[debugging, "--user-data-dir=/run/home/chromium", PAGE]].concat(),
    )?;
    await_title(&cluster, own, "\"title\": \"clusters\"")?;
    println!("the open page shows a cluster that is well");
    if members.len() > 2 && members.iter().all(|member| member.is_systole()) {
        show_relay(&cluster, own, lost)?;
    }
    cluster.power_off(lost);
    await_title(&cluster, own, &format!("{} is ", lan::host_name(lost)))?;
    println!("the open page shows that {} is lost", lan::host_name(lost));
    cluster.wait_until(TIMEOUT, "the address on another node", |cluster| {
        cluster.holders(ADDRESS).first().is_some_and(|holder| others.contains(holder))
    })?;
    save_screenshots(&cluster, own, "after", "")?;
    for host in &others {
        save_screenshots(&cluster, *host, &format!("why-{}", lan::host_name(*host)), "why/vip")?;
    }
    let why_node = format!("why/{}", lan::host_name(lost));
    await_text(&cluster, own, "", &format!("/{why_node}\">Why?"))?;
    await_text(&cluster, own, &why_node, "fenced at")?;
    save_screenshots(&cluster, own, "why-node", &why_node)?;
    show_timeline(&cluster, own, lost)?;
    let ids: Vec<BTreeSet<String>> = others.iter().map(|host| incident_ids(&cluster.output(*host, EVENTS))).collect();
    if ids[0].is_empty() || ids.iter().any(|other| *other != ids[0]) {
        return Err(format!("the nodes name the incidents {ids:?}"));
    }
    println!("{} nodes name the incident {:?}", others.len(), ids[0]);
    println!("pictures are in {}", folder.display());
    others.get(1).map_or(Ok(()), |other| stop_cleanly(&cluster, *other, own))
}

/// Cuts the link between two hosts until the page of the first one draws the relay.
fn show_relay(cluster: &Cluster, host: usize, peer: usize) -> Result<()> {
    cluster.lan().cut_direction(0, host, peer);
    cluster.lan().cut_direction(0, peer, host);
    await_text(cluster, host, "", "relayed by n")?;
    await_text(cluster, host, "", &format!("Link 0 to {}: down", lan::host_name(peer)))?;
    save_screenshots(cluster, host, "relay", "")?;

    cluster.lan().heal_all();
    await_text(cluster, host, "", ">healthy<")
}

/// Waits until the HTML of a route contains a text.
fn await_text(cluster: &Cluster, host: usize, route: &str, text: &str) -> Result<()> {
    cluster.wait_until(TIMEOUT, &format!("{text} on the page /{route}"), |cluster| {
        cluster.run(host, 5, &["curl", "-s", &format!("{PAGE}{route}")]).is_ok_and(|page| page.stdout.contains(text))
    })
}

/// Checks the timeline of the last incident as a browser has built it, and saves screenshots.
fn show_timeline(cluster: &Cluster, host: usize, lost: usize) -> Result<()> {
    let list = cluster.run_checked(host, 5, &["curl", "-s", &format!("{PAGE}incidents?json")])?;
    let id = events(&list).find_map(|list| list["incidents"].as_array()?.last()?["id"].as_i64());
    let route = format!("incidents/{}", id.ok_or(format!("no incident in {list}"))?);
    let own = ["--user-data-dir=/run/home/pictures", "--dump-dom", &format!("{PAGE}{route}")];
    let page = cluster.run_checked(host, 30, &[&[CHROMIUM], &OPTIONS[..], &own[..]].concat())?;
    let timeline =
        page.split("class=\"timeline\"").nth(1).and_then(|rest| rest.split("</div>").next()).unwrap_or_default();
    let lanes = [format!(">{}</a>", lan::host_name(lost)), ">vip</a>".to_owned()];
    let phases = ["detection", "fencing", "start", "down"].map(|phase| format!("<rect class=\"{phase}\""));
    if let Some(missing) = lanes.iter().chain(&phases).find(|part| !timeline.contains(*part)) {
        return Err(format!("the timeline lacks {missing}: {page}"));
    }
    save_screenshots(cluster, host, "incidents", "incidents")?;
    save_screenshots(cluster, host, "timeline", &route)
}

/// Stops the cluster on a host. The events of the `witness` must say once that it is stopped, and never that it is lost.
fn stop_cleanly(cluster: &Cluster, host: usize, witness: usize) -> Result<()> {
    let stop = "pkill -x pacemakerd; while pgrep -x -r R,S,D pacemakerd; do sleep 0.2; done; corosync-cfgtool -H";
    cluster.run_checked(host, TIMEOUT as u32, &["sh", "-c", stop])?;
    cluster.wait_until(TIMEOUT, "the loss of quorum in the events", |cluster| {
        events(&cluster.output(witness, EVENTS)).any(|event| event["event"] == "quorum" && event["quorate"] == false)
    })?;
    let (name, log) = (lan::host_name(host), cluster.output(witness, EVENTS));
    let changes = events(&log).filter(|event| event["event"] == "membership" && event["node"] == name);
    match changes.map(|event| event["state"].clone()).collect::<Vec<_>>() {
        states if states == ["stopped"] => Ok(()),
        states => Err(format!("after its clean stop, the events of {name} are {states:?}")),
    }
}

/// Returns the events in a log.
fn events(log: &str) -> impl Iterator<Item = serde_json::Value> {
    log.lines().filter_map(|line| serde_json::from_str(line).ok())
}

/// Returns the ids of the incidents in a log of events.
fn incident_ids(log: &str) -> BTreeSet<String> {
    events(log).filter_map(|event| Some(event["incident"].as_str()?.to_owned())).collect()
}

/// Options for a browser without a screen, as root, on a host without a bus.
const OPTIONS: [&str; 7] = [
    "--headless",
    "--no-sandbox",
    "--disable-gpu",
    "--hide-scrollbars",
    "--disable-background-networking",
    "--disable-component-update",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
];

/// Loads a route of the page in new browsers on a host, and saves screenshots beside the cluster's logs: at desktop and at phone
/// width, in light and dark.
fn save_screenshots(cluster: &Cluster, host: usize, name: &str, route: &str) -> Result<()> {
    let devices = [("desktop", "1200,1250"), ("phone", "500,1600")].into_iter();
    for ((device, size), (suffix, scheme)) in devices.flat_map(|device| [(device, ("", 1)), (device, ("-dark", 0))]) {
        let path = layout::target()?.join("browser").join(format!("{name}-{device}{suffix}.png"));
        let scheme = format!("--blink-settings=preferredColorScheme={scheme}");
        let (file, size) = (format!("--screenshot={}", path.display()), format!("--window-size={size}"));
        // the stream of updates never ends
        let own =
            ["--timeout=3000", "--user-data-dir=/run/home/pictures", &file, &size, &scheme, &format!("{PAGE}{route}")];
        cluster.run_checked(host, 30, &[&[CHROMIUM], &OPTIONS[..], &own[..]].concat())?;
    }
    Ok(())
}

/// Waits until the title of the open page contains a text.
fn await_title(cluster: &Cluster, host: usize, text: &str) -> Result<()> {
    cluster.wait_until(TIMEOUT, &format!("{text} in the title of the page"), |cluster| {
        let pages = cluster.run(host, 5, &["curl", "-s", "http://127.0.0.1:9222/json/list"]);
        pages.is_ok_and(|pages| pages.stdout.contains(text))
    })
}
