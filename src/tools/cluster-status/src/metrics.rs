//! Metrics with the names and labels of ClusterLabs' ha_cluster_exporter, and some more.

use crate::{
    disks::{self, Device, Drbd},
    journal::StoredJournal,
    questions::Checked,
    report::{Node, Report, Resource},
    text::seconds,
    verify::output::{age, tally, tally_node},
};
use core_cib_model::values::INFINITY;
use core_diagnosis::journal::{Journal, Millis, Sign, downtime_of_kind};
use prometheus::{GaugeVec, Opts, Registry, TextEncoder};
use serde_json::{Value, json};
use std::{collections::BTreeMap, time::Duration};

/// Collects metrics for one answer.
#[derive(Default)]
struct Collector(Registry);

impl Collector {
    /// Adds the gauge `ha_cluster_NAME`, with one sample for each list of label values in `values`.
    fn add<const N: usize>(
        &self,
        name: &str,
        help: &str,
        labels: [&str; N],
        values: impl IntoIterator<Item = ([String; N], f64)>,
    ) {
        let options = Opts::new(format!("ha_cluster_{name}"), help);
        let Ok(gauge) = GaugeVec::new(options, &labels) else { return };
        for (labels, value) in values {
            // The format has an escape only for line breaks, and people read metrics with curl in a terminal.
            let labels = labels.map(|label| label.replace(|own: char| own.is_control() && own != '\n', "\u{fffd}"));
            gauge.with_label_values(&labels.each_ref().map(String::as_str)).set(value);
        }
        let _ignored = self.0.register(Box::new(gauge)); // each name is used once
    }

    /// Adds the gauge `ha_cluster_NAME` with a single value and no labels.
    fn add_one(&self, name: &str, help: &str, value: f64) {
        self.add(name, help, [], [([], value)]);
    }
}

/// Returns 1 for true and 0 for false.
fn flag_value(is_set: bool) -> f64 {
    f64::from(u8::from(is_set))
}

/// Converts a score. Infinite ones stay infinite.
fn score_value(score: i32) -> f64 {
    match score {
        INFINITY.. => f64::INFINITY,
        _ if score <= -INFINITY => f64::NEG_INFINITY,
        _ => f64::from(score),
    }
}

/// Converts an integer to the value of a gauge. It is exact up to 2^53.
#[expect(clippy::cast_precision_loss, reason = "times and sizes are far below 2^52")]
fn number_value(value: i64) -> f64 {
    value as f64
}

/// Returns all metrics in Prometheus' text format. A cluster that is down has metrics that say so. `checked` is the
/// result of the last check, if there is one.
pub(crate) fn metrics(
    report: &Report,
    checked: Option<&Checked>,
    disks: &disks::State,
    stored: &StoredJournal,
    now: i64,
) -> String {
    let collector = Collector::default();
    let is_up = report.problem.is_none();
    add_scrape_metrics(&collector, report, disks);
    let help =
        "The verdict on the cluster: 0 is well, 1 a warning, 2 critical, 3 unknown. It covers only this node's links";
    collector.add_one("verdict", help, f64::from(report.verdict.severity().code()));
    if let Some(checked) = checked.filter(|_| is_up) {
        add_check(&collector, checked);
    }
    if is_up {
        add_cluster(&collector, report, now);
        add_nodes(&collector, report);
        add_resources(&collector, report);
    }
    add_corosync(&collector, report);
    add_journal(&collector, stored, now * 1000 + 999);
    if let Some(devices) = disks.sbd.as_ref().and_then(|sbd| sbd.found.as_ref()) {
        add_sbd(&collector, devices);
    }
    if let Some(drbd) = disks.drbd.as_ref().and_then(|drbd| drbd.found.as_ref()) {
        add_drbd(&collector, drbd);
    }
    let text = TextEncoder::new().encode_to_string(&collector.0.gather()).unwrap_or_default();
    // as the exporter writes infinite numbers
    text.replace(" inf\n", " +Inf\n").replace(" -inf\n", " -Inf\n")
}

