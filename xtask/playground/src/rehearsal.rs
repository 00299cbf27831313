//! Turns a user's CIB into one that runs nothing but stubs.
//!
//! OCF and fence agents keep their names, and `files/stubs.sh` replaces their files. This module rewrites whatever Pacemaker would
//! run in another way: other agent classes, alerts, bundles, remote connections and the watchdog.

use super::setup::{CLUSTER_NAME, Kind, Node, Setup};
use core_cib_model::status::names;
use core_types::paths::{FENCE_AGENTS, OCF_AGENTS};
use core_xml::{Document, Element, Form, Limits};
use std::collections::BTreeSet;
use xtask::Result;

/// Maximum number of nodes, remote and guest nodes included.
const NODES_MAX: usize = 32;

/// The node attribute that replaces `#kind`, because all nodes of a rehearsal are cluster nodes.
const KIND: &str = "playground-kind";

/// Beginnings of the transient attributes that describe what was going on, rather than what a node is.
const HISTORY: [&str; 7] = ["#", "fail-count-", "last-failure-", "master-", "probe_complete", "shutdown", "terminate"];

/// Returns the playground for a valid CIB.
pub fn plan(cib: &str) -> Result<Setup> {
    let mut cib = Rewriter::new(cib)?;

    let nodes = cib.find_nodes()?;
    cib.rewrite_nodes(&nodes);
    cib.replace_bundles();
    cib.replace_watchdog();
    cib.replace_remote_nodes(&nodes);
    cib.replace_alerts();
    let stubs = cib.replace_agents();

    let name = cib.value(cib.section("crm_config"), "cluster-name");
    let cluster_name = safe_name(name.unwrap_or(CLUSTER_NAME));
    let Rewriter { cib, notes, .. } = cib;
    Ok(Setup { cluster_name, nodes, cib: cib.text(cib.root(), Form::Formatted), stubs: Some(stubs), notes })
}

/// Returns a name that is one component of a path, and one word for a shell.
fn safe_name(name: &str) -> String {
    let name = name.replace(|letter: char| !letter.is_ascii_alphanumeric() && !"._-@".contains(letter), "_");
    if name.is_empty() || name.starts_with(['.', '-']) { format!("_{name:.199}") } else { format!("{name:.200}") }
}

/// Returns whether an OCF agent is the connection to a remote node, which the controller runs itself.
fn is_connection(provider: &str, agent: &str) -> bool {
    provider.eq_ignore_ascii_case("pacemaker") && agent.eq_ignore_ascii_case("remote")
}

/// A CIB that is being searched and changed. The parity suite uses it, too.
pub struct Rewriter {
    /// The CIB with the changes so far.
    pub cib: Document,
    notes: Vec<String>,
    /// The number in the id of the last new element.
    last_id: usize,
}

impl Rewriter {
    /// Parses a CIB.
    pub fn new(cib: &str) -> Result<Rewriter> {
        let cib = Document::parse(cib, Limits::default()).map_err(|error| error.to_string())?;
        Ok(Rewriter { cib, notes: Vec::new(), last_id: 0 })
    }

    /// Returns the elements with a name in a subtree.
    pub fn below(&self, top: Element, name: &str) -> Vec<Element> {
        self.cib.walk(top).nodes().filter(|element| self.cib.is_named(*element, name)).collect()
    }

    /// Returns all elements with a name.
    pub fn all(&self, name: &str) -> Vec<Element> {
        self.below(self.cib.root(), name)
    }

    /// Returns one of the sections that every valid CIB has.
    pub fn section(&self, name: &str) -> Element {
        self.all(name).first().copied().unwrap_or(self.cib.root())
    }

    /// Returns an attribute, or an empty text.
    pub fn get(&self, element: Element, name: &str) -> String {
        self.cib.attribute(element, name).unwrap_or_default().to_owned()
    }

    fn pairs(&self, top: Element, name: &str) -> Vec<Element> {
        self.below(top, "nvpair")
            .into_iter()
            .filter(|pair| self.get(*pair, "name").eq_ignore_ascii_case(name))
            .collect()
    }

    /// Returns the value of the first pair with a name in a subtree.
    pub fn value(&self, top: Element, name: &str) -> Option<&str> {
        self.cib.attribute(*self.pairs(top, name).first()?, "value")
    }

