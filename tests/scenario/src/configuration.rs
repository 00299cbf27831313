//! The configuration of a cluster, from a file or chosen by a seed: the model cluster, or `nodes` with a [`Custom`] CIB.

use crate::{
    agent::{Action, Pace, Role},
    custom::{Custom, Pairs},
    names::{Host, Resource},
    syntax::{self, fields, keywords, settings},
};
use core_cib_model::values::parse_timeout;
use std::time::Duration;

/// What differs between real hosts and simulated ones.
#[derive(Clone, Copy, Debug)]
pub struct Site<'a> {
    /// The address of the first remote node. The others are reached by their names.
    pub remote_address: &'a str,
    /// Whether Debian's tools read the status. With `shutdown-lock`, they can take a remote node for offline.
    pub has_reference_tools: bool,
    /// The agent of the device that cuts hosts off from their disks. The scheduler knows some by their names.
    pub storage_agent: &'a str,
}

/// The fence devices.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Devices {
    /// One device with a map of all hosts.
    Shared,
    /// One device for each host, with the parameter `plug`.
    PerHost,
    /// A first level whose device always fails, and a second one with the power switch.
    Fallback,
    /// One level with two devices: the access to the storage, which needs unfencing, and the power switch.
    Unfencing,
    /// Only the access to the storage. A fenced host keeps its power.
    Storage,
}

keywords!(Devices {
    "shared" => Shared,
    "per-host" => PerHost,
    "fallback" => Fallback,
    "unfencing" => Unfencing,
    "storage" => Storage,
});

/// What one of [`Host::REMOTES`] is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Remote {
    /// A remote node.
    Node,
    /// A guest node in its one of [`Resource::MACHINES`].
    Guest,
}

keywords!(Remote { "node" => Node, "guest" => Guest });

/// A preference of a resource, or of the remote node's connection, for a host.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Location {
    pub(crate) id: &'static str,
    pub(crate) role: Role,
    pub(crate) host: Host,
    pub(crate) score: &'static str,
}

fields!(Location { id, role, host, score });

/// A host that lacks a resource's software, and from which the resource is banned.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Gap {
    pub(crate) resource: Resource,
    pub(crate) host: Host,
    /// The exit code of probes there.
    pub(crate) code: i32,
    /// The ban's `resource-discovery`.
    pub(crate) discovery: &'static str,
}

fields!(Gap { resource, host, code, discovery });

/// Nodes, resources, fence devices and options.
///
/// The model's resources have the agent `ocf:drill:Mark`. Devices have the agent `fence_drill`. Its parameter `plug`, also called `port`, is an
/// outlet. Its parameter `kind` is `power`, `weak` (cannot turn anything off) or `storage` (cuts a host off from its disks, until `on` unfences it).
#[derive(Clone, Debug, PartialEq)]
pub struct Configuration {
    /// The hosts, unless this is the model cluster.
    pub(crate) nodes: &'static [Host],
    /// The CIB of those hosts. All other fields describe the model cluster.
    pub(crate) custom: Custom,
    pub(crate) resources: Vec<Resource>,
    /// Pairs of a resource and one that it needs on its host.
    pub(crate) dependencies: Vec<(Resource, Resource)>,
    /// Whether their constraints are written with resource sets.
    pub(crate) has_sets: bool,
    pub(crate) locations: Vec<Location>,
    pub(crate) remotes: Vec<Remote>,
    pub(crate) devices: Devices,
    pub(crate) options: Pairs,
    pub(crate) resource_defaults: Pairs,
    pub(crate) operation_defaults: Pairs,
    /// Further options of the clone of [`Resource::Each`].
    pub(crate) clone_options: Pairs,
    /// Value of the clones' option `notify`.
    pub(crate) notify: &'static str,
    /// Value of the monitors' `start-delay`.
    pub(crate) start_delay: &'static str,
    /// The `on-fail` of monitors; `None` if there are no monitors. `demote` applies only to the promoted role, and `ignore` to the other.
    pub(crate) on_fail: Option<&'static str>,
    /// The pace of all actions but monitors.
    pub(crate) pace: Pace,
    pub(crate) gap: Option<Gap>,
    /// The resource with a priority.
    pub(crate) important: Option<Resource>,
    /// An optional ordering between [`Resource::Spare`] and another resource.
    pub(crate) optional_order: Option<(Resource, Resource)>,
    /// Whether actions have their effect although they fail or time out.
    pub(crate) has_late_failures: bool,
    /// The release that simulated nodes behave as, unless it is the oldest.
    pub release: Option<&'static str>,
    /// The time that a simulated daemon needs for each event of the CIB manager, unless it is negligible.
    pub read_time: Option<Duration>,
}