/// Adds the result of a check, and the readiness of each node.
fn add_check(collector: &Collector, checked: &Checked) {
    let Some(survives) = checked.survives_any_loss() else { return };
    let help = "Whether all services come back after the loss of any one node";
    collector.add_one("survives_node_loss", help, flag_value(survives));

    let samples = |node: &str, tally: [(core_diagnosis::Certainty, usize); 3]| {
        tally.map(|(certainty, count)| {
            ([node, certainty.name()].map(str::to_owned), number_value(count.try_into().unwrap_or(0)))
        })
    };
    let losses = checked.losses().flat_map(|loss| samples(loss.fault.node(), tally([loss.certainty()].into_iter())));
    let help = "What the tests have found about the recovery from the loss of a node";
    collector.add("node_loss", help, ["node", "certainty"], losses);

    let readiness = &checked.readiness;
    let tests = readiness.nodes().flat_map(|(node, _)| samples(node, tally_node(readiness, node)));
    collector.add(
        "verify_tests",
        "The number of a node's readiness tests, by their result",
        ["node", "certainty"],
        tests,
    );
    let ages = readiness.nodes().filter_map(|(node, at)| Some(([node.to_owned()], number_value(age(at?)))));
    collector.add("verify_age_seconds", "The time since verify last ran on a node", ["node"], ages);
}

/// Adds the metrics `scrape_success` and `scrape_duration_seconds` for pacemaker and corosync, and for sbd and DRBD if
/// `disks` has them.
fn add_scrape_metrics(collector: &Collector, report: &Report, disks: &disks::State) {
    let corosync_took = report.corosync.as_ref().map_or(Duration::ZERO, |corosync| corosync.took);
    let mut sources = vec![
        ("pacemaker", report.problem.is_none(), report.took),
        ("corosync", report.corosync.is_some(), corosync_took),
    ];
    sources.extend(disks.sbd.as_ref().map(|sbd| ("sbd", sbd.found.is_some(), sbd.took)));
    sources.extend(disks.drbd.as_ref().map(|drbd| ("drbd", drbd.found.is_some(), drbd.took)));
    let durations = sources.iter().map(|(name, _, took)| ([(*name).to_owned()], took.as_secs_f64()));
    collector.add("scrape_duration_seconds", "Duration of a collector scrape.", ["collector"], durations);
    let successes = sources.iter().map(|(name, is_success, _)| ([(*name).to_owned()], flag_value(*is_success)));
    collector.add("scrape_success", "Whether a collector succeeded.", ["collector"], successes);
}

/// The periods of the journal's metrics, with their lengths in days.
const PERIODS: [(&str, Millis); 2] = [("1d", 1), ("30d", 30)];

/// Adds the numbers of lost nodes, fencing attempts, interruptions and double runs in the journal.
fn add_causes(collector: &Collector, journal: &Journal, now: Millis) {
    let add = |name, help, [subject, kind]: [&str; 2], events: Vec<(Millis, &str, String)>| {
        let mut counts: BTreeMap<[String; 3], f64> = BTreeMap::new();
        for (at, subject, kind) in events {
            for (period, _) in PERIODS.into_iter().filter(|(_, days)| at >= now - days * 86_400_000) {
                *counts.entry([subject, &kind, period].map(str::to_owned)).or_default() += 1.0;
            }
        }
        collector.add(name, help, [subject, kind, "period"], counts);
    };

    let absences = journal.absences();
    let gone = absences.iter().filter(|own| own.lost_at.is_some() || own.fencing().is_some());
    let losses = gone.map(|own| (own.at, own.node.as_str(), own.reason().name().to_owned()));
    add(
        "pacemaker_node_losses",
        "Times within the last period that a node was lost or fenced",
        ["node", "cause"],
        losses.collect(),
    );

    let attempts = absences.iter().flat_map(|own| {
        own.attempts.iter().map(|attempt| {
            (attempt.at, own.node.as_str(), if attempt.failure.is_some() { "failed" } else { "ok" }.to_owned())
        })
    });
    add(
        "pacemaker_fencing_attempts",
        "Fencing attempts within the last period",
        ["node", "result"],
        attempts.collect(),
    );

    let interruptions = journal.interruptions();
    let unbounded = interruptions.iter().filter(|own| own.unnoticed().is_none());
    add(
        "pacemaker_resource_unbounded_outages",
        "Outages within the last period that can have begun at any time before they were noticed",
        ["resource", "node"],
        unbounded.map(|own| (own.at, own.fall.place.resource.as_str(), own.fall.place.node.clone())).collect(),
    );

    let outages = interruptions.iter().filter(|own| own.fall.is_outage()).filter_map(|own| {
        let cause = &own.fall.cause;
        let kind = cause.trigger.as_ref().map_or(json!(cause.origin), |trigger| json!(trigger.kind));
        Some((own.at, own.fall.place.resource.as_str(), kind.as_str()?.to_owned()))
    });
    add(
        "pacemaker_resource_outages",
        "Outages of a resource within the last period",
        ["resource", "trigger"],
        outages.collect(),
    );

    let mut copies = Vec::new();
    for own in journal.observations() {
        if let Sign::DoubleRun { resource, nodes } = &own.sign {
            copies.extend(nodes.iter().map(|node| (own.at, resource.as_str(), node.clone())));
        }
    }
    let help = "Times within the last period that a resource was found active on this node and on another one";
    add("pacemaker_resource_double_runs", help, ["resource", "node"], copies);
}

