//! Chooses an agent and its parameters for each resource of haresources.
//!
//! Most of Heartbeat's scripts only wrap an OCF agent, which pacemaker can call directly. All that is not understood
//! exactly keeps its script, under the agent `ocf:systole:haresource`.

use crate::config::{Problem, Resource, Resources};
use crate::convert::input::{Options, Script, System};
use crate::convert::primitive::{Agent, Group, Parameters, Primitive, check_text, parameters};
use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};

/// The function by which a wrapper differs from an operator's script of the same name.
const WRAPPER_MARK: &str = "ra_execocf";
/// Maximum length of an id without its number. Agents use ids in the names of files.
const ID_MAX: usize = 56;

/// Wrappers that pass their arguments on in order, with the names of the parameters.
const WRAPPERS: [(&str, &[&str]); 17] = [
    ("Delay", &["startdelay", "stopdelay"]),
    ("Filesystem", &["device", "directory", "fstype", "options"]),
    ("ICP", &["driveid", "device"]),
    ("IPsrcaddr", &["ipaddress"]),
    ("IPv6addr", &["ipv6addr", "cidr_netmask", "nic"]),
    ("LVM", &["volgrpname"]),
    ("LinuxSCSI", &["scsi"]),
    ("MailTo", &["email", "subject"]),
    ("Raid1", &["raidconf", "raiddev"]),
    ("SendArp", &["ip", "nic"]),
    ("ServeRAID", &["serveraid", "mergegroup"]),
    ("WinPopup", &["hostfile"]),
    ("Xinetd", &["service"]),
    ("apache", &["configfile"]),
    ("db2", &["instance"]),
    ("ids", &["informixdir", "informixserver", "onconfig"]),
    ("portblock", &["protocol", "portno", "action"]),
];

/// Returns one group for the lines of each node: Heartbeat starts them in order and moves them together. Adds notes about
/// resources that need a look.
pub(crate) fn groups(
    resources: &Resources,
    options: &Options,
    system: &dyn System,
    notes: &mut Vec<Problem>,
) -> Result<Vec<Group>, Problem> {
    check_options(resources, options)?;
    let mut ids = Ids::default();
    let mut lines = BTreeMap::new();
    let mut groups = Vec::<Group>::new();
    for group in resources.groups() {
        let mut members = Vec::new();
        for resource in group.resources() {
            let problem = |reason: String| resources.problem(group, format!("{}: {reason}", resource.script()));
            let instance = instance_name(resource);
            let id = ids.assign(instance.clone().unwrap_or_else(|| descriptive_name(resource)));
            let (primitive, note) = primitive(id, resource, options, system).map_err(problem)?;
            notes.extend(note.map(problem));
            if let Some(line) = lines.insert(resource.as_str(), group.line()) {
                notes.push(problem(format!("line {line} has the same resource; keep one in the CIB, or clone it")));
            } else if instance.is_some_and(|instance| instance != primitive.id) {
                notes.push(problem(format!("pacemaker may not see that {} runs; check the preview", primitive.id)));
            }
            members.push(primitive);
        }
        if let Some(index) = groups.iter().position(|earlier| earlier.node == *group.node()) {
            groups[index].members.extend(members);
            let note = format!(
                "this line continues group-{}, so it now stops before the earlier lines, and with them if one fails",
                index + 1
            );
            notes.push(resources.problem(group, note));
        } else {
            groups.push(Group { node: group.node().clone(), members });
        }
    }
    Ok(groups)
}

/// Fails if an option names a script that is not used. A typing error would leave the intended script unprotected.
fn check_options(resources: &Resources, options: &Options) -> Result<(), Problem> {
    let scripts = || resources.groups().iter().flat_map(|group| group.resources()).map(Resource::script);
    let mut named = options.kept_scripts.iter().chain(&options.scripts_without_status);
    match named.find(|name| !scripts().any(|script| script == *name)) {
        Some(name) => Err(Problem::new("haresources", None, format!("no resource has the script {name:?}"))),
        None => Ok(()),
    }
}

/// Returns a resource for pacemaker, and perhaps a note about it.
fn primitive(
    id: String,
    resource: &Resource,
    options: &Options,
    system: &dyn System,
) -> Result<(Primitive, Option<String>), String> {
    check_text(resource.as_str())?;
    let name = resource.script().to_owned();
    let arguments: Vec<_> = resource.arguments().collect();
    let script = system.script(&name).ok_or("no executable script in resource.d or /etc/init.d; convert on a node")?;
    let has_status = !options.scripts_without_status.contains(&name);
    let may_replace = has_status && !options.kept_scripts.contains(&name);
    if may_replace
        && matches!(&script, Script::Resource(text) if text.contains(WRAPPER_MARK))
        && let Some((name, parameters)) = unwrap(&name, &arguments)
    {
        return Ok((Primitive { id, agent: Agent::Ocf { provider: "heartbeat", name }, parameters }, None));
    }
    if may_replace && matches!(script, Script::Init) && arguments.is_empty() && !name.contains('/') {
        let note = format!("status must exit with 0 if it runs and with 3 if not; otherwise use --keep-script {name}");
        return Ok((Primitive { id, agent: Agent::Lsb(name), parameters: Parameters::new() }, Some(note)));
    }
    let mut parameters = parameters([("script", name.as_str())]);
    parameters.extend((!arguments.is_empty()).then(|| ("arguments".into(), arguments.join(" "))));
    let note = if has_status {
        format!("keep this script; its status will be called often, and if that is harmful, use --no-status {name}")
    } else {
        let marker = format!("/run/haresource-{id}");
        parameters.push(("marker".into(), marker.clone()));
        format!("keep this script; it is not monitored; before step 2, run this where its group is: touch {marker}")
    };
    Ok((Primitive { id, agent: Agent::Ocf { provider: "systole", name: "haresource" }, parameters }, Some(note)))
}

