//! The configuration that a file gives in `cib` lines, and the resources and options that it defines.

use crate::{
    definition::Definition,
    names::Resource,
    syntax::{Result, Text, Words},
};
use core_xml::{Document, Element, Limits};

/// The sections that each CIB must have.
const REQUIRED: [&str; 4] = ["crm_config", "nodes", "resources", "constraints"];

/// Names and values.
pub(crate) type Pairs = Vec<(&'static str, &'static str)>;

/// The `cib` lines of a file.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Custom {
    /// XML elements, each after the name of its section.
    pub(crate) elements: Vec<(&'static str, Text)>,
    /// The primitives that the judge and the simulator can follow.
    pub(crate) resources: Vec<Resource>,
    /// The cluster's options and the defaults of resources.
    pub(crate) options: Pairs,
    /// Whether there are other resources, apart from fence devices.
    pub(crate) has_unknown_resources: bool,
}

fn leak(text: Option<&str>) -> &'static str {
    text.unwrap_or_default().to_owned().leak()
}

/// Returns the elements with a name at or below `top`.
fn find_all<'a>(xml: &'a Document, top: Element, name: &'a str) -> impl Iterator<Item = Element> + 'a {
    xml.walk(top).nodes().filter(move |element| xml.name(*element) == Some(name))
}

impl Custom {
    /// Adds a line. Fails if its XML is invalid.
    pub(crate) fn add(&mut self, section: &'static str, Text(text): Text) -> Result<()> {
        let xml = Document::parse(&format!("<{section}>{text}</{section}>"), Limits::default())
            .map_err(|error| format!("the XML is invalid: {error}"))?;
        self.elements.push((section, Text(text)));

        for top in xml.elements(xml.root()) {
            let read_pair = |pair| (leak(xml.attribute(pair, "name")), leak(xml.attribute(pair, "value")));
            let pairs = find_all(&xml, top, "nvpair").map(read_pair).collect();
            match section {
                "crm_config" | "rsc_defaults" => self.options.extend::<Pairs>(pairs),
                "resources" => self.add_resources(&xml, top, &pairs),
                _ => {}
            }
        }
        Ok(())
    }

    /// Adds the primitives of a child of `resources`, which has these parameters and meta attributes.
    fn add_resources(&mut self, xml: &Document, top: Element, pairs: &Pairs) {
        let value = |name| pairs.iter().find(|(own, _)| *own == name).map(|(_, value)| *value);
        let top_element = leak(xml.name(top));
        let is_plain = matches!(top_element, "primitive" | "group" | "clone")
            && value("remote-node").is_none()
            && value("globally-unique").is_none_or(|unique| unique == "false")
            && value("promoted-max").is_none_or(|max| max == "1");
        self.has_unknown_resources |= !is_plain;

        for primitive in find_all(xml, top, "primitive").filter(|_| is_plain) {
            match ["class", "provider", "type"].map(|name| xml.attribute(primitive, name).unwrap_or_default()) {
                ["stonith", ..] => {}
                ["ocf", provider, name] if [provider, name] != ["pacemaker", "remote"] => {
                    self.resources.push(Resource::Custom(Box::leak(Box::new(Definition {
                        id: leak(xml.id(primitive)),
                        top_id: leak(xml.id(top)),
                        top_element,
                        agent: format!("class='ocf' provider='{provider}' type='{name}'").leak(),
                        is_promotable: value("promotable") == Some("true"),
                        clone_max: value("clone-max").and_then(|max| max.parse().ok()),
                    }))));
                }
                _ => self.has_unknown_resources = true,
            }
        }
    }

    /// Returns the words of a line, which may name these resources.
    pub(crate) fn words(&self, line: &'static str) -> Words {
        let mut words = Words::new(line);
        for resource in &self.resources {
            if let Resource::Custom(definition) = resource {
                words.definitions.push(definition);
            }
        }
        words
    }

    /// Returns the `configuration` element.
    pub(crate) fn write(&self) -> String {
        let mut sections: Vec<(&str, String)> = Vec::new();
        for (name, Text(element)) in self.elements.iter().copied().chain(REQUIRED.map(|name| (name, Text("")))) {
            match sections.iter_mut().find(|(known, _)| *known == name) {
                Some((_, content)) => content.push_str(element),
                None => sections.push((name, element.to_owned())),
            }
        }
        let sections: Vec<_> = sections.iter().map(|(name, content)| format!("<{name}>{content}</{name}>")).collect();
        format!("<configuration>{}</configuration>", sections.concat())
    }
}

#[cfg(test)]
mod tests {
    use crate::{Action, Daemon, Host, Judge, Role, Rule, Scenario, Step};

    const FILE: &str = "nodes n1 n2 n3 n4
        cib resources <primitive id='web' class='ocf' provider='heartbeat' type='apache'/>
        check";

    #[test]
    fn a_resource_of_a_cib_line_must_not_start_twice() {
        let scenario = Scenario::parse("bug".as_ref(), FILE).unwrap();
        let web = scenario.configuration.resource("web").unwrap();
        let mut judge = Judge::new(&scenario.configuration);

        judge.check_begin(scenario.hosts()[0], web, Action::Start).unwrap();
        assert_eq!(judge.check_begin(scenario.hosts()[3], web, Action::Start).unwrap_err().0, Rule::Once);
    }

    #[test]
    fn the_death_of_corosync_is_a_cause_to_stop_and_to_fence_but_that_of_a_controller_is_not() {
        let scenario = Scenario::parse("bug".as_ref(), FILE).unwrap();
        let web = scenario.configuration.resource("web").unwrap();
        for (daemon, rules) in
            [(Daemon::Controller, [Some(Rule::Stops), Some(Rule::Fencing)]), (Daemon::Corosync, [None, None])]
        {
            let mut judge = Judge::new(&scenario.configuration);
            judge.check_role(Host(0), web, Role::Started).unwrap();
            judge.record_health();
            judge.record_step(Step::Kill(Host(0), daemon));

            let verdicts = [judge.check_role(Host(0), web, Role::Stopped), judge.check_outlet("7", "n1").map(drop)];
            assert_eq!(verdicts.map(|verdict| verdict.err().map(|(rule, _)| rule)), rules, "{daemon:?}");
        }
    }
}