/// Adds the downtimes in the journal, and whether it is stored.
fn add_journal(collector: &Collector, stored: &StoredJournal, now: Millis) {
    collector.add_one(
        "journal_stored",
        "Whether the journal is written to its file",
        flag_value(stored.write_error.is_none()),
    );
    let (interruptions, mut samples) = (stored.journal.interruptions(), Vec::new());
    for (period, days) in PERIODS {
        let begin = now - days * 86_400_000;
        let mut unnoticed: BTreeMap<&str, Millis> = BTreeMap::new();
        for own in interruptions.iter().filter(|own| own.at >= begin && own.fall.is_outage()) {
            *unnoticed.entry(&own.fall.place.resource).or_default() += own.unnoticed().unwrap_or(0);
        }
        let of_kind = |is_planned| downtime_of_kind(&interruptions, is_planned, &(begin..now));
        for (kind, sums) in [("planned", of_kind(true)), ("unplanned", of_kind(false)), ("unnoticed", unnoticed)] {
            samples.extend(
                sums.into_iter().map(|(resource, time)| ([resource, period, kind].map(str::to_owned), seconds(time))),
            );
        }
    }
    let help = "Time within the last period for which a resource was down, or can have been before that was noticed";
    collector.add("pacemaker_resource_downtime_seconds", help, ["resource", "period", "kind"], samples);
    add_causes(collector, &stored.journal, now);
}

/// Adds the metrics for cluster options, the CIB and location constraints. `now` is in seconds since 1970.
fn add_cluster(collector: &Collector, report: &Report, now: i64) {
    let enabled = "Whether or not stonith is enabled";
    collector.add_one("pacemaker_stonith_enabled", enabled, flag_value(report.is_fencing_enabled));
    let maintenance = "Whether or not cluster wide maintenance-mode is enabled";
    collector.add_one("pacemaker_maintenance_mode_enabled", maintenance, flag_value(report.is_in_maintenance));
    if let Some(at) = report.configured_at {
        let help = "The timestamp of the last change of the cluster configuration";
        collector.add_one("pacemaker_config_last_change", help, number_value(at));
    }
    if let Some(at) = report.last_result_at {
        let help = "Time since the last result of an operation of a transition";
        collector.add_one("pacemaker_last_transition_age_seconds", help, number_value((now - at).max(0)));
    }
    let size = i64::try_from(report.cib_size).unwrap_or(i64::MAX);
    collector.add_one("pacemaker_cib_size_bytes", "Size of the CIB as text", number_value(size));
    let locations = report.locations.iter().map(|location| {
        let labels = [&location.id, &location.node, &location.resource, &location.role].map(Clone::clone);
        (labels, score_value(location.score))
    });
    let help = "Resource location constraints. The value indicates the score.";
    collector.add("pacemaker_location_constraints", help, ["constraint", "node", "resource", "role"], locations);
}

/// Adds a sample for each status flag and each attribute of each node.
fn add_nodes(collector: &Collector, report: &Report) {
    let states = |node: &Node| {
        let (name, kind) = (node.name.clone(), node.kind.clone());
        node.flags
            .all()
            .map(move |(state, is_set)| ([name.clone(), kind.clone(), state.to_owned()], flag_value(is_set)))
    };
    let help = "The status of each node in the cluster; 1 means the node is in that status, 0 otherwise";
    collector.add("pacemaker_nodes", help, ["node", "type", "status"], report.nodes.iter().flat_map(states));
    let attributes = |node: &Node| {
        let name = node.name.clone();
        node.attributes.clone().into_iter().map(move |(attribute, value)| ([name.clone(), attribute, value], 1.0))
    };
    let help = "Metadata attributes of each node; value is always 1";
    collector.add(
        "pacemaker_node_attributes",
        help,
        ["node", "name", "value"],
        report.nodes.iter().flat_map(attributes),
    );
}

