//! The second half of the demo: an address moves when its host loses power, and a timeline shows the events.

use super::{MEMBERS, show_command};
use std::time::{Duration, Instant, SystemTime};
use virtual_hosts::{
    cluster::{Cluster, power::AGENT},
    lan::host_name,
};
use xtask::Result;

/// The cluster's virtual address.
pub const ADDRESS: &str = "10.77.0.100";

/// Time limit until the address answers from the other host, in seconds.
const TIMEOUT: u64 = 60;

/// Interval between two pings in seconds, as an argument of ping.
const PING: &str = "0.2";

/// A log line and its meaning. `{left}` is the host that stays, `{lost}` the one without power.
struct LogEvent {
    /// The log: `corosync` or `pacemaker`.
    log: &'static str,
    line: &'static str,
    meaning: &'static str,
}

const fn log_event(log: &'static str, line: &'static str, meaning: &'static str) -> LogEvent {
    LogEvent { log, line, meaning }
}

const LOG_EVENTS: [LogEvent; 5] = [
    log_event(
        "corosync",
        "[TOTEM ] Token has not been",
        "{left}'s corosync waits for the token, which circulates between the hosts",
    ),
    log_event(
        "corosync",
        "[TOTEM ] A processor failed",
        "the token's time limit has passed: corosync asks which hosts still respond",
    ),
    log_event(
        "corosync",
        "[TOTEM ] A new membership",
        "no other host responds: the new membership is {left} alone, which is quorate (two_node)",
    ),
    log_event(
        "pacemaker",
        "Scheduling node {lost} for",
        "pacemaker can't know whether {lost} still uses the address: it must be off first",
    ),
    log_event("pacemaker", "Result of start operation for vip on", "pacemaker has started the address on {left}"),
];

/// Starts pacemaker, cuts a host's power and prints a timeline. Returns an error if the address does not come back.
pub(super) fn show(cluster: &mut Cluster) -> Result<()> {
    println!(
        "\n7. Starting pacemaker on both hosts: pacemakerd, and the six daemons that it watches. All of them are Systole's"
    );
    println!("a new cluster first waits 20 seconds (dc-deadtime) for a host that already leads it");
    let begin = Instant::now();
    MEMBERS.iter().try_for_each(|host| cluster.start_pacemaker(*host))?;
    cluster.await_online(&MEMBERS)?;
    println!("both hosts are online after {:.1} seconds", begin.elapsed().as_secs_f64());
    configure_fencing_and_address(cluster)?;
    let started = "the power switch in use by pacemaker";
    cluster.wait_until(TIMEOUT, started, |cluster| {
        let output = cluster.run(0, 5, &["crm_mon", "-1"]);
        output.is_ok_and(|output| output.stdout.lines().any(|line| line.contains(AGENT) && line.contains("Started")))
    })?;
    let (left, lost) = await_address_holder(cluster)?;
    show_command(
        cluster,
        left,
        &["crm_mon", "-1"],
        "Pacemaker's view: both hosts online, the address on one of them.",
    )?;
    let client = cluster.client();
    println!("\n8. {} is not in the cluster. It is a client that pings {ADDRESS} all the time", host_name(client));
    let ping = ["ping", "-n", "-D", "-i", PING, ADDRESS];
    let _ping = cluster.spawn(client, "ping", &ping)?;
    await_ping_reply(cluster, SystemTime::now(), TIMEOUT)?;
    println!("{} answers. Now {0} loses its power: all its processes end at once.", host_name(lost));
    let begin = SystemTime::now();
    cluster.power_off(lost);
    let off = SystemTime::now();
    let answered = await_ping_reply(cluster, off, TIMEOUT)?;
    if cluster.holders(ADDRESS) != [left] {
        return Err(format!("{ADDRESS} answers, but {} does not have it", host_name(left)));
    }
    print_timeline(cluster, (left, lost), begin, answered);
    show_command(cluster, left, &["crm_mon", "-1"], "Pacemaker's view now.")
}

/// Configures the fence device and the address with `crm`, and prints the commands with explanations.
fn configure_fencing_and_address(cluster: &Cluster) -> Result<()> {
    println!("\nA host may take over the address only when the other one is off: clients can't work if both use it.");
    println!(
        "These hosts therefore have a power switch, a program outside of them. The fence agent {AGENT} calls it over"
    );
    println!("the network. The switch confirms only when no process of the host is left.");
    let (ip, port) = (format!("ip={}", cluster.power.address.ip()), format!("ipport={}", cluster.power.address.port()));
    let agent = format!("stonith:{AGENT}");
    let power = ["crm", "configure", "primitive", "power", &agent, "params", &ip, &port, "pcmk_host_list=n1 n2"];
    show_command(cluster, 0, &power, "The power switch.")?;
    let address = format!("ip={ADDRESS}");
    let vip = ["crm", "configure", "primitive", "vip", "ocf:heartbeat:IPaddr2", "params", &address, "cidr_netmask=24"];
    show_command(
        cluster,
        0,
        &[&vip[..], &["op", "monitor", "interval=5s"]].concat(),
        "The address, managed by Debian's agent.",
    )
}

