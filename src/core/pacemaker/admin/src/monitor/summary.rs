//! The head of a report, and the whole cluster in one line.

use super::{Monitor, Sections};
use core_cib_model::{
    options::FENCING_TIMEOUT,
    values::{counted, is_true},
};
use core_status::{Counts, Markup, NoQuorumPolicy, Outline, Status};
use core_types::Change;
use std::collections::HashSet;

/// What the CIB records about its last change: its attribute, the word in a text, and the attribute in a document.
const LAST_CHANGE: [(&str, &str, &str); 4] = [
    ("cib-last-written", "", "time"),
    ("update-user", " by ", "user"),
    ("update-client", " via ", "client"),
    ("update-origin", " on ", "origin"),
];

impl Monitor<'_> {
    fn of_cib(&self, name: &str) -> Option<&str> {
        self.status.input.cib.attribute(self.status.input.cib.root(), name)
    }

    fn has_quorum(&self) -> bool {
        self.of_cib("have-quorum").is_some_and(is_true)
    }

    fn has_mixed_versions(&self) -> bool {
        self.status.nodes.ids().filter_map(|node| self.status.feature_set(node)).collect::<HashSet<_>>().len() > 1
    }

    fn now(&self) -> String {
        (self.format.readable)(self.status.input.now.timestamp())
    }

    /// Returns the policy without quorum, for programs and for people.
    fn policy(&self) -> (&str, &str) {
        match self.status.options.no_quorum_policy {
            NoQuorumPolicy::Freeze => ("freeze", "Freeze resources"),
            NoQuorumPolicy::Stop => ("stop", "Stop ALL resources"),
            NoQuorumPolicy::Ignore => ("ignore", "Ignore"),
            NoQuorumPolicy::Demote => ("demote", "Demote promotable resources and stop all other resources"),
            NoQuorumPolicy::Suicide if self.status.has(Change::SuicideIsShownAsFence) => {
                ("fence", "Fence nodes in partition")
            }
            NoQuorumPolicy::Suicide => ("suicide", "Suicide"),
        }
    }

    /// Shows the wanted parts of the summary. The lack of a DC is always worth a line.
    pub(super) fn print_summary(&self, outline: &mut Outline) {
        let (status, options) = (&self.status, &self.status.options);
        outline.section("Cluster Summary");
        if self.has(Sections::STACK) {
            let state = self.surroundings.launcher.as_ref().map(|health| format!(" ({})", health.describe()));
            outline.item(format_args!(
                "Stack: {}{}",
                self.status.input.recorded_option("cluster-infrastructure").unwrap_or("unknown"),
                state.unwrap_or_default()
            ));
        }
        match status.dc {
            None => outline.styled_item("warning", "Current DC: NONE"),
            Some(dc) if self.has(Sections::DC) => {
                let (name, version) =
                    (self.view().node_name(dc), self.status.input.recorded_option("dc-version").unwrap_or("unknown"));
                let mixed = if self.has_mixed_versions() { "MIXED-VERSION " } else { "" };
                let (class, with) = if self.has_quorum() { ("", "with") } else { ("warning", "WITHOUT") };
                outline.styled_item(
                    class,
                    format_args!("Current DC: {name} (version {version}) - {mixed}partition {with} quorum"),
                );
            }
            Some(_) => {}
        }
        if self.has(Sections::TIMES) {
            let node = self.surroundings.node.as_ref().map(|name| format!(" on {name}"));
            outline.item(format_args!("Last updated: {}{}", self.now(), node.unwrap_or_default()));
            let change: String =
                LAST_CHANGE.iter().filter_map(|(name, word, _)| Some([*word, self.of_cib(name)?])).flatten().collect();
            outline.item(format_args!("Last change:  {change}"));
        }
        if self.has(Sections::COUNTS) {
            let Counts { all, disabled, blocked } = self.counts;
            let remarks = match (disabled, blocked) {
                (0, 0) => String::new(),
                (_, 0) => format!(" ({disabled} DISABLED)"),
                (0, _) => format!(" ({blocked} BLOCKED from further action due to failure)"),
                _ => format!(" ({disabled} DISABLED, {blocked} BLOCKED from further action due to failure)"),
            };
            outline.item(format_args!("{} configured", counted(status.nodes.count(), "node")));
            outline.item(format_args!("{} configured{remarks}", counted(all, "resource instance")));
        }
        if self.has(Sections::OPTIONS) {
            outline.item(format_args!(
                "{} of failed nodes {}",
                if status.has(Change::NewOptionNames) { "Fencing" } else { "STONITH" },
                if options.fencing_enabled { "enabled" } else { "disabled" }
            ));
            outline.item(if options.is_symmetric { "Cluster is symmetric" } else { "Cluster is asymmetric" });
            outline.item(format_args!("No quorum policy: {}", self.policy().1));
        }
        outline.end_or_remove();
        if self.has(Sections::MAINT_MODE) && (options.maintenance_mode || options.stop_all) {
            let (width, effect) = if options.maintenance_mode {
                (14, "not attempt to start, stop or recover services")
            } else {
                (4, "keep all resources stopped")
            };
            outline.line(format_args!(
                "\n{:width$}*** Resource management is DISABLED ***\n  The cluster will {effect}",
                ""
            ));
        }
    }

    pub(super) fn write_summary(&self, markup: &mut Markup) {
        let (status, options) = (&self.status, &self.status.options);
        let is_dc_missing = status.dc.is_none() && (self.stresses_missing_dc || self.has(Sections::DC));
        if !is_dc_missing && !self.has((Sections::SUMMARY - Sections::MAINT_MODE) | Sections::OPTIONS) {
            return;
        }
        markup.begin("summary");
        if self.has(Sections::STACK) {
            markup
                .begin("stack")
                .attribute("type", self.status.input.recorded_option("cluster-infrastructure").unwrap_or("unknown"));
            markup.optional("pacemakerd-state", self.surroundings.launcher.as_ref().map(|health| &health.state)).end();
        }
        match status.dc {
            None if is_dc_missing => markup.begin("current_dc").attribute("present", false).end(),
            Some(dc) if self.has(Sections::DC) => {
                markup
                    .begin("current_dc")
                    .attribute("present", true)
                    .attribute("version", self.status.input.recorded_option("dc-version").unwrap_or_default());
                markup.attribute("name", &status[dc].name).attribute("id", &status[dc].id);
                markup
                    .attribute("with_quorum", self.has_quorum())
                    .attribute("mixed_version", self.has_mixed_versions())
                    .end();
            }
            _ => {}
        }
        if self.has(Sections::TIMES) {
            markup
                .begin("last_update")
                .attribute("time", self.now())
                .optional("origin", self.surroundings.node.as_ref())
                .end();
            markup.begin("last_change");
            for (stored, _, name) in LAST_CHANGE {
                markup.attribute(name, self.of_cib(stored).unwrap_or_default());
            }
            markup.end();
        }
        if self.has(Sections::COUNTS) {
            let Counts { all, disabled, blocked } = self.counts;
            markup.begin("nodes_configured").attribute("number", status.nodes.count()).end();
            markup
                .begin("resources_configured")
                .attribute("number", all)
                .attribute("disabled", disabled)
                .attribute("blocked", blocked)
                .end();
        }
        if self.has(Sections::OPTIONS) {
            let timeout = options.all.get(FENCING_TIMEOUT).as_millis();
            let delay = options.priority_fencing_delay.unwrap_or_default().as_millis();
            let is_renamed = status.has(Change::NewOptionNames);
            markup
                .begin("cluster_options")
                .attribute(if is_renamed { "fencing-enabled" } else { "stonith-enabled" }, options.fencing_enabled)
                .optional("fencing-timeout-ms", is_renamed.then_some(timeout))
                .attribute("symmetric-cluster", options.is_symmetric)
                .attribute("no-quorum-policy", self.policy().0)
                .attribute("maintenance-mode", options.maintenance_mode)
                .attribute("stop-all-resources", options.stop_all)
                .optional("stonith-timeout-ms", (!is_renamed).then_some(timeout))
                .attribute("priority-fencing-delay-ms", delay)
                // the old names stay at the end
                .optional("stonith-enabled", is_renamed.then_some(options.fencing_enabled))
                .optional("stonith-timeout-ms", is_renamed.then_some(timeout))
                .end();
        }
        markup.end();
    }
}