/// Adds a sample for each status flag of each resource, and the fail counts and migration thresholds.
fn add_resources(collector: &Collector, report: &Report) {
    let states = |resource: &Resource| {
        let Resource { id, agent, role, node, is_managed, group, clone, flags, .. } = resource.clone();
        flags.all().map(move |(state, is_set)| {
            let (role, managed) = (role.to_ascii_lowercase(), is_managed.to_string());
            let labels = [&node, &id, &role, &managed, state, &agent, &group, &clone].map(str::to_owned);
            (labels, flag_value(is_set))
        })
    };
    let help = "The status of each resource in the cluster; 1 means the resource is in that status, 0 otherwise";
    let labels = ["node", "resource", "role", "managed", "status", "agent", "group", "clone"];
    collector.add("pacemaker_resources", help, labels, report.resources.iter().flat_map(states));
    let of = |value: fn(&crate::report::FailCount) -> f64| {
        report.fail_counts.iter().map(move |count| ([count.node.clone(), count.resource.clone()], value(count)))
    };
    let labels = ["node", "resource"];
    let help = "The Fail count number per node and resource id";
    collector.add("pacemaker_fail_count", help, labels, of(|count| score_value(count.count)));
    let help = "The migration_threshold number per node and resource id";
    collector.add("pacemaker_migration_threshold", help, labels, of(|count| f64::from(count.threshold)));
}

/// Adds the metrics for quorum, votes, links, their faults and latencies. Adds none if corosync could not be read.
fn add_corosync(collector: &Collector, report: &Report) {
    let Some(corosync) = &report.corosync else { return };
    collector.add_one("corosync_quorate", "Whether or not the cluster is quorate", flag_value(corosync.is_quorate));
    let votes = corosync.votes.iter().map(|(kind, votes)| ([(*kind).to_owned()], f64::from(*votes)));
    collector.add("corosync_quorum_votes", "Cluster quorum votes; one line per type", ["type"], votes);
    let members = corosync.members.iter().map(|member| {
        let is_local = (member.id == corosync.node).to_string();
        ([member.id.to_string(), member.name.clone(), is_local], f64::from(member.votes))
    });
    let help = "How many votes each member node has contributed with to the current quorum";
    collector.add("corosync_member_votes", help, ["node_id", "node", "local"], members);
    let links = corosync.links.iter().map(|link| {
        let labels = [corosync.ring.clone(), corosync.node.to_string(), link.number.to_string(), link.address.clone()];
        (labels, flag_value(!link.is_faulty))
    });
    let help = "The status of each Corosync ring; 1 means healthy, 0 means faulty.";
    collector.add("corosync_rings", help, ["ring_id", "node_id", "number", "address"], links);
    let faulty = corosync.links.iter().filter(|link| link.is_faulty).count();
    let faulty = number_value(i64::try_from(faulty).unwrap_or(i64::MAX));
    collector.add_one("corosync_ring_errors", "The total number of faulty corosync rings", faulty);
    let faults =
        corosync.facts.faults.iter().map(|fault| ([&fault.kind, &fault.node, &fault.link].map(Clone::clone), 1.0));
    let help = "Faults of the network that corosync works round; the kinds are relayed, backoff, lossy and key";
    collector.add("corosync_network_faults", help, ["kind", "node_id", "number"], faults);
    let latencies = corosync.latencies.iter().map(|(node, link, latency)| {
        ([node.to_string(), link.to_string()], number_value(i64::try_from(*latency).unwrap_or(i64::MAX)) / 1e6)
    });
    let help = "Average time in which another node answers on a link";
    collector.add("corosync_link_latency_seconds", help, ["node_id", "number"], latencies);
}

/// Adds the health and timeouts of sbd's devices. A device whose timeouts cannot be read is unhealthy.
fn add_sbd(collector: &Collector, devices: &[Device]) {
    let states = devices.iter().map(|(path, timeouts)| {
        let state = if timeouts.is_some() { "healthy" } else { "unhealthy" };
        ([path.clone(), state.to_owned()], 1.0)
    });
    collector.add("sbd_devices", "SBD devices; one line per device", ["device", "status"], states);
    let timeouts = devices.iter().flat_map(|(path, timeouts)| {
        let named = timeouts.iter().copied().flat_map(|timeouts| ["watchdog", "msgwait"].into_iter().zip(timeouts));
        named.map(|(kind, seconds)| ([path.clone(), kind.to_owned()], f64::from(seconds)))
    });
    collector.add("sbd_timeouts", "SBD timeouts for each device and type", ["device", "type"], timeouts);
}