/// Waits until one host has the address. Returns the other host, and the one with the address.
fn await_address_holder(cluster: &Cluster) -> Result<(usize, usize)> {
    cluster.wait_until(TIMEOUT, &format!("{ADDRESS} on one host"), |cluster| cluster.holders(ADDRESS).len() == 1)?;
    let lost = cluster.holders(ADDRESS).first().copied().unwrap_or_default();
    Ok((MEMBERS.into_iter().find(|host| *host != lost).unwrap_or_default(), lost))
}

/// Waits for the first reply to the client's ping after `after` and returns its time. `timeout` is in seconds.
pub fn await_ping_reply(cluster: &Cluster, after: SystemTime, timeout: u64) -> Result<SystemTime> {
    let client = cluster.client();
    let answers =
        |cluster: &Cluster| cluster.output(client, "ping").lines().filter_map(parse_reply_time).find(|at| *at > after);
    let text = format!("an answer from {ADDRESS} to the client: the address did not come back");
    cluster.wait_until(timeout, &text, |cluster| answers(cluster).is_some())?;
    answers(cluster).ok_or(text)
}

/// Returns the time of an answer such as `[1795402550.232118] 64 bytes from ...`. `None` for other lines.
fn parse_reply_time(line: &str) -> Option<SystemTime> {
    let (time, rest) = line.strip_prefix('[')?.split_once("] ")?;
    let seconds: f64 = rest.contains("bytes from").then_some(time)?.parse().ok()?;
    Some(SystemTime::UNIX_EPOCH + Duration::try_from_secs_f64(seconds).ok()?)
}

/// Prints the events from all logs, in seconds since the power loss.
fn print_timeline(cluster: &Cluster, (left, lost): (usize, usize), begin: SystemTime, answered: SystemTime) {
    let since = |at: SystemTime| at.duration_since(begin).unwrap_or_default().as_secs_f64();
    let name = |text: &str| text.replace("{left}", &host_name(left)).replace("{lost}", &host_name(lost));
    let mut events = vec![(0.0, name("{lost}, which has the address, loses its power"))];
    for event in LOG_EVENTS {
        let log = if event.log == "corosync" { cluster.output(left, "corosync") } else { cluster.pacemaker_log(left) };
        let line = name(event.line);
        let at = log.lines().filter(|text| text.contains(&line)).find_map(|text| seconds_since(text, begin));
        events.extend(at.map(|at| (at, name(event.meaning))));
    }
    for power_cut in cluster.power.power_cuts().iter().filter(|power_cut| power_cut.host == host_name(lost)) {
        let state = if power_cut.was_on { "it was still on" } else { "it had no power" };
        events
            .push((since(power_cut.at), format!("the power switch confirms that {} is off ({state})", power_cut.host)));
    }
    events.push((since(answered), name("{left} answers the client's ping")));
    events.sort_by(|a, b| a.0.total_cmp(&b.0));
    println!("\n9. Timeline, in seconds since the power loss\n");
    events.iter().for_each(|(at, text)| println!("  {at:6.2}  {text}"));
    println!("\nThe address was unreachable for {:.1} seconds.", since(answered));
}

/// Seconds in a day.
const DAY: f64 = 86_400.0;

/// Returns the time of a log line such as `Nov 23 02:55:34.728 ...` (UTC), in seconds after `begin`. `None` if it is older.
fn seconds_since(line: &str, begin: SystemTime) -> Option<f64> {
    let clock = line.split_whitespace().nth(2)?;
    let mut parts = clock.split(':').map(|part| part.parse::<f64>().ok());
    let at = parts.next()?? * 3600.0 + parts.next()?? * 60.0 + parts.next()??;
    let begin = begin.duration_since(SystemTime::UNIX_EPOCH).ok()?.as_secs_f64() % DAY;
    let since = (at - begin).rem_euclid(DAY);
    (since < DAY / 2.0).then_some(since)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(seconds: u64) -> SystemTime {
        SystemTime::UNIX_EPOCH + Duration::from_secs(seconds)
    }

    #[test]
    fn times_are_correct_across_midnight_and_older_lines_have_none() {
        let line = "Nov 23 00:00:01.500 notice  [TOTEM ] A new membership";
        assert_eq!(seconds_since(line, at(86_400 - 2)), Some(3.5));
        assert_eq!(seconds_since(line, at(10)), None);
        assert_eq!(seconds_since("no time here", at(0)), None);
    }

    #[test]
    fn only_replies_to_pings_count_as_answers() {
        assert_eq!(
            parse_reply_time("[100.5] 64 bytes from 10.77.0.100: icmp_seq=1"),
            Some(at(100) + Duration::from_millis(500))
        );
        assert_eq!(parse_reply_time("[100.5] From 10.77.0.3 icmp_seq=1 Destination Host Unreachable"), None);
    }
}