settings!(Configuration {
    "nodes" => nodes,
    "resources" => resources,
    "needs" => dependencies,
    "sets" => has_sets,
    "locations" => locations,
    "remote" => remotes,
    "devices" => devices,
    "options" => options,
    "resource-defaults" => resource_defaults,
    "operation-defaults" => operation_defaults,
    "clone-options" => clone_options,
    "notify" => notify,
    "start-delay" => start_delay,
    "monitor-on-fail" => on_fail,
    "pace" => pace,
    "missing-software" => gap,
    "priority" => important,
    "optional-order" => optional_order,
    "late-failures" => has_late_failures,
    "release" => release,
    "read-time" => read_time,
});

impl Default for Configuration {
    fn default() -> Configuration {
        Configuration {
            nodes: &[],
            custom: Custom::default(),
            resources: Vec::new(),
            dependencies: Vec::new(),
            has_sets: false,
            locations: Vec::new(),
            remotes: Vec::new(),
            devices: Devices::Shared,
            options: Vec::new(),
            resource_defaults: Vec::new(),
            operation_defaults: Vec::new(),
            clone_options: Vec::new(),
            notify: "false",
            start_delay: "0",
            on_fail: Some("restart"),
            pace: Pace::QUICK,
            gap: None,
            important: None,
            optional_order: None,
            has_late_failures: false,
            release: None,
            read_time: None,
        }
    }
}

/// Returns a set of name-value pairs. Their ids begin with that of the set.
pub(crate) fn write_set(element: &str, id: &str, pairs: &[(&str, &str)]) -> String {
    let pairs = pairs.iter().map(|(name, value)| format!("<nvpair id='{id}-{name}' name='{name}' value='{value}'/>"));
    format!("<{element} id='{id}'>{}</{element}>", pairs.collect::<Vec<_>>().concat())
}

impl Configuration {
    /// Fails if the settings of a file contradict each other.
    pub(crate) fn check(&self) -> syntax::Result<()> {
        if self.is_model() && self.custom.elements.is_empty() {
            return self.check_model();
        }
        let bare = Configuration { nodes: self.nodes, custom: self.custom.clone(), ..Configuration::default() };
        if self.is_model() || *self != bare {
            return Err("use either `resources` and the model's settings, or `nodes` and then `cib`".to_owned());
        }

        let count = self.nodes.iter().filter(|host| !host.is_remote()).count();
        let is_in_order = (1..=count).zip(self.nodes).all(|(number, host)| host.name() == format!("n{number}"));
        if count < 2 || !is_in_order || self.nodes.len() > count + 1 {
            return Err("list two or more members from n1 on, and then at most one remote node".to_owned());
        }
        Ok(())
    }

    /// Fails if the model's resources would make an invalid CIB.
    fn check_model(&self) -> syntax::Result<()> {
        let place = |resource| self.resources.iter().position(|own| *own == resource);
        if place(Resource::Address).map(|index| index + 1) != place(Resource::Database) {
            return Err("`address, database` are a group: list both, in this order".to_owned());
        }
        if place(Resource::FirstShard).map(|index| index + 1) != place(Resource::SecondShard) {
            return Err("`shard:0, shard:1` are a clone: list both, in this order".to_owned());
        }
        if self.remotes.len() > Host::REMOTES.len() {
            return Err(format!("list at most {} remote nodes", Host::REMOTES.len()));
        }
        if let Some((guest, machine)) = self.guests().find(|(_, machine)| !self.resources.contains(machine)) {
            return Err(format!("the guest `{guest:?}` needs the resource `{}`: list that first", machine.id()));
        }
        let repeated = self.resources.iter().enumerate().find(|(index, resource)| place(**resource) != Some(*index));
        repeated.map_or(Ok(()), |(_, resource)| Err(format!("list `{}` only once", resource.id())))
    }

    /// Returns the exit code of a resource's probes on a host that lacks its software.
    #[must_use]
    pub fn missing_software_code(&self, resource: Resource, host: Host) -> Option<i32> {
        self.gap
            .filter(|gap| (gap.resource.primitive_id(), gap.host) == (resource.primitive_id(), host))
            .map(|gap| gap.code)
    }