    /// Takes the effect from a pair. It is not removed, because an `id-ref` may name it.
    pub fn disable(&mut self, pair: Element) {
        self.cib.set_attribute(pair, "name", &format!("unused-{}", self.get(pair, "name")));
    }

    /// Appends an element with a new id.
    fn add(&mut self, parent: Element, name: &str, attributes: &[(&str, &str)]) -> Element {
        let id = loop {
            self.last_id += 1;
            let id = format!("playground-{}", self.last_id);
            if self.cib.with_id(&id).is_empty() {
                break id;
            }
        };
        self.cib.append_element_with(parent, name, [("id", id.as_str())].into_iter().chain(attributes.iter().copied()))
    }

    /// Adds a pair to the first set of a kind that has no rule, or to a new set.
    fn add_pair(&mut self, parent: Element, kind: &str, name: &str, value: &str) {
        let is_plain = |set: &Element| {
            self.cib.is_named(*set, kind) && self.cib.id(*set).is_some() && self.cib.child(*set, Some("rule")).is_none()
        };
        let found = self.cib.elements(parent).find(is_plain);
        let set = found.unwrap_or_else(|| self.add(parent, kind, &[]));
        self.add(set, "nvpair", &[("name", name), ("value", value)]);
    }

    /// Returns the class, the provider or the type of a primitive, which may come from its template.
    pub fn agent_part(&self, resource: Element, part: &str) -> String {
        let template = self.cib.attribute(resource, "template").and_then(|id| self.cib.with_id(id).first());
        self.get(template.copied().unwrap_or(resource), part)
    }

    /// Returns the remote or guest node that a primitive provides.
    fn provided_node(&self, primitive: Element) -> Option<Node> {
        if is_connection(&self.agent_part(primitive, "provider"), &self.agent_part(primitive, "type")) {
            return Some(Node { name: self.get(primitive, "id"), kind: Kind::Remote });
        }
        let name =
            self.below(primitive, "meta_attributes").into_iter().find_map(|set| self.value(set, "remote-node"))?;
        Some(Node { name: name.to_owned(), kind: Kind::Guest })
    }

    /// Returns all nodes, cluster nodes first.
    fn find_nodes(&self) -> Result<Vec<Node>> {
        let members =
            self.below(self.section("nodes"), "node").into_iter().filter(|node| self.get(*node, "type") != "remote");
        let mut nodes: Vec<Node> =
            members.map(|node| Node { name: self.get(node, "uname"), kind: Kind::Cluster }).collect();
        for remote in self.all("primitive").into_iter().filter_map(|primitive| self.provided_node(primitive)) {
            nodes.retain(|node| node.name != remote.name);
            nodes.push(remote);
        }

        if !nodes.iter().any(|node| node.kind == Kind::Cluster) {
            return Err("its <nodes> section has no cluster node; save the CIB of a cluster that has run".to_owned());
        }
        if nodes.len() > NODES_MAX {
            return Err(format!("it has {} nodes, and the playground runs at most {NODES_MAX}", nodes.len()));
        }
        let mut seen = BTreeSet::new();
        for Node { name, .. } in &nodes {
            if *name != safe_name(name) {
                return Err(format!(
                    "the node name {name:?} is not a host name; use letters, digits, `.`, `-` and `_`"
                ));
            }
            if !seen.insert(name.to_ascii_lowercase()) {
                return Err(format!("two nodes are named {name}; remove the stale one from <nodes>"));
            }
        }
        Ok(nodes)
    }