/// Figures of DRBD's volumes: the metric, the field in DRBD's status, and the description.
const VOLUME_FIGURES: [(&str, &str, &str); 7] = [
    ("drbd_written", "written", "KiB written to DRBD; 1 line per res, per volume"),
    ("drbd_read", "read", "KiB read from DRBD; 1 line per res, per volume"),
    ("drbd_al_writes", "al-writes", "Writes to activity log; 1 line per res, per volume"),
    ("drbd_bm_writes", "bm-writes", "Writes to bitmap; 1 line per res, per volume"),
    ("drbd_upper_pending", "upper-pending", "Upper pending; 1 line per res, per volume"),
    ("drbd_lower_pending", "lower-pending", "Lower pending; 1 line per res, per volume"),
    ("drbd_quorum", "quorum", "Quorum status per resource and per volume"),
];

/// The same for volumes of other nodes.
const PEER_FIGURES: [(&str, &str, &str); 5] = [
    ("drbd_connections_sync", "percent-in-sync", "The in sync percentage value for DRBD resource connections"),
    ("drbd_connections_received", "received", "KiB received per connection"),
    ("drbd_connections_sent", "sent", "KiB sent per connection"),
    ("drbd_connections_pending", "pending", "Pending value per connection"),
    ("drbd_connections_unacked", "unacked", "Unacked value per connection"),
];

