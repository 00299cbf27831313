//! Reads what Systole's daemons would read at their start.

use super::host::{self, QUERY_TIMEOUT};
use crate::{
    cibs::{self, Upgrader},
    surroundings,
};
use core_cib::{Cib, stored};
use core_diagnosis::{
    Finding, Severity, Surroundings, Variables,
    preflight::{start, unexamined},
    verify::PACEMAKER_SETTINGS,
};
use core_status::{Input, Status};
use core_types::{Release, paths};
use core_xml::Document;
use std::{collections::BTreeSet, fs, path::Path};
use sys_pacemaker_daemon::{Environment, RELEASE_VARIABLE, nearest_release};
use tokio::{task::spawn_blocking, time::timeout};

/// What the daemons would find.
pub(super) struct Start {
    /// The installed release of Pacemaker, or the nearest known one.
    pub(super) release: Release,
    /// `None` without a usable CIB.
    pub(super) status: Option<Status>,
    pub(super) findings: Vec<Finding>,
}

pub(super) async fn examine(upgrader: &Upgrader) -> Start {
    let mut start = Start { release: nearest_release(), status: None, findings: Vec::new() };

    // Pacemaker's unit reads sbd's files, too.
    let mut settings = start.read_settings(&[PACEMAKER_SETTINGS, paths::SBD_CONFIGS].concat());
    settings.add_drop_ins(read_drop_ins());
    let environment = Environment::from_options("pacemakerd", &|name| settings.option(name).map(str::to_owned));
    start.findings.extend(environment.unknown.iter().map(|warning| start::judge_setting(warning)));

    // A remote node may lack pacemakerd. Its daemon then goes by the schemas, too.
    let features = start.ask("pacemakerd", "--features").await;
    let installed = features.as_deref().map_or(Ok(start.release), Release::from_features);
    start.findings.extend(start::judge_release(&installed, &settings, RELEASE_VARIABLE));
    start.release = installed.unwrap_or(start.release);
    start.findings.extend(start::judge_panic_action(&settings, start.release));

    let is_remote = Path::new(paths::REMOTE_EXECUTOR).exists() && !Path::new(paths::COROSYNC_CONFIG).exists();
    if !is_remote {
        start.examine_corosync().await;
    }
    match read_cib().await {
        Ok(cib) => start.examine_cib(cib, upgrader).await,
        Err(text) => start.findings.push(unexamined(Severity::Unknown, "cib", text, "Start Pacemaker on this node")),
    }
    start
}

/// Returns the administrator's drop-ins for Pacemaker's units, in the order in which systemd applies them.
fn read_drop_ins() -> impl Iterator<Item = String> {
    let directories = ["pacemaker", "pacemaker_remote"].map(|unit| format!("/etc/systemd/system/{unit}.service.d"));
    let entries = directories.iter().filter_map(|directory| fs::read_dir(directory).ok()).flatten().flatten();
    let files: BTreeSet<_> =
        entries.map(|entry| entry.path()).filter(|path| path.extension().is_some_and(|own| own == "conf")).collect();
    files.into_iter().filter_map(|path| fs::read_to_string(path).ok())
}

/// Returns the running cluster's CIB, or else the one that the node would start with.
async fn read_cib() -> Result<Document, String> {
    cibs::query().await.or_else(|not_running| {
        let path = Path::new(paths::CIB).join(stored::LIVE);
        let mut cib = sys_cib::read_and_verify(&path, &sys_cib::digest_path(&path), &mut Vec::new())
            .map_err(|error| format!("{not_running}. {}: {error}", path.display()))?;
        core_cib_manager::startup::prepare_for_start(&mut cib, true);
        Ok(cib)
    })
}

/// Returns the file that `-c` names in Corosync's options, or else the default.
fn configuration_file(options: &str) -> &str {
    let mut words = options.split_whitespace();
    let named = match words.find_map(|word| word.strip_prefix("-c")) {
        Some("") => words.next(),
        joined => joined,
    };
    named.unwrap_or(paths::COROSYNC_CONFIG)
}

impl Start {
    fn read_settings(&mut self, files: &[&str]) -> Variables {
        Variables::parse(files.iter().filter_map(|file| {
            let content = fs::read(file).ok()?;
            self.findings.extend(start::judge_settings_file(file, &content));
            Some(content)
        }))
    }

    /// Asks a daemon for its version. Returns `None` if it is not installed or fails; the latter is a finding.
    async fn ask(&mut self, name: &str, option: &str) -> Option<String> {
        let output = host::run(&host::find_program(name)?, &[option], QUERY_TIMEOUT).await;
        let advice = format!("Make sure that this works: {name} {option}");
        output.map_err(|text| self.findings.push(unexamined(Severity::Unknown, name, text, &advice))).ok()
    }

    async fn examine_corosync(&mut self) {
        let banner = self.ask("corosync", "-v").await.unwrap_or_default();
        let settings = self.read_settings(&paths::COROSYNC_SETTINGS);
        let (release, refusal) = start::judge_corosync_release(&banner, &settings);
        self.findings.extend(refusal);

        let file = configuration_file(settings.get("COROSYNC_OPTIONS").unwrap_or_default());
        let path = Path::new(file).to_owned();
        if let Ok(Ok(outcome)) =
            timeout(QUERY_TIMEOUT, spawn_blocking(move || sys_corosync_config::dry_run(&path, release))).await
        {
            self.findings.extend(start::judge_corosync(file, outcome));
        } else {
            let text = format!("Reading {file} timed out");
            let advice = "Check that the nodes' names can be resolved";
            self.findings.push(unexamined(Severity::Unknown, file, text, advice));
        }
    }

    async fn examine_cib(&mut self, cib: Document, upgrader: &Upgrader) {
        let accepted = upgrader.accept(cib.clone(), Path::new(stored::LIVE));
        self.findings.extend(start::judge_stored_cib(&Cib::with_any_root(cib), accepted.is_ok(), self.release));
        let Ok(upgraded) = accepted else { return };

        let status = Status::read(Input::new(upgraded, sys_cib::now(), self.release));
        let mut found = Surroundings::default();
        surroundings::add_fence_agents(&mut found, &status.input.cib).await;
        self.findings.extend(start::judge_configuration(&status, &found));
        self.status = Some(status);
    }
}
