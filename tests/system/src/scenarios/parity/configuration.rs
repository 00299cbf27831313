//! A scenario's services and settings, and the CIB configuration that follows from them.

use std::collections::BTreeSet;
use testkit::lan;

/// The names of the members. A cluster has the first ones.
pub(super) const MEMBERS: &[&str] = &["n1", "n2", "n3", "n4", "n5", "n6", "n7", "n8"];

/// The name of the remote node.
pub(super) const REMOTE: &str = "far";

/// Names and values, as in an attribute set.
type Pairs<'a> = &'a [(&'a str, &'a str)];

/// Something that users run on a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Service {
    Web,
    Group,
    Database,
    Vm,
    Guest,
    Bundle,
    Unit,
}

impl Service {
    /// Returns the id of its outermost resource, which constraints name.
    pub(super) fn id(self) -> &'static str {
        match self {
            Service::Group => "site",
            Service::Database => "db-clone",
            Service::Bundle => "box",
            _ => self.primitive(),
        }
    }

    /// Returns the id of the primitive that fails, changes or is slow.
    pub(super) fn primitive(self) -> &'static str {
        match self {
            Service::Web => "web",
            Service::Group => "fs",
            Service::Database => "db",
            Service::Vm => "vm",
            Service::Guest => "guest-vm",
            Service::Bundle => "shop",
            Service::Unit => "mail",
        }
    }
}

/// What a fenced node loses.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Fencing {
    #[default]
    Power,
    Disks,
    DisksAndPower,
}

/// A user's configuration that runs only stubs.
#[derive(Clone, Debug)]
pub(super) struct Real {
    pub(super) members: usize,
    /// The names that they have in the user's cluster.
    pub(super) names: Vec<String>,
    /// What the rehearsal has replaced.
    pub(super) notes: Vec<String>,
    /// The `configuration` element.
    pub(super) xml: String,
    pub(super) tickets: BTreeSet<String>,
    /// The id of the first primitive that is no fence device.
    pub(super) first_primitive: String,
}

/// What a cluster is configured with. Settings apply to the first service, the subject.
#[derive(Clone, Debug, Default)]
pub(super) struct Configuration {
    pub(super) members: usize,
    /// A user's configuration, which replaces all services and settings.
    pub(super) real: Option<Real>,
    pub(super) services: Vec<Service>,
    /// The node that the subject prefers. Other services prefer the last member.
    pub(super) home: &'static str,
    pub(super) has_remote: bool,
    /// The timeout for connecting to the remote node, unless it is the usual one.
    pub(super) connection_timeout: Option<&'static str>,
    pub(super) has_alerts: bool,
    pub(super) fencing: Fencing,
    pub(super) options: Vec<(&'static str, &'static str)>,

    /// The subject's meta-attributes.
    pub(super) meta: Vec<(&'static str, &'static str)>,
    /// The `on-fail` of the subject's monitor.
    pub(super) on_fail: Option<&'static str>,
    /// The XML of further resources and constraints.
    pub(super) resources: String,
    pub(super) constraints: String,
}

fn attribute_set(element: &str, id: &str, pairs: Pairs) -> String {
    let pairs: Vec<String> =
        pairs.iter().map(|(name, value)| format!("<nvpair id='{id}-{name}' name='{name}' value='{value}'/>")).collect();
    format!("<{element} id='{id}'>{}</{element}>", pairs.concat())
}

fn meta(id: &str, pairs: Pairs) -> String {
    attribute_set("meta_attributes", &format!("{id}-meta"), pairs)
}

pub(super) fn parameters(id: &str, pairs: Pairs) -> String {
    attribute_set("instance_attributes", &format!("{id}-parameters"), pairs)
}

/// Returns a primitive. Each of `operations` has the XML attributes of one operation.
fn primitive(id: &str, agent: &str, content: &str, operations: &[&str]) -> String {
    let operations: Vec<String> =
        (0..).zip(operations).map(|(number, operation)| format!("<op id='{id}-op{number}' {operation}/>")).collect();
    format!("<primitive id='{id}' {agent}>{content}<operations>{}</operations></primitive>", operations.concat())
}

const AGENT: &str = "class='ocf' provider='drill' type='Mark'";
const MONITOR: &str = "name='monitor' interval='4s' timeout='30s'";
const START: &str = "name='start' interval='0' timeout='180s'";