/// Adds the states and counters of DRBD's local and peer volumes, and the split-brains.
fn add_drbd(collector: &Collector, drbd: &Drbd) {
    let list = |value: &Value, field: &str| value[field].as_array().cloned().unwrap_or_default();
    let label = |value: &Value, field: &str| value[field].as_str().map_or(value[field].to_string(), str::to_owned);
    let state = |value: &Value, field: &str| label(value, field).to_lowercase();
    let figure = |value: &Value| value.as_f64().unwrap_or(flag_value(value.as_bool() == Some(true)));

    let (mut volumes, mut peers) = (Vec::new(), Vec::new());
    for resource in &drbd.resources {
        let name = label(resource, "name");
        volumes.extend(
            list(resource, "devices").into_iter().map(|volume| (name.clone(), label(resource, "role"), volume)),
        );
        for connection in list(resource, "connections") {
            let (node, role) = (label(&connection, "peer-node-id"), label(&connection, "peer-role"));
            let devices = list(&connection, "peer_devices").into_iter();
            peers.extend(devices.map(|volume| (name.clone(), node.clone(), role.clone(), volume)));
        }
    }

    let states = volumes.iter().map(|(resource, role, volume)| {
        ([resource.clone(), role.clone(), label(volume, "volume"), state(volume, "disk-state")], 1.0)
    });
    let help = "The DRBD resources; 1 line per name, per volume";
    collector.add("drbd_resources", help, ["resource", "role", "volume", "disk_state"], states);
    for (metric, field, help) in VOLUME_FIGURES {
        let values = volumes
            .iter()
            .map(|(resource, _, volume)| ([resource.clone(), label(volume, "volume")], figure(&volume[field])));
        collector.add(metric, help, ["resource", "volume"], values);
    }
    let states = peers.iter().map(|(resource, node, role, volume)| {
        let state = state(volume, "peer-disk-state");
        ([resource.clone(), node.clone(), role.clone(), label(volume, "volume"), state], 1.0)
    });
    let help = "The DRBD resource connections; 1 line per per resource, per peer_node_id";
    let labels = ["resource", "peer_node_id", "peer_role", "volume", "peer_disk_state"];
    collector.add("drbd_connections", help, labels, states);
    for (metric, field, help) in PEER_FIGURES {
        let values = peers.iter().map(|(resource, node, _, volume)| {
            ([resource.clone(), node.clone(), label(volume, "volume")], figure(&volume[field]))
        });
        collector.add(metric, help, ["resource", "peer_node_id", "volume"], values);
    }
    let help = "Whether a split brain has been detected; 1 line per resource, per volume.";
    let split_brains = drbd.split_brains.iter().map(|volume| (volume.clone(), 1.0));
    collector.add("drbd_split_brain", help, ["resource", "volume"], split_brains);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{disks::Answer, report::tests::report};

    #[test]
    fn metrics_have_the_names_and_labels_of_the_exporter() {
        let text = metrics(&report(), None, &disks::State::default(), &StoredJournal::default(), 1_700_000_100);
        for line in [
            "ha_cluster_pacemaker_nodes{node=\"n1\",status=\"dc\",type=\"member\"} 1",
            "ha_cluster_pacemaker_nodes{node=\"n2\",status=\"unclean\",type=\"member\"} 1",
            "ha_cluster_pacemaker_resources{agent=\"ocf:pacemaker:Dummy\",clone=\"\",group=\"\",managed=\"true\",node=\"n1\",\
             resource=\"web\",role=\"started\",status=\"active\"} 1",
            "ha_cluster_pacemaker_fail_count{node=\"n1\",resource=\"web\"} 1",
            "ha_cluster_pacemaker_migration_threshold{node=\"n1\",resource=\"web\"} 1000000",
            "ha_cluster_pacemaker_location_constraints{constraint=\"prefer\",node=\"n1\",resource=\"web\",role=\"\"} +Inf",
            "ha_cluster_pacemaker_node_attributes{name=\"pingd\",node=\"n1\",value=\"100\"} 1",
            "ha_cluster_pacemaker_stonith_enabled 1",
            "ha_cluster_pacemaker_last_transition_age_seconds 49",
        ] {
            assert!(text.lines().any(|own| own == line), "{line}\n{text}");
        }
        assert!(!text.contains("secret"), "{text}");
    }

    #[test]
    fn a_cluster_that_is_down_says_so() {
        let text = metrics(&Report::connecting(), None, &disks::State::default(), &StoredJournal::default(), 0);
        assert!(text.contains("ha_cluster_scrape_success{collector=\"pacemaker\"} 0"), "{text}");
        assert!(!text.contains("ha_cluster_pacemaker_nodes"), "{text}");
    }

    #[test]
    fn disks_have_the_names_and_labels_of_the_exporter() {
        let device = |path: &str, timeouts| (path.to_owned(), timeouts);
        let resource = serde_json::json!({
            "name": "data", "role": "Secondary",
            "devices": [{ "volume": 0, "disk-state": "UpToDate", "quorum": true, "written": 12, "al-writes": 3 }],
            "connections": [{ "peer-node-id": 1, "peer-role": "Primary", "peer_devices": [
                { "volume": 0, "peer-disk-state": "Outdated", "sent": 7, "percent-in-sync": 99.5 }
            ] }]
        });
        let drbd = Drbd { resources: vec![resource], split_brains: vec![["data".to_owned(), "0".to_owned()]] };
        let devices = vec![device("/dev/a", Some([5, 10])), device("/dev/b", None)];
        let state = disks::State {
            sbd: Some(Answer { found: Some(devices), took: Duration::from_millis(250) }),
            drbd: Some(Answer { found: Some(drbd), took: Duration::ZERO }),
        };
        let text = metrics(&report(), None, &state, &StoredJournal::default(), 0);
        for line in [
            "ha_cluster_scrape_duration_seconds{collector=\"sbd\"} 0.25",
            "ha_cluster_scrape_success{collector=\"drbd\"} 1",
            "ha_cluster_sbd_devices{device=\"/dev/a\",status=\"healthy\"} 1",
            "ha_cluster_sbd_devices{device=\"/dev/b\",status=\"unhealthy\"} 1",
            "ha_cluster_sbd_timeouts{device=\"/dev/a\",type=\"msgwait\"} 10",
            "ha_cluster_drbd_resources{disk_state=\"uptodate\",resource=\"data\",role=\"Secondary\",volume=\"0\"} 1",
            "ha_cluster_drbd_written{resource=\"data\",volume=\"0\"} 12",
            "ha_cluster_drbd_quorum{resource=\"data\",volume=\"0\"} 1",
            "ha_cluster_drbd_connections{peer_disk_state=\"outdated\",peer_node_id=\"1\",peer_role=\"Primary\",\
             resource=\"data\",volume=\"0\"} 1",
            "ha_cluster_drbd_connections_sync{peer_node_id=\"1\",resource=\"data\",volume=\"0\"} 99.5",
            "ha_cluster_drbd_split_brain{resource=\"data\",volume=\"0\"} 1",
        ] {
            assert!(text.lines().any(|own| own == line), "{line}\n{text}");
        }
    }
}