    /// Returns whether actions have their effect although they fail or time out.
    #[must_use]
    pub fn has_late_failures(&self) -> bool {
        self.has_late_failures
    }

    /// Returns whether this is the model cluster.
    #[must_use]
    pub fn is_model(&self) -> bool {
        self.nodes.is_empty()
    }

    /// Returns the resources.
    #[must_use]
    pub fn resources(&self) -> &[Resource] {
        if self.is_model() { &self.resources } else { &self.custom.resources }
    }

    /// Returns the resource with an id.
    #[must_use]
    pub fn resource(&self, id: &str) -> Option<Resource> {
        self.resources().iter().copied().find(|resource| resource.id() == id)
    }

    /// Returns what the constraint with this id keeps off a host, if it is that of a [`crate::Command::Ban`].
    pub fn banned_by(&self, id: &str) -> impl Iterator<Item = (Resource, Host)> {
        let ban = id.strip_prefix("cli-ban-").and_then(|ban| ban.split_once("-on-"));
        self.resources().iter().filter_map(move |resource| {
            let (_, host) = ban.filter(|(top, _)| *top == resource.top_id())?;
            Some((*resource, Host::named(host)?))
        })
    }

    /// Returns the members, and then the remote nodes and guests.
    #[must_use]
    pub fn hosts(&self) -> &'static [Host] {
        if self.is_model() { &Host::ALL[..Host::MEMBERS.len() + self.remotes.len()] } else { self.nodes }
    }

    /// Returns the remote nodes and guests.
    #[must_use]
    pub fn remote_hosts(&self) -> &'static [Host] {
        &Host::REMOTES[..self.remotes.len()]
    }

    /// Returns each guest with its machine. A guest only has power while that runs.
    pub fn guests(&self) -> impl Iterator<Item = (Host, Resource)> {
        let all = Host::REMOTES.into_iter().zip(Resource::MACHINES).zip(&self.remotes);
        all.filter(|(_, kind)| **kind == Remote::Guest).map(|(guest, _)| guest)
    }

    /// Returns the machine of a host, or `None` if that is no guest.
    #[must_use]
    pub fn machine_of(&self, host: Host) -> Option<Resource> {
        self.guests().find(|(guest, _)| *guest == host).map(|(_, machine)| machine)
    }

    /// Returns whether any host is a guest.
    #[must_use]
    pub fn has_guest(&self) -> bool {
        self.remotes.contains(&Remote::Guest)
    }

    /// Returns whether the cluster looks for active resources. If not, whoever deletes their history starts them twice.
    #[must_use]
    pub fn has_probes(&self) -> bool {
        !self.has_option("enable-startup-probes", "false")
    }

    /// Returns whether `batch-limit` restricts the number of actions at a time.
    #[must_use]
    pub fn has_batch_limit(&self) -> bool {
        self.options.iter().any(|(name, value)| *name == "batch-limit" && *value != "0")
    }

    /// Returns the pace of an action.
    #[must_use]
    pub fn pace(&self, action: Action) -> Pace {
        if action == Action::Monitor { Pace::QUICK } else { self.pace }
    }

    /// Returns the value of an option that is a time, or `None` if it is not set.
    #[must_use]
    pub fn time_option(&self, name: &str) -> Option<Duration> {
        parse_timeout(self.option(name)?).filter(|time| !time.is_zero())
    }

    /// Returns each resource that another one needs on its host, with the role that it must have, and that other resource.
    pub(crate) fn needs(&self) -> impl Iterator<Item = ((Resource, Role), Resource)> {
        let in_group = self.resources.contains(&Resource::Database).then_some((Resource::Database, Resource::Address));
        self.dependencies.iter().copied().chain(in_group).map(|(dependent, needed)| {
            ((needed, if needed == Resource::Store { Role::Promoted } else { Role::Started }), dependent)
        })
    }

    /// Returns whether a constraint of the first CIB keeps a resource off a host.
    pub(crate) fn bans(&self, resource: Resource, host: Host) -> bool {
        self.locations.iter().any(|at| (at.id, at.host, at.score) == (resource.top_id(), host, "-INFINITY"))
            || self.gap.is_some_and(|gap| (gap.resource.top_id(), gap.host) == (resource.top_id(), host))
    }

    /// Returns whether a constraint of the first CIB draws a resource to a host.
    pub(crate) fn prefers(&self, resource: Resource, host: Host) -> bool {
        self.locations.iter().any(|at| (at.id, at.host) == (resource.top_id(), host)) && !self.bans(resource, host)
    }

    /// Returns whether a resource needs a clone whose instances can move, and has a ban or a preference. The scheduler passes that
    /// on to the instances, where it can outweigh their stickiness.
    pub(crate) fn attracts_instances(&self, resource: Resource) -> bool {
        let can_move = |clone| Resource::SHARDS.contains(&clone) || self.clone_max(clone).is_some();
        let is_steered = |host: &Host| self.bans(resource, *host) || self.prefers(resource, *host);
        self.dependencies.iter().any(|(dependent, needed)| *dependent == resource && can_move(*needed))
            && self.hosts().iter().any(is_steered)
    }

    /// Returns on how many of these hosts a clone runs in a healthy cluster.
    pub(crate) fn instance_count(&self, resource: Resource, hosts: &[Host]) -> usize {
        let allowed = hosts.iter().filter(|host| !self.bans(resource, **host)).count();
        self.clone_max(resource).map_or(allowed, |max| max.min(allowed))
    }

    /// Returns the limit for the instances of a clone that has one. They can move like primitives.
    pub(crate) fn clone_max(&self, resource: Resource) -> Option<usize> {
        if let Resource::Custom(definition) = resource {
            return definition.clone_max;
        }
        let (_, max) =
            self.clone_options.iter().find(|(name, _)| resource == Resource::Each && *name == "clone-max")?;
        max.parse().ok()
    }

    /// Returns whether a host must be unfenced before resources start there.
    pub(crate) fn has_unfencing(&self) -> bool {
        matches!(self.devices, Devices::Unfencing | Devices::Storage)
    }

    /// Returns whether an option of the cluster or a default of resources has this value.
    #[must_use]
    pub fn has_option(&self, name: &str, value: &str) -> bool {
        self.option(name) == Some(value)
    }

    fn option(&self, name: &str) -> Option<&'static str> {
        let pacemaker_default = [("resource-stickiness", "0")];
        let own = self.options.iter().chain(&self.resource_defaults).chain(&self.custom.options);
        own.chain(&pacemaker_default).find(|(own, _)| *own == name).map(|(_, value)| *value)
    }

    /// Returns whether the cluster may try to connect to a lost remote node for ever.
    #[must_use]
    pub fn connects_for_ever(&self) -> bool {
        let endless = [("start-failure-is-fatal", "false"), ("migration-threshold", "0"), ("failure-timeout", "20s")];
        endless.iter().any(|(name, value)| self.has_option(name, value))
    }

    /// Returns whether a group or constraints connect two resources, or they are the same.
    #[must_use]
    pub fn are_related(&self, one: Resource, other: Resource) -> bool {
        let root = |resource: Resource| {
            let needed = self.dependencies.iter().find(|(dependent, _)| dependent.top_id() == resource.top_id());
            needed.map_or(resource, |(_, needed)| *needed).top_id()
        };
        root(one) == root(other)
    }

    /// Returns the CIB with which each member starts.
    #[must_use]
    pub fn cib(&self, site: Site<'_>) -> String {
        if !self.is_model() {
            return format!(
                "<cib crm_feature_set='3.16.1' validate-with='pacemaker-3.9' admin_epoch='0' epoch='1' num_updates='0'>{}<status/></cib>",
                self.custom.write()
            );
        }

        // tests share the processors, and their load must not slow the cluster down
        let mut options = [&[("load-threshold", "0%")], &self.options[..]].concat();
        if site.has_reference_tools && !self.remotes.is_empty() {
            options.retain(|(name, _)| *name != "shutdown-lock");
        }
        let timeout = format!("{}s", Pace::QUICK.timeout.as_secs());
        let operation_defaults = [&[("timeout", timeout.as_str())], &self.operation_defaults[..]].concat();
        format!(
            "<cib crm_feature_set='3.16.1' validate-with='pacemaker-3.9' admin_epoch='1' epoch='1' num_updates='0'>\
             <configuration><crm_config>{}</crm_config><nodes/><resources>{}{}</resources><constraints>{}</constraints>{}\
             <rsc_defaults>{}</rsc_defaults><op_defaults>{}</op_defaults></configuration><status/></cib>",
            write_set("cluster_property_set", "cib-bootstrap-options", &options),
            self.write_devices(site),
            self.write_resources(site),
            self.write_constraints(),
            self.write_levels(),
            write_set("meta_attributes", "rsc-options", &self.resource_defaults),
            write_set("meta_attributes", "op-options", &operation_defaults),
        )
    }

    /// Returns the primitives of the fence devices.
    fn write_devices(&self, site: Site<'_>) -> String {
        let device = |id: &str, kind: &str, hosts: &[(&str, &str)]| {
            let parameters = [&[("kind", kind)], hosts].concat();
            let provides: &[_] = if kind == "storage" { &[("provides", "unfencing")] } else { &[] };
            let agent = if kind == "storage" { site.storage_agent } else { "fence_drill" };
            format!(
                "<primitive id='{id}' class='stonith' type='{agent}'>{}{}\
                 <operations><op id='{id}-monitor' name='monitor' interval='60s'/></operations></primitive>",
                write_set("instance_attributes", &format!("{id}-instance_attributes"), &parameters),
                write_set("meta_attributes", &format!("{id}-meta_attributes"), provides),
            )
        };
        let hosts: Vec<Host> = self.hosts().iter().copied().filter(|host| self.machine_of(*host).is_none()).collect();
        let map: Vec<String> = hosts.iter().map(|host| format!("{}:{}", host.name(), host.outlet())).collect();
        let shared = |kind: &str| device(kind, kind, &[("pcmk_host_map", &map.join(";"))]);
        let own = |host: &Host| {
            device(
                &format!("power-{}", host.name()),
                "power",
                &[("pcmk_host_list", host.name()), ("plug", host.outlet())],
            )
        };
        match self.devices {
            Devices::Shared => shared("power"),
            Devices::PerHost => hosts.iter().map(own).collect(),
            Devices::Fallback => shared("weak") + &shared("power"),
            Devices::Unfencing => shared("storage") + &shared("power"),
            Devices::Storage => shared("storage"),
        }
    }

    /// Returns the fencing levels, if there are any.
    fn write_levels(&self) -> String {
        let levels: &[&str] = match self.devices {
            Devices::Shared | Devices::PerHost | Devices::Storage => return String::new(),
            Devices::Fallback => &["weak", "power"],
            Devices::Unfencing => &["storage,power"],
        };
        let levels = (1..).zip(levels).map(|(index, devices)| {
            format!("<fencing-level id='level-{index}' target-pattern='.*' index='{index}' devices='{devices}'/>")
        });
        format!("<fencing-topology>{}</fencing-topology>", levels.collect::<Vec<_>>().concat())
    }

    /// Returns the operations of a resource: a monitor for each role, and the timeouts of its other actions.
    fn write_operations(&self, resource: Resource) -> String {
        let id = resource.primitive_id();
        let roles: &[Role] =
            if resource == Resource::Store { &[Role::Started, Role::Promoted] } else { &[Role::Started] };
        let monitors = roles.iter().filter_map(|role| {
            let (interval, delay) = (role.monitor_interval().as_secs(), self.start_delay);
            let (on_fail, role) = match (self.on_fail?, role) {
                // a failed demotion would be ignored, too
                ("ignore", Role::Promoted) => ("restart", "role='Promoted'"),
                (on_fail, Role::Promoted) => (on_fail, "role='Promoted'"),
                ("demote", _) => ("restart", ""),
                (on_fail, _) => (on_fail, ""),
            };
            Some(format!(
                "<op id='{id}-monitor-{interval}' name='monitor' interval='{interval}s' start-delay='{delay}' on-fail='{on_fail}' {role}/>"
            ))
        });
        let others =
            Action::ALL.into_iter().filter(|action| self.pace(*action) != Pace::QUICK && resource.has(*action));
        let others = others.map(|action| {
            let (name, timeout) = (action.name(), self.pace.timeout.as_secs());
            format!("<op id='{id}-{name}' name='{name}' interval='0' timeout='{timeout}s'/>")
        });
        monitors.chain(others).collect()
    }

    /// Returns the primitive of a resource.
    fn write_primitive(&self, resource: Resource) -> String {
        let id = resource.primitive_id();
        let parameters = [("generation", "0"), ("note", "0")];
        let parameters = write_set("instance_attributes", &format!("{id}-instance_attributes"), &parameters);
        let mut options = vec![("allow-migrate", "true")];
        if let Some((guest, _)) = self.guests().find(|(_, machine)| *machine == resource) {
            options.extend([("remote-node", guest.name()), ("remote-allow-migrate", "true")]);
        }
        let options = if resource.has(Action::MigrateTo) {
            write_set("meta_attributes", &format!("{id}-meta_attributes"), &options)
        } else {
            String::new()
        };
        let is_important = self.important == Some(resource);
        let priority = is_important.then(|| write_set("meta_attributes", &format!("{id}-rank"), &[("priority", "10")]));
        let options = options + &priority.unwrap_or_default();
        let (agent, operations) = (resource.agent(), self.write_operations(resource));
        format!("<primitive id='{id}' {agent}>{parameters}{options}<operations>{operations}</operations></primitive>")
    }

    /// Returns the resources and the connections of remote nodes.
    fn write_resources(&self, site: Site<'_>) -> String {
        let mut parts = Vec::new();
        for resource in self.resources.iter().copied() {
            let (id, primitive) = (resource.top_id(), self.write_primitive(resource));
            parts.push(match resource {
                Resource::Address => format!("<group id='{id}'>{primitive}"),
                Resource::Database => format!("{primitive}</group>"),
                Resource::SecondShard => continue,
                Resource::Each | Resource::Store | Resource::FirstShard => {
                    let own: &[_] = match resource {
                        Resource::Each => &self.clone_options,
                        Resource::Store => &[("promotable", "true")],
                        _ => &[("globally-unique", "true"), ("clone-max", "2"), ("clone-node-max", "2")],
                    };
                    let options = [&[("interleave", "true"), ("notify", self.notify)], own].concat();
                    let options = write_set("meta_attributes", &format!("{id}-meta_attributes"), &options);
                    format!("<clone id='{id}'>{options}{primitive}</clone>")
                }
                _ => primitive,
            });
        }
        for host in self.remote_hosts().iter().filter(|host| self.machine_of(**host).is_none()) {
            let id = host.name();
            let server = if *host == Host::REMOTE { site.remote_address } else { id };
            parts.push(format!(
                "<primitive id='{id}' class='ocf' provider='pacemaker' type='remote'>{}\
                 <operations><op id='{id}-monitor' name='monitor' interval='10s'/></operations></primitive>",
                write_set("instance_attributes", &format!("{id}-instance_attributes"), &[("server", server)])
            ));
        }
        parts.concat()
    }

    /// Returns the constraints.
    fn write_constraints(&self) -> String {
        let mut parts = Vec::new();
        for (dependent, needed) in &self.dependencies {
            let (role, action) =
                if *needed == Resource::Store { ("Promoted", "promote") } else { ("Started", "start") };
            let (dependent, needed) = (dependent.top_id(), needed.top_id());
            parts.push(if self.has_sets {
                let set = |id: &str, rsc: &str, setting: &str| {
                    format!("<resource_set id='{dependent}-{id}' {setting}><resource_ref id='{rsc}'/></resource_set>")
                };
                format!(
                    "<rsc_colocation id='{dependent}-with' score='INFINITY'>{}{}</rsc_colocation>\
                     <rsc_order id='{dependent}-after'>{}{}</rsc_order>",
                    set("follower", dependent, ""),
                    set("leader", needed, &format!("role='{role}'")),
                    set("first", needed, &format!("action='{action}'")),
                    set("then", dependent, "action='start'"),
                )
            } else {
                format!(
                    "<rsc_colocation id='{dependent}-with' rsc='{dependent}' with-rsc='{needed}' with-rsc-role='{role}' \
                     score='INFINITY'/><rsc_order id='{dependent}-after' first='{needed}' first-action='{action}' \
                     then='{dependent}' then-action='start'/>"
                )
            });
        }
        if let Some([first, then]) = self.optional_order.map(|(first, then)| [first.top_id(), then.top_id()]) {
            parts.push(format!("<rsc_order id='rather' first='{first}' then='{then}' kind='Optional'/>"));
        }
        if let Some(Gap { resource, host, discovery, .. }) = self.gap {
            let id = resource.top_id();
            parts.push(format!(
                "<rsc_location id='gap' rsc='{id}' node='{host:?}' score='-INFINITY' resource-discovery='{discovery}'/>"
            ));
        }
        for Location { id, role, host, score } in &self.locations {
            let attribute = if *role == Role::Promoted { "role='Promoted'" } else { "" };
            parts.push(format!(
                "<rsc_location id='{id}-{role:?}-on-{host:?}' rsc='{id}' {attribute} node='{host:?}' score='{score}'/>"
            ));
        }
        parts.concat()
    }
}