    /// Gives each node the id that it has in corosync.conf, and empties the status.
    fn rewrite_nodes(&mut self, nodes: &[Node]) {
        let section = self.section("nodes");
        let id_tests = self.all("expression").into_iter().filter(|test| self.get(*test, "attribute") == "#id");
        let id_tests: Vec<_> = id_tests.map(|test| (test, self.get(test, "value"))).collect();
        let has_kinds = nodes.iter().any(|node| node.kind != Kind::Cluster);

        for (Node { name, kind }, id) in nodes.iter().zip(1..) {
            let found = self.below(section, "node").into_iter().find(|node| self.get(*node, "uname") == *name);
            let node = found
                .unwrap_or_else(|| self.cib.append_element_with(section, "node", [("id", &**name), ("uname", name)]));
            let old_id = self.get(node, "id");
            self.cib.set_attribute(node, "id", &format!("{id}"));
            for (test, _) in id_tests.iter().filter(|(_, tested)| *tested == old_id) {
                self.cib.set_attribute(*test, "value", &format!("{id}"));
            }

            self.keep_transient_attributes(node, name);
            if *kind != Kind::Cluster {
                self.cib.remove_attribute(node, "type");
            }
            if has_kinds {
                let kind = match kind {
                    Kind::Cluster => "cluster",
                    Kind::Remote => "remote",
                    Kind::Guest => "container",
                };
                self.add_pair(node, "instance_attributes", KIND, kind);
            }
        }

        // The remote nodes that are left belong to bundles, or to no resource at all.
        let stale = self.below(section, "node").into_iter().filter(|node| self.get(*node, "type") == "remote");
        let removed: Vec<Element> = stale.chain(self.cib.children(self.section("status"))).collect();
        removed.into_iter().for_each(|element| self.cib.remove(element));
    }

    /// Makes the attributes permanent that agents had set on a node. Rules depend on them, and stubs would not set them.
    fn keep_transient_attributes(&mut self, node: Element, name: &str) {
        let states = self.all(names::NODE_STATE).into_iter().filter(|state| self.get(*state, "uname") == name);
        for pair in states.flat_map(|state| self.below(state, "nvpair")).collect::<Vec<_>>() {
            let name = self.get(pair, "name");
            if !HISTORY.iter().any(|prefix| name.starts_with(prefix)) && self.pairs(node, &name).is_empty() {
                self.add_pair(node, "instance_attributes", &name, &self.get(pair, "value"));
            }
        }
    }

    /// Replaces each bundle by a clone with the same id and number of instances.
    fn replace_bundles(&mut self) {
        for bundle in self.all("bundle") {
            let id = self.get(bundle, "id");
            let old = self.cib.extract(bundle);
            let option = |name| old.elements(old.root()).find_map(|engine| old.attribute(engine, name));
            let empty = Document::new("clone");
            let clone = self.cib.insert_copy(self.section("resources"), Some(bundle), &empty, empty.root());
            self.cib.remove(bundle);
            self.cib.set_attribute(clone, "id", &id);

            for child in old.elements(old.root()) {
                if matches!(old.name(child), Some("primitive" | "meta_attributes" | "instance_attributes")) {
                    self.cib.insert_copy(clone, None, &old, child);
                }
            }
            if self.cib.child(clone, Some("primitive")).is_none() {
                self.add(clone, "primitive", &[("class", "ocf"), ("provider", "playground"), ("type", "container")]);
            }

            let promoted = option("promoted-max").or(option("masters")).filter(|count| *count != "0");
            let mut options = vec![("clone-max", option("replicas").or(promoted).unwrap_or("1"))];
            if let Some(count) = promoted {
                options.extend([("promotable", "true"), ("promoted-max", count)]);
            }
            if let Some(count) = option("replicas-per-host").filter(|count| *count != "1") {
                options.extend([("globally-unique", "true"), ("clone-node-max", count)]);
            }
            options.into_iter().for_each(|(name, value)| self.add_pair(clone, "meta_attributes", name, value));
            self.notes.push(format!("the bundle {id} runs as a clone, without containers"));
        }
    }

    /// Adds a fence device that may run on any node, even in an opt-in cluster.
    pub fn add_fence_device(&mut self) -> Element {
        let device =
            self.add(self.section("resources"), "primitive", &[("class", "stonith"), ("type", "fence_playground")]);
        self.add_location(device, "0", &[("attribute", "#uname"), ("operation", "defined")]);
        device
    }

    fn add_location(&mut self, resource: Element, score: &str, expression: &[(&str, &str)]) {
        let location = self.add(self.section("constraints"), "rsc_location", &[("rsc", &self.get(resource, "id"))]);
        let rule = self.add(location, "rule", &[("score", score)]);
        self.add(rule, "expression", expression);
    }