/// Returns the line for a monitoring system such as Nagios.
///
/// # Errors
/// The line if a node is offline, or if there is no DC.
pub fn one_line(status: &Status) -> Result<String, String> {
    let (online, offline): (Vec<_>, Vec<_>) =
        status.nodes.ids().map(|node| &status[node]).partition(|node| node.online);
    let offline: Vec<String> = offline.iter().map(|node| format!("offline node: {}", node.name)).collect();
    let warnings = [status.dc.is_none().then(|| "No DC".to_owned()), (!offline.is_empty()).then(|| offline.join(" "))];
    if warnings.iter().any(Option::is_some) {
        return Err(format!("CLUSTER WARN: {}", warnings.into_iter().flatten().collect::<Vec<_>>().join(", ")));
    }
    let standby = online.iter().filter(|node| node.is_standby()).count();
    let maintenance = online.iter().filter(|node| node.maintenance && !node.is_standby()).count();
    let mut parts = vec![counted(online.len() - standby - maintenance, "node") + " online"];
    for (count, kind) in [(standby, "standby node"), (maintenance, "maintenance node")] {
        parts.extend((count > 0).then(|| counted(count, kind)));
    }
    Ok(format!("CLUSTER OK: {}, {} configured", parts.join(", "), counted(status.counts().all, "resource instance")))
}