/// An alert for all kinds of events, with everything that reaches its agent's environment.
const ALERTS: &str = "<alerts><alert id='mail' path='/usr/sbin/scenario-alert'>\
    <select><select_nodes/><select_fencing/><select_resources/><select_attributes/></select>\
    <instance_attributes id='mail-parameters'><nvpair id='mail-sender' name='alert_sender' value='cluster'/></instance_attributes>\
    <recipient id='mail-recipient' value='operators'/></alert></alerts>";

/// Returns a primitive whose monitor is not due during a run.
pub(super) fn quiet(id: &str) -> String {
    primitive(id, AGENT, "", &["name='monitor' interval='1h' timeout='180s'", START])
}

/// Returns a primitive of the suite's agent, with the usual operations.
pub(super) fn plain(id: &str, content: &str) -> String {
    primitive(id, AGENT, content, &[MONITOR, START])
}

pub(super) fn location(resource: &str, node: &str, score: &str) -> String {
    format!("<rsc_location id='{resource}-{node}-{score}' rsc='{resource}' node='{node}' score='{score}'/>")
}

/// Returns a constraint that keeps a resource off the nodes that match an expression, given as its XML attributes.
pub(super) fn ban_where(id: &str, resource: &str, expression: &str) -> String {
    format!(
        "<rsc_location id='{id}' rsc='{resource}'><rule id='{id}-rule' score='-INFINITY'>\
         <expression id='{id}-expression' {expression}/></rule></rsc_location>"
    )
}

/// Returns a constraint that keeps a resource off remote nodes and guests.
pub(super) fn on_members_only(resource: &str) -> String {
    ban_where(&format!("{resource}-members"), resource, "attribute='#kind' operation='ne' value='cluster'")
}

/// Returns a location constraint that also forbids probes.
pub(super) fn without_discovery(constraint: &str) -> String {
    constraint.replace("<rsc_location ", "<rsc_location resource-discovery='never' ")
}

