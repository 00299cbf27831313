//! Metrics with the names and labels of ClusterLabs' ha_cluster_exporter, and some more.

use crate::{
    disks::{self, Device},
    drbd::Drbd,
    journal::StoredJournal,
    questions::Checked,
    report::Report,
    text::seconds,
    verify::output::{age, tally, tally_node},
};
use core_cib_model::values::INFINITY;
use core_diagnosis::{
    journal::{Interruption, Journal, Millis, Sign, downtime_of_kind},
    word,
};
use prometheus::{GaugeVec, Opts, Registry, TextEncoder};
use serde::Serialize;
use std::{collections::BTreeMap, time::Duration};

/// Collects metrics for one answer.
#[derive(Default)]
struct Collector(Registry);

/// A metric with `N` labels. It is left out unless it gets a sample.
struct Gauge<const N: usize>(Option<GaugeVec>);

impl Collector {
    /// Adds the gauge `ha_cluster_NAME`.
    fn gauge<const N: usize>(&self, name: &str, help: &str, labels: [&str; N]) -> Gauge<N> {
        let gauge = GaugeVec::new(Opts::new(format!("ha_cluster_{name}"), help), &labels);
        Gauge(gauge.ok().filter(|gauge| self.0.register(Box::new(gauge.clone())).is_ok()))
    }

    /// Adds the gauge `ha_cluster_NAME` with a single value and no labels.
    fn set(&self, name: &str, help: &str, value: impl Into<f64>) {
        self.gauge(name, help, []).set([], value);
    }
}

impl<const N: usize> Gauge<N> {
    fn sample(&self, labels: [&str; N]) -> Option<prometheus::Gauge> {
        // The format has an escape only for line breaks, and people read metrics with curl in a terminal.
        let labels = labels.map(|label| label.replace(|own: char| own.is_control() && own != '\n', "\u{fffd}"));
        Some(self.0.as_ref()?.with_label_values(&labels.each_ref().map(String::as_str)))
    }

    fn set(&self, labels: [&str; N], value: impl Into<f64>) {
        if let Some(sample) = self.sample(labels) {
            sample.set(value.into());
        }
    }

    /// Adds to a sample, which begins at 0.
    fn add(&self, labels: [&str; N], value: f64) {
        if let Some(sample) = self.sample(labels) {
            sample.add(value);
        }
    }
}

