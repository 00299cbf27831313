//! Reads ha.cf. Each parameter is named once here, with its default and its type.

mod checks;
mod directives;
mod media;
mod programs;
mod values;

pub(crate) use media::NAME_MAX;

use crate::config::lines::{Continuation, statements};
use crate::config::problem::Problem;
use crate::config::settings::{Config, Logging, Timers};
use core_log::Facility;
use core_types::text::to_path;
use directives::Directives;
use std::time::Duration;
use values::{boolean, number, time};

/// The version of the reference, which clients read as `hbversion`.
const VERSION: &str = "3.0.6";
/// The name of a log file that is turned off.
const NO_FILE: &str = "/dev/null";

/// Directives of plugins that do not exist here.
const UNSUPPORTED: [&str; 5] = ["hbaping", "openais", "quorum_server", "rds", "tipc"];

/// Parameters that the daemon only passes on to clients and scripts, with their defaults.
const PASSED_ON: [(&str, Option<&str>); 10] = [
    ("conn_logd_time", Some("60")),
    ("coreroot", None),
    ("crm_daemon_dir", None),
    ("crmd_spawns_pengine", None),
    ("enable_config_writes", Some("on")),
    ("memreserve", Some("6500")),
    ("msgfmt", Some("classic")),
    ("record_config_changes", Some("on")),
    ("record_pengine_inputs", Some("on")),
    ("syslogmsgfmt", Some("true")),
];

/// Directives that are skipped. The reference, too, overrides `nice_failback` with the default of `auto_failback`.
const OBSOLETE: [&str; 3] = ["nice_failback", "normalpoll", "use_apphbd"];

impl Config {
    /// Parses and checks the content of ha.cf. `file` is the name for errors and warnings.
    pub fn parse(file: &str, content: &[u8]) -> Result<Config, Problem> {
        let mut config = read(file, Directives::new(file, &statements(file, content, Continuation::BetweenWords)?))?;
        checks::check(&config)?;
        let mut warnings = checks::advice(&config);
        let ignored = PASSED_ON.iter().map(|(name, _)| *name).chain(OBSOLETE);
        for name in ignored.filter(|name| config.lines.contains_key(*name)) {
            warnings.push(config.problem(name, format!("{name} has no effect on the daemon")));
        }
        config.warnings = warnings;
        Ok(config)
    }
}

/// Reads all directives.
fn read(file: &str, mut directives: Directives<'_>) -> Result<Config, Problem> {
    let lines = directives.lines();
    read_unused(&mut directives)?;
    let nodes = media::read_nodes(&mut directives)?;
    let (media, media_lines) = media::read_media(&mut directives, &nodes)?;
    let manager = directives.value("pacemaker", "false", values::manager)?;
    Ok(Config {
        cluster: directives.value("cluster", "linux-ha", |name| Ok(name.into()))?,
        media,
        media_lines,
        nodes,
        timers: read_timers(&mut directives)?,
        hopfudge: directives.value("hopfudge", "1", number(0..=u8::MAX))?,
        manager,
        auto_failback: directives.value("auto_failback", "legacy", values::failback)?,
        stonith: directives.each(&["stonith", "stonith_host"], programs::stonith)?,
        children: directives.each(&["respawn", "failfast"], programs::child)?,
        apiauth: programs::read_apiauth(&mut directives, manager)?,
        watchdog: directives.optional("watchdog", |device| Ok(to_path(device)))?,
        logging: read_logging(&mut directives)?,
        realtime: directives.value("realtime", "true", boolean)?,
        rtprio: directives.optional("rtprio", number(1..=99))?,
        coredumps: directives.value("coredumps", "true", boolean)?,
        compression: directives.value("compression", "zlib", values::compression)?,
        compression_threshold: 1024 * directives.value("compression_threshold", "2", number(1..=1 << 20))?,
        traditional_compression: directives.value("traditional_compression", "no", boolean)?,
        uuidfrom: directives.value("uuidfrom", "file", values::uuid_source)?,
        hbgenmethod: directives.value("hbgenmethod", "file", values::generation_source)?,
        env: directives.each(&["env"], programs::variables)?.into_iter().flatten().collect(),
        warnings: Vec::new(),
        file: file.into(),
        parameters: directives.finish()?,
        lines,
    })
}

/// Reads the directives that have no field in [`Config`], and refuses the unsupported ones.
fn read_unused(directives: &mut Directives<'_>) -> Result<(), Problem> {
    directives.each::<()>(&UNSUPPORTED, |_| Err("not supported; remove the line on all nodes".into()))?;
    directives.each(&OBSOLETE, |_| Ok(()))?;
    directives.value("autojoin", "none", values::autojoin)?;
    directives.set_default("hbversion", VERSION);
    for (name, default) in PASSED_ON {
        directives.optional(name, |_| Ok(()))?;
        if let Some(default) = default {
            directives.set_default(name, default);
        }
    }
    Ok(())
}

/// Reads the timers. Most defaults depend on `deadtime`.
fn read_timers(directives: &mut Directives<'_>) -> Result<Timers, Problem> {
    let deadtime = directives.value("deadtime", "30000ms", time)?;
    let dead = deadtime.as_millis();
    let initial = if dead > 10_000 { dead } else { (2 * dead).max(12_000) };
    let rexmit =
        directives.value("max_rexmit_delay", "250", |text| number(1..=u32::MAX)(text.trim_end_matches("ms")))?;
    Ok(Timers {
        keepalive: directives.value("keepalive", "1000ms", time)?,
        warntime: directives.value("warntime", &format!("{}ms", (dead / 2).max(1)), time)?,
        deadtime,
        deadping: directives.value("deadping", &format!("{dead}ms"), time)?,
        initdead: directives.value("initdead", &format!("{initial}ms"), time)?,
        max_rexmit_delay: Duration::from_millis(rexmit.into()),
    })
}

/// Reads the targets of the log. Syslog takes the place of the reference's logging daemon, which is the default.
fn read_logging(directives: &mut Directives<'_>) -> Result<Logging, Problem> {
    let file = |name: &str| Ok((name != NO_FILE).then(|| to_path(name)));
    let logfile = directives.optional("logfile", file)?.flatten();
    let debugfile = directives.optional("debugfile", file)?.flatten();
    let facility = directives.optional("logfacility", values::facility)?.flatten();
    let uses_logd = directives.optional("use_logd", boolean)? == Some(true);
    let has_file = logfile.is_some() || debugfile.is_some();
    if facility.is_some() {
        directives.set_default("logfile", NO_FILE);
        directives.set_default("debugfile", NO_FILE);
    } else if !has_file {
        directives.set_default("use_logd", "yes");
    }
    Ok(Logging {
        facility: facility.or((uses_logd || !has_file).then_some(Facility::DAEMON)),
        logfile,
        debugfile,
        debug: directives.value("debug", "0", values::debug)?,
        log_badpack: directives.value("log_badpack", "true", boolean)?,
    })
}
