//! Reads the directives about other programs: fence devices, children, their environment, and the rights of clients.

use super::directives::{Directive, Directives};
use super::values::list;
use crate::config::settings::{Access, Child, Manager, OnExit, Stonith, StonithParameters};
use crate::config::{corosync::TOTEM_CLIENT, lines::split_word, problem::Problem};
use core_heartbeat_messages::NodeName;
use core_types::text::to_path;
use std::collections::BTreeMap;

/// Maximum length of a client's name in bytes.
const CLIENT_NAME_MAX: usize = 31;

/// A built-in rule: client, users and groups.
type Rule = (&'static str, &'static str, &'static str);

/// The rules for clients that the file does not name.
const RULES: [Rule; 5] = [
    ("anon", "root", "haclient"),
    ("ccm", "hacluster", ""),
    ("ipfail", "hacluster", ""),
    ("lha-snmpagent", "root", ""),
    ("ping", "", "haclient"),
];

/// Further rules when haresources is not used.
const PACEMAKER_RULES: [Rule; 7] = [
    (TOTEM_CLIENT, "root", ""),
    ("attrd", "hacluster", ""),
    ("cib", "hacluster", ""),
    ("crmd", "hacluster", ""),
    ("pingd", "root", ""),
    ("stonith-ng", "root", ""),
    ("stonithd", "root", ""),
];

/// Parses `stonith` or `stonith_host`.
pub(super) fn stonith(directive: &Directive) -> Result<Stonith, String> {
    let line = directive.line;
    match (directive.name.as_str(), split_word(&directive.arguments)) {
        ("stonith", (_, "")) => Err("expected TYPE FILE".into()),
        ("stonith", (plugin, file)) => {
            Ok(Stonith { line, host: None, plugin: plugin.into(), parameters: StonithParameters::File(to_path(file)) })
        }
        (_, (_, "")) => Err("expected NODE TYPE PARAMETER..., with * for all nodes".into()),
        (_, (host, rest)) => {
            let (plugin, values) = split_word(rest);
            let host = (host != "*").then(|| NodeName::new(host));
            Ok(Stonith { line, host, plugin: plugin.into(), parameters: StonithParameters::Inline(values.into()) })
        }
    }
}

/// Parses `respawn` or `failfast`.
pub(super) fn child(directive: &Directive) -> Result<Child, String> {
    let (user, command) = split_word(&directive.arguments);
    if !command.starts_with('/') {
        return Err("expected USER COMMAND, with the absolute path of the program".into());
    }
    let on_exit = if directive.name == "failfast" { OnExit::Reboot } else { OnExit::Respawn };
    Ok(Child { line: directive.line, user: user.into(), command: command.into(), on_exit })
}

/// Parses `env`.
pub(super) fn variables(directive: &Directive) -> Result<Vec<(String, String)>, String> {
    let variable = |item: &str| match item.split_once('=') {
        None | Some(("", _)) => Err("expected NAME=VALUE, without spaces or commas".to_owned()),
        Some((name, value)) => Ok((name.into(), value.into())),
    };
    list(&directive.arguments).map(variable).collect()
}

/// Reads `apiauth` and adds the built-in rules.
pub(super) fn read_apiauth(
    directives: &mut Directives<'_>,
    manager: Manager,
) -> Result<BTreeMap<String, Access>, Problem> {
    let mut rules = BTreeMap::new();
    directives.each(&["apiauth"], |directive| {
        let (client, lists) = split_word(&directive.arguments);
        if client.len() > CLIENT_NAME_MAX {
            return Err(format!("the name {client:?} has more than {CLIENT_NAME_MAX} bytes"));
        }
        let access = access(lists).ok_or("expected CLIENT and uid=USER,... or gid=GROUP,... or both")?;
        match rules.insert(client.to_owned(), access) {
            Some(_) => Err(format!("second rule for {client:?}; put all its users and groups into one line")),
            None => Ok(()),
        }
    })?;
    let further: &[Rule] = if manager == Manager::Haresources { &[] } else { &PACEMAKER_RULES };
    for &(client, users, groups) in RULES.iter().chain(further) {
        rules.entry(client.into()).or_insert_with(|| Access { users: names(users), groups: names(groups) });
    }
    Ok(rules)
}

/// Parses `uid=LIST gid=LIST`. Returns `None` for other words, or if there is no name.
fn access(text: &str) -> Option<Access> {
    let mut access = Access::default();
    for word in text.split_whitespace() {
        match word.split_once('=')? {
            ("uid", users) => access.users.extend(names(users)),
            ("gid", groups) => access.groups.extend(names(groups)),
            _ => return None,
        }
    }
    (access != Access::default()).then_some(access)
}

/// Returns the names in a list.
fn names(text: &str) -> Vec<String> {
    list(text).map(String::from).collect()
}