    /// Replaces watchdog fencing by a device, because Pacemaker exits if it expects SBD and finds none.
    fn replace_watchdog(&mut self) {
        let timeouts = ["stonith-watchdog-timeout", "fencing-watchdog-timeout"];
        let mut pairs = timeouts.map(|name| self.pairs(self.cib.root(), name)).concat();
        pairs.retain(|pair| self.get(*pair, "value").contains(|digit| matches!(digit, '1'..='9')));
        if pairs.is_empty() {
            return;
        }
        pairs.into_iter().for_each(|pair| self.disable(pair));

        let device = self.add_fence_device();
        let id = self.get(device, "id");
        for level in self.all("fencing-level") {
            let devices = self.get(level, "devices");
            let devices: Vec<&str> =
                devices.split(',').map(|name| if name == "watchdog" { &id } else { name }).collect();
            self.cib.set_attribute(level, "devices", &devices.join(","));
        }
        self.notes.push(format!("the fence device {id} replaces SBD's watchdog"));
    }

    /// Makes cluster nodes act as the remote and guest nodes, as far as a configuration can.
    fn replace_remote_nodes(&mut self, nodes: &[Node]) {
        let names = |kind| nodes.iter().filter(|node| node.kind == kind).map(|node| &*node.name).collect::<Vec<_>>();
        let guests = names(Kind::Guest);
        let all = [names(Kind::Remote), guests.clone()].concat();
        if all.is_empty() {
            return;
        }
        self.notes.push(format!("remote and guest nodes run as cluster nodes without a vote: {}", all.join(" ")));

        // Pacemaker fences a real guest by stopping its machine, so the CIB has no device for it.
        if !guests.is_empty() {
            let device = self.add_fence_device();
            self.add_pair(device, "instance_attributes", "pcmk_host_list", &guests.join(" "));
        }
        for primitive in self.all("primitive") {
            if self.provided_node(primitive).is_some() || self.agent_part(primitive, "class") == "stonith" {
                let clone = self.cib.parent(primitive).filter(|parent| self.cib.is_named(*parent, "clone"));
                let is_remote = [("attribute", KIND), ("operation", "ne"), ("value", "cluster")];
                self.add_location(clone.unwrap_or(primitive), "-INFINITY", &is_remote);
            }
        }
        for test in self.all("expression") {
            if self.get(test, "attribute") == "#kind" {
                self.cib.set_attribute(test, "attribute", KIND);
            }
        }

        if names(Kind::Cluster).len() == 2 {
            let options = self.section("crm_config");
            self.pairs(options, "no-quorum-policy").into_iter().for_each(|pair| self.disable(pair));
            self.add_pair(options, "cluster_property_set", "no-quorum-policy", "ignore");
            self.notes.push("no-quorum-policy=ignore replaces two_node, which allows no further members".to_owned());
        }
    }

    fn replace_alerts(&mut self) {
        for alert in self.all("alert") {
            self.cib.set_attribute(alert, "path", "/playground/alert");

            // They would become the stub's environment, where a name such as PATH has an effect.
            for set in self.below(alert, "instance_attributes") {
                self.cib.remove(set);
            }
        }
    }

    /// Makes every resource use an OCF or fence agent, and returns the paths of these agents.
    fn replace_agents(&mut self) -> BTreeSet<String> {
        for pair in self.all("nvpair") {
            let name = self.get(pair, "name").to_ascii_lowercase();
            let value = self.get(pair, "value");
            let is_fence_action = name.starts_with("pcmk_") && name.ends_with("_action");
            // The stub lists nodes, and not the ports that `pcmk_host_map` has for them.
            let asks_for_ports = name == "pcmk_host_check" && value == "dynamic-list";
            if is_fence_action || asks_for_ports || name == "remote-node" || name == "pcmk_host_argument" {
                self.disable(pair);
            }

            // The files of `cibsecret` are not in a CIB, and every operation would fail without them.
            if value == "lrm://" {
                self.cib.set_attribute(pair, "value", "secret");
            }
        }

        // Rules for a class must still match the resources that had it.
        for test in self.all("rsc_expression") {
            self.rename_agent(test);
        }

        let mut paths = BTreeSet::new();
        for resource in [self.all("template"), self.all("primitive")].concat() {
            self.rename_agent(resource);
            let [class, provider, agent] = ["class", "provider", "type"].map(|part| self.agent_part(resource, part));
            if class == "stonith" {
                // These would override the fencer's own arguments.
                let overrides = ["nodename", "action"].map(|name| self.pairs(resource, name)).concat();
                overrides.into_iter().for_each(|pair| self.disable(pair));
                paths.insert(format!("{FENCE_AGENTS}/{}", safe_name(&agent)));
            } else {
                paths.insert(format!("{OCF_AGENTS}/{}/{}", safe_name(&provider), safe_name(&agent)));
            }
        }
        paths
    }