/// Returns the fields of a struct of booleans, by their names in JSON.
fn flags_of(flags: impl Serialize) -> BTreeMap<String, bool> {
    serde_json::from_value(serde_json::json!(flags)).unwrap_or_default()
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
fn number_value(value: impl TryInto<i64>) -> f64 {
    value.try_into().unwrap_or(i64::MAX) as f64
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
        "The verdict on the cluster: 0 is OK, 1 warning, 2 critical, 3 unknown. It covers only this node's links";
    collector.set("verdict", help, report.verdict.severity().code());
    if is_up && let Some(checked) = checked {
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
    collector.set("survives_node_loss", "Whether all services come back after the loss of any one node", survives);

    let help = "What the tests have found about the recovery from the loss of a node";
    let losses = collector.gauge("node_loss", help, ["node", "certainty"]);
    for loss in checked.losses() {
        for (certainty, count) in tally([loss.certainty()].into_iter()) {
            losses.set([loss.fault.node(), certainty.name()], number_value(count));
        }
    }

    let help = "The number of a node's readiness tests, by their result";
    let tests = collector.gauge("verify_tests", help, ["node", "certainty"]);
    let ages = collector.gauge("verify_age_seconds", "The time since verify last ran on a node", ["node"]);
    for (node, at) in checked.readiness.nodes() {
        for (certainty, count) in tally_node(&checked.readiness, node) {
            tests.set([node, certainty.name()], number_value(count));
        }
        if let Some(at) = at {
            ages.set([node], number_value(age(at)));
        }
    }
}

/// Adds the metrics `scrape_success` and `scrape_duration_seconds` for pacemaker and corosync, and for sbd and DRBD if
/// `disks` has them.
fn add_scrape_metrics(collector: &Collector, report: &Report, disks: &disks::State) {
    let corosync_took = report.corosync.as_ref().map_or(Duration::ZERO, |corosync| corosync.took);
    let sources = [
        Some(("pacemaker", report.problem.is_none(), report.took)),
        Some(("corosync", report.corosync.is_some(), corosync_took)),
        disks.sbd.as_ref().map(|sbd| ("sbd", sbd.found.is_some(), sbd.took)),
        disks.drbd.as_ref().map(|drbd| ("drbd", drbd.found.is_some(), drbd.took)),
    ];
    let durations = collector.gauge("scrape_duration_seconds", "Duration of a collector scrape.", ["collector"]);
    let successes = collector.gauge("scrape_success", "Whether a collector succeeded.", ["collector"]);
    for (name, is_success, took) in sources.into_iter().flatten() {
        durations.set([name], took.as_secs_f64());
        successes.set([name], is_success);
    }
}

/// Returns the periods of the journal's metrics, each with its begin.
fn periods(now: Millis) -> [(&'static str, Millis); 2] {
    [("1d", 1), ("30d", 30)].map(|(name, days)| (name, now - days * 86_400_000))
}

/// Adds the numbers of lost nodes, fencing attempts, interruptions and double runs in the journal.
fn add_causes(collector: &Collector, journal: &Journal, interruptions: &[Interruption<'_>], now: Millis) {
    let counter = |name, help, [subject, kind]: [&str; 2]| {
        let gauge = collector.gauge(name, help, [subject, kind, "period"]);
        move |at: Millis, subject: &str, kind: &str| {
            for (period, _) in periods(now).into_iter().filter(|(_, begin)| at >= *begin) {
                gauge.add([subject, kind, period], 1.0);
            }
        }
    };

    let help = "Times within the last period that a node was lost or fenced";
    let count_loss = counter("pacemaker_node_losses", help, ["node", "cause"]);
    let help = "Fencing attempts within the last period";
    let count_attempt = counter("pacemaker_fencing_attempts", help, ["node", "result"]);
    for own in journal.absences() {
        if own.lost_at.is_some() || own.fencing().is_some() {
            count_loss(own.at, &own.node, &word(own.reason()));
        }
        for attempt in &own.attempts {
            count_attempt(attempt.at, &own.node, if attempt.failure.is_some() { "failed" } else { "ok" });
        }
    }

    let help = "Outages of a resource within the last period";
    let count_outage = counter("pacemaker_resource_outages", help, ["resource", "trigger"]);
    let help = "Outages within the last period that can have begun at any time before they were noticed";
    let count_unbounded = counter("pacemaker_resource_unbounded_outages", help, ["resource", "node"]);
    for own in interruptions.iter().filter(|own| own.loss.is_outage()) {
        let (place, cause) = (&own.loss.place, &own.loss.cause);
        let kind = cause.trigger.as_ref().map_or_else(|| word(cause.origin), |trigger| word(trigger.kind));
        count_outage(own.at, &place.resource, &kind);
        if own.unnoticed().is_none() {
            count_unbounded(own.at, &place.resource, &place.node);
        }
    }

    let help = "Times within the last period that a resource was found active on this node and on another one";
    let count_copy = counter("pacemaker_resource_double_runs", help, ["resource", "node"]);
    for own in journal.observations() {
        if let Sign::DoubleRun { resource, nodes } = &own.sign {
            nodes.iter().for_each(|node| count_copy(own.at, resource, node));
        }
    }
}

/// Adds the downtimes in the journal, and whether it is stored.
fn add_journal(collector: &Collector, stored: &StoredJournal, now: Millis) {
    collector.set("journal_stored", "Whether the journal is written to its file", stored.write_error.is_none());

    let help = "Time within the last period for which a resource was down, or can have been before that was noticed";
    let downtimes = collector.gauge("pacemaker_resource_downtime_seconds", help, ["resource", "period", "kind"]);
    let interruptions = stored.journal.interruptions();
    for (period, begin) in periods(now) {
        let mut unnoticed: BTreeMap<&str, Millis> = BTreeMap::new();
        for own in interruptions.iter().filter(|own| own.at >= begin && own.loss.is_outage()) {
            *unnoticed.entry(&own.loss.place.resource).or_default() += own.unnoticed().unwrap_or(0);
        }
        let of_kind = |is_planned| downtime_of_kind(&interruptions, is_planned, &(begin..now));
        for (kind, sums) in [("planned", of_kind(true)), ("unplanned", of_kind(false)), ("unnoticed", unnoticed)] {
            sums.into_iter().for_each(|(resource, time)| downtimes.set([resource, period, kind], seconds(time)));
        }
    }
    add_causes(collector, &stored.journal, &interruptions, now);
}

/// Adds the metrics for cluster options, the CIB and location constraints. `now` is in seconds since 1970.
fn add_cluster(collector: &Collector, report: &Report, now: i64) {
    collector.set("pacemaker_stonith_enabled", "Whether or not stonith is enabled", report.is_fencing_enabled);
    let help = "Whether or not cluster wide maintenance-mode is enabled";
    collector.set("pacemaker_maintenance_mode_enabled", help, report.is_in_maintenance);
    if let Some(at) = report.configured_at {
        let help = "The timestamp of the last change of the cluster configuration";
        collector.set("pacemaker_config_last_change", help, number_value(at));
    }
    if let Some(at) = report.last_result_at {
        let help = "Time since the last result of an operation of a transition";
        collector.set("pacemaker_last_transition_age_seconds", help, number_value((now - at).max(0)));
    }
    collector.set("pacemaker_cib_size_bytes", "Size of the CIB as text", number_value(report.cib_size));

    let help = "Resource location constraints. The value indicates the score.";
    let locations = collector.gauge("pacemaker_location_constraints", help, ["constraint", "node", "resource", "role"]);
    for own in &report.locations {
        locations.set([&own.id, &own.node, &own.resource, &own.role], score_value(own.score));
    }
}

/// Adds a sample for each status flag and each attribute of each node.
fn add_nodes(collector: &Collector, report: &Report) {
    let help = "The status of each node in the cluster; 1 means the node is in that status, 0 otherwise";
    let states = collector.gauge("pacemaker_nodes", help, ["node", "type", "status"]);
    let help = "Metadata attributes of each node; value is always 1";
    let attributes = collector.gauge("pacemaker_node_attributes", help, ["node", "name", "value"]);
    for node in &report.nodes {
        flags_of(node.flags).iter().for_each(|(state, is_set)| states.set([&node.name, &node.kind, state], *is_set));
        node.attributes.iter().for_each(|(name, value)| attributes.set([&node.name, name, value], 1));
    }
}

/// Adds a sample for each status flag of each resource, and the fail counts and migration thresholds.
fn add_resources(collector: &Collector, report: &Report) {
    let help = "The status of each resource in the cluster; 1 means the resource is in that status, 0 otherwise";
    let labels = ["node", "resource", "role", "managed", "status", "agent", "group", "clone"];
    let states = collector.gauge("pacemaker_resources", help, labels);
    for own in &report.resources {
        let (role, managed) = (own.role.to_ascii_lowercase(), own.is_managed.to_string());
        for (state, is_set) in flags_of(own.flags) {
            states.set([&own.node, &own.id, &role, &managed, &state, &own.agent, &own.group, &own.clone], is_set);
        }
    }

    let labels = ["node", "resource"];
    let counts = collector.gauge("pacemaker_fail_count", "The Fail count number per node and resource id", labels);
    let help = "The migration_threshold number per node and resource id";
    let thresholds = collector.gauge("pacemaker_migration_threshold", help, labels);
    for own in &report.fail_counts {
        counts.set([&own.node, &own.resource], score_value(own.count));
        thresholds.set([&own.node, &own.resource], own.threshold);
    }
}

/// Adds the metrics for quorum, votes, links, their faults and latencies. Adds none if corosync could not be read.
fn add_corosync(collector: &Collector, report: &Report) {
    let Some(corosync) = &report.corosync else { return };
    collector.set("corosync_quorate", "Whether or not the cluster is quorate", corosync.is_quorate);
    let votes = collector.gauge("corosync_quorum_votes", "Cluster quorum votes; one line per type", ["type"]);
    corosync.votes.iter().for_each(|(kind, number)| votes.set([kind], *number));

    let help = "How many votes each member node has contributed with to the current quorum";
    let members = collector.gauge("corosync_member_votes", help, ["node_id", "node", "local"]);
    for own in &corosync.members {
        members.set([&own.id.to_string(), &own.name, &(own.id == corosync.node).to_string()], own.votes);
    }

    let help = "The status of each Corosync ring; 1 means healthy, 0 means faulty.";
    let links = collector.gauge("corosync_rings", help, ["ring_id", "node_id", "number", "address"]);
    for own in &corosync.links {
        links.set([&corosync.ring, &corosync.node.to_string(), &own.number.to_string(), &own.address], !own.is_faulty);
    }
    let faulty = corosync.links.iter().filter(|link| link.is_faulty).count();
    collector.set("corosync_ring_errors", "The total number of faulty corosync rings", number_value(faulty));

    let help = "Network faults that Corosync works around; the kinds are relayed, backoff, lossy, key, encrypted and unencrypted";
    let faults = collector.gauge("corosync_network_faults", help, ["kind", "node_id", "number"]);
    corosync.facts.faults.iter().for_each(|own| faults.set([&own.kind, &own.node, &own.link], 1));

    let help = "Average time in which another node answers on a link";
    let latencies = collector.gauge("corosync_link_latency_seconds", help, ["node_id", "number"]);
    for (node, link, latency) in &corosync.latencies {
        latencies.set([&node.to_string(), &link.to_string()], number_value(*latency) / 1e6);
    }
}

/// Adds the health and timeouts of sbd's devices. A device whose timeouts cannot be read is unhealthy.
fn add_sbd(collector: &Collector, devices: &[Device]) {
    let states = collector.gauge("sbd_devices", "SBD devices; one line per device", ["device", "status"]);
    let times = collector.gauge("sbd_timeouts", "SBD timeouts for each device and type", ["device", "type"]);
    for (path, timeouts) in devices {
        states.set([path, if timeouts.is_some() { "healthy" } else { "unhealthy" }], 1);
        if let Some([watchdog, msgwait]) = *timeouts {
            times.set([path, "watchdog"], watchdog);
            times.set([path, "msgwait"], msgwait);
        }
    }
}

/// The counters of DRBD's volumes: the metric, DRBD's field, and the description.
const VOLUME_COUNTERS: [(&str, &str, &str); 6] = [
    ("drbd_written", "written", "KiB written to DRBD; 1 line per res, per volume"),
    ("drbd_read", "read", "KiB read from DRBD; 1 line per res, per volume"),
    ("drbd_al_writes", "al-writes", "Writes to activity log; 1 line per res, per volume"),
    ("drbd_bm_writes", "bm-writes", "Writes to bitmap; 1 line per res, per volume"),
    ("drbd_upper_pending", "upper-pending", "Upper pending; 1 line per res, per volume"),
    ("drbd_lower_pending", "lower-pending", "Lower pending; 1 line per res, per volume"),
];

/// The same for volumes of other nodes.
const PEER_COUNTERS: [(&str, &str, &str); 4] = [
    ("drbd_connections_received", "received", "KiB received per connection"),
    ("drbd_connections_sent", "sent", "KiB sent per connection"),
    ("drbd_connections_pending", "pending", "Pending value per connection"),
    ("drbd_connections_unacked", "unacked", "Unacked value per connection"),
];

/// Adds the states and counters of DRBD's local and peer volumes, and the split-brains.
fn add_drbd(collector: &Collector, drbd: &Drbd) {
    let help = "The DRBD resources; 1 line per name, per volume";
    let states = collector.gauge("drbd_resources", help, ["resource", "role", "volume", "disk_state"]);
    let labels = ["resource", "volume"];
    let quorum = collector.gauge("drbd_quorum", "Quorum status per resource and per volume", labels);
    let counters = VOLUME_COUNTERS.map(|(name, field, help)| (field, collector.gauge(name, help, labels)));
    for own in drbd.all("device") {
        let key @ [resource, volume] = ["name", "volume"].map(|field| own.text(field));
        let role = drbd.related("resource", own, &["name"]).map_or("", |resource| resource.text("role"));
        states.set([resource, role, volume, &own.text("disk").to_lowercase()], 1);
        // DRBD 8 needs none
        quorum.set(key, own.text("quorum") != "no");
        counters.iter().for_each(|(field, gauge)| gauge.set(key, own.number(field)));
    }

    let help = "Whether a split brain has been detected; 1 line per resource, per volume.";
    let split_brains = collector.gauge("drbd_split_brain", help, labels);
    drbd.split_brains.iter().for_each(|[resource, volume]| split_brains.set([resource, volume], 1));

    let help = "The DRBD resource connections; 1 line per per resource, per peer_node_id";
    let labels = ["resource", "peer_node_id", "peer_role", "volume", "peer_disk_state"];
    let states = collector.gauge("drbd_connections", help, labels);
    let labels = ["resource", "peer_node_id", "volume"];
    let help = "The in sync percentage value for DRBD resource connections";
    let in_sync = collector.gauge("drbd_connections_sync", help, labels);
    let counters = PEER_COUNTERS.map(|(name, field, help)| (field, collector.gauge(name, help, labels)));
    for own in drbd.all("peer-device") {
        let key @ [resource, node, volume] = ["name", "peer-node-id", "volume"].map(|field| own.text(field));
        let role = drbd.related("connection", own, &["name", "peer-node-id"]).map_or("", |peer| peer.text("role"));
        states.set([resource, node, role, volume, &own.text("peer-disk").to_lowercase()], 1);

        let size = drbd.related("device", own, &["name", "volume"]).map_or(0.0, |device| device.number("size"));
        let is_known = size > 0.0 && !own.text("out-of-sync").is_empty();
        in_sync.set(key, if is_known { 100.0 - 100.0 * own.number("out-of-sync") / size } else { 0.0 });
        counters.iter().for_each(|(field, gauge)| gauge.set(key, own.number(field)));
    }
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
        let events = "exists resource name:data role:Secondary suspended:no write-ordering:flush\n\
            exists connection name:data peer-node-id:1 conn-name:peer connection:Connected role:Primary congested:no\n\
            exists device name:data volume:0 minor:0 disk:UpToDate size:65000 read:4 written:12 al-writes:3 bm-writes:0\n\
            exists peer-device name:data peer-node-id:1 conn-name:peer volume:0 replication:SyncSource \
            peer-disk:Outdated resync-suspended:no received:0 sent:7 out-of-sync:325 pending:0 unacked:0\n\
            exists -\n";
        assert_eq!(Drbd::parse("", Vec::new()), Drbd::default());
        let drbd = Drbd::parse(events, vec![["data".to_owned(), "0".to_owned()]]);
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
            "ha_cluster_drbd_connections_sent{peer_node_id=\"1\",resource=\"data\",volume=\"0\"} 7",
            "ha_cluster_drbd_split_brain{resource=\"data\",volume=\"0\"} 1",
        ] {
            assert!(text.lines().any(|own| own == line), "{line}\n{text}");
        }
    }
}
