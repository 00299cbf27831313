//! Runs the test that the administrator has written for a resource, or the one that comes with this program for its agent.
//!
//! A test answers like a Nagios plugin. It must reach the service, so it runs as root outside the sandbox.

use super::{NoReply, Query, Site, agent::agent_query, messages::without_reply, warning};
use crate::{
    NodeReport,
    readiness::{
        repair_advice,
        report::Tested,
        subjects::{agent_name, instance_on, is_promotable, role_on},
    },
};
use core_secrets::{mask, may_hold_secret};
use core_status::RscId;
use std::time::Duration;

/// The directory of the administrator's tests. Each has the id of its primitive as its name.
const DIRECTORY: &str = "/etc/cluster-status.tests";
const TIMEOUT: Duration = Duration::from_secs(60);

/// Returns the path of a primitive's test, and whether only root can change it.
fn find(site: Site<'_>, rsc: RscId) -> Option<(String, bool)> {
    let Site { status, host, .. } = site;
    let id = &status.resources.definition(rsc).id;
    let own = (!id.contains('/')).then(|| format!("{DIRECTORY}/{id}"));

    let shipped = match agent_name(status, rsc) {
        _ if !is_promotable(status, rsc) => None,
        "pgsqlms" | "pgsql" => Some("postgresql"),
        "mariadb" | "mysql" => Some("mariadb"),
        "redis" => Some("redis"),
        _ => None,
    };
    let shipped = shipped.map(|name| format!("{}/{name}", host.shipped_tests()));
    own.into_iter().chain(shipped).find_map(|path| host.inspect(&path).map(|file| (path, file.is_root_only)))
}

/// Returns the first line of a test's output, without performance data and secrets.
fn read_line(site: Site<'_>, rsc: RscId, query: &Query, output: &str) -> String {
    let configured = site.status.parameters(rsc, Some(site.node));
    let secrets = query.variables.iter().filter_map(|(name, value)| {
        let name = str::from_utf8(name).ok()?.strip_prefix("OCF_RESKEY_")?;
        may_hold_secret(name, configured.get(name)?).then(|| (name, String::from_utf8_lossy(value)))
    });
    let secrets: Vec<_> = secrets.collect();

    let line = mask(output.lines().next().unwrap_or_default(), secrets.iter().map(|(name, value)| (*name, &**value)));
    let text = line.split('|').next().unwrap_or_default().trim();
    if text.is_empty() { "its test has printed no reason" } else { text }.to_owned()
}

/// Returns the result of a primitive's test. `None` if it has none.
pub(super) fn test(site: Site<'_>, rsc: RscId, report: &mut NodeReport) -> Option<Tested> {
    let Site { status, node, host, .. } = site;
    let (path, is_root_only) = find(site, rsc)?;
    let id = &status.resources.definition(rsc).id;

    // Whoever has a test relies on it, so one that does not work is a warning.
    let mut warn = |reason: String, what: &str| {
        report.warnings.push(warning(id, format!("{id}: {reason}"), repair_advice(what, &status[node].name)));
        Some(Tested::untested(reason))
    };
    if !is_root_only {
        return warn("its test was not run, because users other than root could change it".to_owned(), &path);
    }

    let mut query = match agent_query(site, rsc, TIMEOUT) {
        Ok(query) => Query { program: path.clone(), arguments: Vec::new(), ..query },
        Err(failure) => return Some(failure),
    };
    let instances = status.nodes.ids().filter(|node| instance_on(status, rsc, *node).is_some());
    query.variables.push(("RESOURCE_ROLE".into(), role_on(status, rsc, node).into()));
    query.variables.push(("RESOURCE_INSTANCES".into(), instances.count().to_string().into()));

    let reply = match host.run(&query) {
        Ok(reply) => reply,
        Err(NoReply::Timeout) => return warn(format!("its test timed out after {} s", TIMEOUT.as_secs()), id),
        Err(NoReply::Missing | NoReply::NotExecutable) => return warn("its test cannot be executed".to_owned(), &path),
        Err(cause) => return Some(without_reply(cause, &query)),
    };
    let line = read_line(site, rsc, &query, &reply.stdout);
    match reply.code {
        0 => Some(Tested::PASSED),
        1 => warn(format!("its test warns: {line}"), id),
        2 => Some(Tested::broken(line)),
        3 => Some(Tested::untested(line)),
        code => warn(format!("its test has exited with status {code}"), &path),
    }
}

/// Returns the result for a promotable primitive without a test.
pub(super) fn without_test(id: &str) -> Tested {
    Tested::untested(format!("replication is not tested, because there is no {DIRECTORY}/{id}"))
}