/// Returns the agent behind a wrapper with its parameters, or `None` if the wrapper or its arguments are not known.
fn unwrap(script: &str, arguments: &[&str]) -> Option<(&'static str, Parameters)> {
    let values = match (script, arguments) {
        ("IPaddr" | "IPaddr2", [text]) => return Some(("IPaddr2", address(script, text)?)),
        ("IPv6addr" | "SendArp", [text]) => text.split('/').collect(),
        ("IPv6addr" | "SendArp", _) => return None,
        _ => arguments.to_vec(),
    };
    let &(agent, names) = WRAPPERS.iter().find(|(agent, names)| *agent == script && values.len() <= names.len())?;
    // Delay would sleep in each monitor, too.
    let further = (agent == "Delay").then_some(("mondelay", "0"));
    Some((agent, parameters(names.iter().copied().zip(values).chain(further))))
}

/// Parses `ADDRESS/NETMASK/INTERFACE/BROADCAST`, where all but the first part are optional.
fn address(script: &str, text: &str) -> Option<Parameters> {
    let mut parts = text.split('/').filter(|part| !part.is_empty()).peekable();
    let ip = parts.next()?;
    // The wrapper IPaddr2 moves the address away from the loopback interface, as a director of LVS needs it.
    let is_for_lvs = ip.parse::<IpAddr>().ok()?.is_ipv4() && script == "IPaddr2";
    let prefix = parts.next_if(|part| prefix_length(part).is_some()).and_then(prefix_length).map(|n| n.to_string());
    let values = [
        ("ip", Some(ip)),
        ("cidr_netmask", prefix.as_deref()),
        ("nic", parts.next_if(|part| !part.starts_with(|c: char| c.is_ascii_digit()))),
        ("broadcast", parts.next_if(|part| part.parse::<Ipv4Addr>().is_ok())),
        ("lvs_support", is_for_lvs.then_some("true")),
    ];
    parts.next().is_none().then(|| parameters(values.into_iter().filter_map(|(name, value)| Some((name, value?)))))
}

/// Parses a netmask, as a number of bits or with dots.
fn prefix_length(text: &str) -> Option<u32> {
    match text.parse::<Ipv4Addr>().map(u32::from) {
        Ok(mask) => (mask.leading_ones() == mask.count_ones()).then_some(mask.count_ones()),
        Err(_) => text.parse().ok().filter(|bits| *bits <= 128),
    }
}

/// Returns the id that the wrapper gives to an agent which keeps its state in a file named after the id. With another
/// id, pacemaker would start the resource again, and restart all that follow it.
fn instance_name(resource: &Resource) -> Option<String> {
    let arguments: Vec<_> = resource.arguments().collect();
    match resource.script() {
        name @ ("MailTo" | "WinPopup") => Some(name.into()),
        "Delay" => Some(format!("Delay_{}", arguments.first().unwrap_or(&"10"))),
        "SendArp" => Some(format!("SendArp_{}", arguments.first()?.split('/').next()?)),
        "portblock" => Some(format!("portblock_{}", arguments.join("_"))),
        _ => None,
    }
}

/// Returns the script's name with the argument that tells its resources apart.
fn descriptive_name(resource: &Resource) -> String {
    let script = resource.script();
    let argument = match script {
        "Filesystem" => resource.arguments().nth(1),
        "IPaddr" | "IPaddr2" | "IPv6addr" => resource.arguments().next().and_then(|text| text.split('/').next()),
        _ => resource.arguments().next(),
    };
    argument.map_or(script.into(), |argument| format!("{script}_{}", argument.trim_matches('/')))
}

/// How often each id was wanted.
#[derive(Default)]
struct Ids(BTreeMap<String, usize>);

impl Ids {
    /// Returns a unique id like `name`. Its hyphens are replaced, so it differs from all ids that the CIB adds.
    fn assign(&mut self, mut name: String) -> String {
        if !name.starts_with(|c: char| c.is_ascii_alphabetic()) {
            name.insert(0, '_');
        }
        let plain = |c: char| if c.is_ascii_alphanumeric() || c == '.' { c } else { '_' };
        let id: String = name.chars().map(plain).take(ID_MAX).collect();
        match *self.0.entry(id.clone()).and_modify(|count| *count += 1).or_insert(1) {
            1 => id,
            count => format!("{id}-no{count}"),
        }
    }
}