    /// Renames the agent of an element, unless a file can stand for it: `systemd:httpd` becomes `ocf:systemd:httpd`.
    fn rename_agent(&mut self, element: Element) {
        let [class, provider, agent] = ["class", "provider", "type"]
            .map(|part| self.cib.attribute(element, part).map(|name| safe_name(name.trim())));
        let mut set = |part, name: &str| self.cib.set_attribute(element, part, name);
        for (part, name) in [("class", &class), ("provider", &provider), ("type", &agent)] {
            if let Some(name) = name {
                set(part, name);
            }
        }

        match (class.as_deref(), provider.as_deref(), agent.as_deref()) {
            // The fencer and the controller treat these agents specially.
            (Some("stonith"), _, Some("fence_watchdog" | "fence_legacy")) => set("type", "fence_playground"),
            (Some("ocf") | None, Some(provider), Some(agent)) if is_connection(provider, agent) => {
                set("provider", "playground");
            }
            (Some("stonith"), _, Some(agent)) if !agent.starts_with("fence_") => set("type", &format!("fence_{agent}")),
            (Some("ocf" | "stonith") | None, ..) => {}
            (Some(class), ..) => {
                set("class", "ocf");
                set("provider", class);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::XPath;

    /// A cluster with everything that must not really run.
    const CIB: &str = include_str!("files/every-kind.xml");

    fn count(cib: &str, path: &str) -> usize {
        XPath::parse(path).unwrap().elements(&Document::parse(cib, Limits::default()).unwrap()).unwrap().len()
    }

    #[test]
    fn nothing_is_left_that_runs_without_a_stub() {
        let setup = plan(CIB).unwrap();
        for path in [
            "//*[@class!='ocf' and @class!='stonith']",
            "//*[@provider='pacemaker' and @type='remote']",
            "//nvpair[@name='remote-node']",
            "//nvpair[@name='stonith-watchdog-timeout']",
            "//nvpair[@value='lrm://']",
            "//bundle",
            "//alert[@path!='/playground/alert']",
            "//alert//instance_attributes",
            "//node_state",
        ] {
            assert_ne!(count(CIB, path), 0, "{path}");
            assert_eq!(count(&setup.cib, path), 0, "{path}");
        }

        let stubs = setup.stubs.unwrap();
        assert!(stubs.contains("/usr/lib/ocf/resource.d/lsb/_opt_shop_.._start"), "{stubs:?}");
        assert!(stubs.contains("/usr/sbin/fence_external_ipmi"), "{stubs:?}");
    }

    #[test]
    fn remote_nodes_are_replaced_in_any_case_of_letters() {
        let cib = plan(&CIB.replace("\"remote", "\"Remote")).unwrap().cib;
        assert_eq!(count(&cib, "//node"), 4);
        assert_eq!(count(&cib, "//*[@provider='pacemaker' or @name='Remote-node']"), 0);
    }

    #[test]
    fn rules_still_select_the_same_nodes_and_resources() {
        let cib = plan(CIB).unwrap().cib;
        for path in [
            "//node[@id='2' and @uname='Beta.example.com']",
            "//expression[@attribute='#id' and @value='2']",
            "//node[@uname='guest']//nvpair[@name='playground-kind' and @value='container']",
            "//expression[@id='kind' and @attribute='playground-kind']",
            "//node[@uname='alpha']//nvpair[@name='site' and @value='north']",
            "//rsc_expression[@class='ocf' and @provider='systemd']",
            "//clone[@id='box']//nvpair[@name='clone-max' and @value='2']",
        ] {
            assert_eq!(count(&cib, path), 1, "{path}");
        }
        assert!(!cib.contains("fail-count"));
    }

    #[test]
    fn unusable_nodes_are_named() {
        let error = |nodes: &str| {
            plan(&format!("<cib><configuration><nodes>{nodes}</nodes></configuration></cib>")).unwrap_err()
        };
        assert!(error("").contains("no cluster node"));
        assert!(error("<node uname='a b'/>").contains("\"a b\" is not a host name"));
        assert!(error("<node uname='a'/><node uname='A'/>").contains("two nodes are named A"));
        assert!(error(&"<node uname='a'/>".repeat(NODES_MAX + 1)).contains("33 nodes"));
    }
}