impl Configuration {
    pub(super) fn member_names(&self) -> &'static [&'static str] {
        &MEMBERS[..self.members]
    }

    pub(super) fn last_member(&self) -> &'static str {
        self.member_names()[self.members - 1]
    }

    /// Returns the member that runs the resource `other`, on which nothing depends.
    pub(super) fn bystander(&self) -> &'static str {
        self.member_names()[self.members - 2]
    }

    /// Returns the member that the subject fails over to.
    pub(super) fn spare(&self) -> &'static str {
        if self.home == "n1" { "n2" } else { "n1" }
    }

    /// Returns constraints that rank all members for a resource, so that no placement depends on timing.
    pub(super) fn preferences(&self, resource: &str, home: &str) -> String {
        let others = self.member_names().iter().copied().filter(|name| *name != home);
        let ranked = [home].into_iter().chain(others).zip(["400", "300", "200", "100"]);
        ranked.map(|(node, score)| location(resource, node, score)).collect()
    }

    fn service_xml(&self, service: Service, is_subject: bool) -> String {
        let id = service.primitive();
        let settings = if is_subject { &self.meta[..] } else { &[] };
        let meta = |own: Pairs| meta(service.id(), &[own, settings].concat());
        let on_fail = match self.on_fail {
            Some(policy) if is_subject => format!("on-fail='{policy}'"),
            _ => String::new(),
        };
        let monitor = format!("{MONITOR} {on_fail}");
        let main = |content: &str| primitive(id, AGENT, content, &[&monitor, START]);

        match service {
            Service::Web => main(&meta(&[])),
            Service::Group => {
                let address = plain("ip", &parameters("ip", &[("ip", &lan::address(99, 0).to_string())]));
                format!("<group id='site'>{}{}{address}{}</group>", meta(&[]), main(""), plain("app", ""))
            }
            Service::Database => {
                let promoted = format!("name='monitor' interval='3s' timeout='30s' role='Promoted' {on_fail}");
                let operations = [MONITOR, &promoted, START, "name='promote' interval='0' timeout='180s'"];
                let meta = meta(&[("promotable", "true"), ("notify", "true")]);
                format!("<clone id='db-clone'>{meta}{}</clone>", primitive(id, AGENT, "", &operations))
            }
            Service::Vm => {
                let operations = [&monitor, START, "name='migrate_to' interval='0' timeout='180s'"];
                primitive(id, AGENT, &meta(&[("allow-migrate", "true")]), &operations)
            }
            Service::Guest => {
                let meta = meta(&[("remote-node", "guest"), ("remote-addr", "127.0.0.1"), ("remote-port", "3122")]);
                main(&(meta + &parameters(id, &[("guest", "guest")]))) + &plain("inside", "")
            }
            Service::Bundle => format!(
                "<bundle id='box'><podman image='shop' network='host' replicas='1'/><network control-port='3121'/>{}{}</bundle>",
                meta(&[]),
                main("")
            ),
            Service::Unit => primitive(id, "class='systemd' type='mail'", &meta(&[]), &[&monitor]),
        }
    }

    fn placement_xml(&self, service: Service, home: &str) -> String {
        let id = service.id();
        match service {
            // Promotion scores rank the database's nodes.
            Service::Database => on_members_only(id),
            Service::Guest => {
                let inside = ban_where("inside-guest", "inside", "attribute='#uname' operation='ne' value='guest'");
                self.preferences(id, home) + &on_members_only(id) + &inside
            }
            Service::Unit => self.preferences(id, home) + &without_discovery(&on_members_only(id)),
            Service::Bundle => self.preferences(id, home) + &location(id, REMOTE, "-INFINITY"),
            _ => self.preferences(id, home),
        }
    }

    /// Returns the fence devices, and the topology that combines them.
    fn fencing_xml(&self) -> (String, String) {
        const DEVICE: &str = "class='stonith' type='fence_drill'";
        let nodes = self.member_names().iter().chain(&[REMOTE]);
        let outlets: Vec<String> = nodes.zip(1..).map(|(node, number)| format!("{node}:outlet{number}")).collect();
        let outlets = ("pcmk_host_map", &*outlets.join(";"));

        let power = |id| primitive(id, DEVICE, &parameters(id, &[outlets]), &[]);
        let disk = |id| {
            let content = parameters(id, &[outlets, ("kind", "storage")]) + &meta(id, &[("provides", "unfencing")]);
            primitive(id, DEVICE, &content, &[])
        };
        let level = "<fencing-level id='all' target-pattern='n.|far' index='1' devices='disk,power'/>";

        // Constraints name the last device, whatever it cuts.
        match self.fencing {
            Fencing::Power => (power("power"), String::new()),
            Fencing::Disks => (disk("power"), String::new()),
            Fencing::DisksAndPower => {
                (power("power") + &disk("disk"), format!("<fencing-topology>{level}</fencing-topology>"))
            }
        }
    }

    /// Returns the `configuration` element.
    pub(super) fn to_xml(&self) -> String {
        if let Some(real) = &self.real {
            return real.xml.clone();
        }

        let (mut resources, topology) = self.fencing_xml();
        let mut constraints = self.preferences("power", self.bystander());

        if self.has_remote {
            // A client's host lies between the members and the remote node.
            let server = lan::address(self.members + 1, 0).to_string();
            let start = format!("name='start' interval='0' timeout='{}'", self.connection_timeout.unwrap_or("12s"));
            let operations = ["name='monitor' interval='4s' timeout='10s'", &start];
            let agent = "class='ocf' provider='pacemaker' type='remote'";
            resources += &primitive(REMOTE, agent, &parameters(REMOTE, &[("server", &server)]), &operations);
            constraints += &self.preferences(REMOTE, self.last_member());
        }

        for (index, service) in self.services.iter().enumerate() {
            resources += &self.service_xml(*service, index == 0);
            constraints += &self.placement_xml(*service, if index == 0 { self.home } else { self.last_member() });
        }
        resources += &(plain("other", "") + &self.resources);
        constraints += &(self.preferences("other", self.bystander()) + &self.constraints);

        let usual = [("dc-deadtime", "10s"), ("cluster-delay", "10s"), ("stonith-action", "off")];
        let options =
            attribute_set("cluster_property_set", "cib-bootstrap-options", &[&usual[..], &self.options].concat());
        let alerts = if self.has_alerts { ALERTS } else { "" };
        format!(
            "<configuration><crm_config>{options}</crm_config><resources>{resources}</resources>\
             <constraints>{constraints}</constraints>{topology}{alerts}</configuration>"
        )
    }
}
