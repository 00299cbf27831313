//! Reads what an agent's metadata says about its parameters and actions. The controller, the fencer and the libraries share
//! this reader.
//!
//! People write metadata by hand, often in a shell script, so small mistakes are accepted: an `&` that begins no known
//! reference is text, the first of two equal attributes counts, and a malformed attribute is skipped. Tags must match.
//!
//! Entities of a document type are never expanded. The text is decoded already, so a declared encoding has no effect.

use core_cib_model::values::{is_true, parse_timeout};
use quick_xml::{
    Reader, XmlVersion,
    escape::unescape,
    events::{BytesStart, Event},
};
use std::{collections::BTreeSet, time::Duration};

/// The reason why a text is not an XML document.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MetadataError {
    /// Malformed markup.
    #[error("byte {position}: {reason}")]
    Markup {
        /// Number of bytes before the markup.
        position: u64,
        /// What is wrong with it.
        reason: String,
    },
    /// Text or another element before or after the root element.
    #[error("content outside of the root element")]
    OutsideRoot,
    /// The text ends before the end of a root element.
    #[error("no complete root element")]
    Incomplete,
}

/// A parameter that an agent describes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AgentParameter {
    /// Its name.
    pub name: String,
    /// Its former name.
    pub obsoletes: Option<String>,
    /// Whether it is in the root's list `parameters`, where the OCF standard has it.
    pub is_listed: bool,
    /// Whether no two resources may have the same value.
    pub is_unique: bool,
    /// Whether a new value needs no restart.
    pub is_reloadable: bool,
    /// Whether its value is a secret.
    pub is_private: bool,
}

/// An action that an agent describes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AgentAction {
    /// Its name.
    pub name: String,
    /// Whether it is in the root's list `actions`, where the OCF standard has it.
    pub is_listed: bool,
    /// Whether the cluster must run it without a request (`automatic`, formerly `required`).
    pub is_automatic: bool,
    /// Whether only the node to fence can run it.
    pub is_on_target: bool,
    /// The least timeout that the agent advises.
    pub timeout: Option<Duration>,
}

/// What an agent's metadata says. Parameters and actions are in the order of the text; those without a name are left out.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AgentDescription {
    /// Version of the OCF standard that the agent follows; `None` if it states none.
    pub standard: Option<String>,
    /// The parameters, at any depth.
    pub parameters: Vec<AgentParameter>,
    /// The actions, at any depth.
    pub actions: Vec<AgentAction>,
}

impl AgentDescription {
    /// Reads an agent's metadata.
    ///
    /// # Errors
    /// [`MetadataError`] if the text is not an XML document.
    pub fn parse(text: &str) -> Result<AgentDescription, MetadataError> {
        let mut reader = Reader::from_str(text);
        reader.config_mut().allow_dangling_amp = true;
        reader.config_mut().expand_empty_elements = true;
        let mut collector = Collector::default();
        loop {
            let event = reader.read_event();
            let malformed = |error: quick_xml::Error| MetadataError::Markup {
                position: reader.error_position(),
                reason: error.to_string(),
            };
            match event.map_err(malformed)? {
                Event::Start(tag) => collector.open(&tag)?,
                Event::End(_) => collector.close(),
                Event::Text(text) => collector.add_text(&text)?,
                Event::CData(text) => collector.add_text(&text)?,
                Event::GeneralRef(name) => {
                    let reference = format!("&{};", &*name);
                    collector.add_text(unescape(&reference).as_deref().unwrap_or(&reference))?;
                }
                Event::Eof => return collector.finish(),
                _ => {}
            }
        }
    }

    /// Returns whether the agent has a parameter. Names are compared without regard to case.
    #[must_use]
    pub fn has_parameter(&self, name: &str) -> bool {
        self.parameters.iter().any(|parameter| parameter.name.eq_ignore_ascii_case(name))
    }

    /// Returns the parameter by which a fence agent gets its target: `plug` if it has that but no `port`, or else `port`.
    #[must_use]
    pub fn host_argument(&self) -> &'static str {
        if self.has_parameter("plug") && !self.has_parameter("port") { "plug" } else { "port" }
    }
}

/// A description that is being read, and the place in its text.
#[derive(Default)]
struct Collector {
    description: AgentDescription,
    /// Number of open elements.
    depth: usize,
    has_root: bool,
    /// Names of the root's children so far.
    sections: BTreeSet<String>,
    /// Name of the root's latest child. `None` if an earlier one had the same name, because only the first counts.
    section: Option<String>,
}

impl Collector {
    /// Returns whether the innermost open element is the root's first child with this name.
    fn is_in(&self, section: &str) -> bool {
        self.depth == 2 && self.section.as_deref() == Some(section)
    }

    /// Handles a start tag. Fails for a second root.
    fn open(&mut self, tag: &BytesStart<'_>) -> Result<(), MetadataError> {
        let element = tag.local_name().into_inner();
        match self.depth {
            0 if self.has_root => return Err(MetadataError::OutsideRoot),
            0 => self.has_root = true,
            1 => self.section = self.sections.insert(element.to_owned()).then(|| element.to_owned()),
            _ => {}
        }
        let is_set = |name| attribute(tag, name).is_some_and(|value| is_true(&value));
        match (element, attribute(tag, "name")) {
            ("parameter", Some(name)) => self.description.parameters.push(AgentParameter {
                name,
                obsoletes: attribute(tag, "obsoletes"),
                is_listed: self.is_in("parameters"),
                is_unique: is_set("unique"),
                is_reloadable: is_set("reloadable"),
                is_private: is_set("private"),
            }),
            ("action", Some(name)) => self.description.actions.push(AgentAction {
                name,
                is_listed: self.is_in("actions"),
                is_automatic: is_set("automatic") || is_set("required"),
                is_on_target: is_set("on_target"),
                timeout: attribute(tag, "timeout").and_then(|text| parse_timeout(&text)),
            }),
            _ => {}
        }
        self.depth += 1;
        Ok(())
    }

    /// Handles an end tag. The reader has matched it with its start tag.
    fn close(&mut self) {
        self.depth = self.depth.saturating_sub(1);
    }

    /// Handles a piece of text. Fails outside of the root, unless it is blank.
    fn add_text(&mut self, text: &str) -> Result<(), MetadataError> {
        if self.depth == 0 && !text.trim().is_empty() {
            return Err(MetadataError::OutsideRoot);
        }
        if self.is_in("version") {
            self.description.standard.get_or_insert_default().push_str(text);
        }
        Ok(())
    }

    /// Returns the description. Fails unless the root has ended.
    fn finish(self) -> Result<AgentDescription, MetadataError> {
        if self.depth > 0 || !self.has_root {
            return Err(MetadataError::Incomplete);
        }
        let standard = self.description.standard.map(|version| version.trim().to_owned());
        Ok(AgentDescription { standard, ..self.description })
    }
}

/// Returns the value of a tag's first attribute with this name. A value with an unknown reference stays as it is written.
fn attribute(tag: &BytesStart<'_>, name: &str) -> Option<String> {
    let found = tag.attributes().with_checks(false).flatten().find(|found| found.key.into_inner() == name)?;
    Some(found.normalized_value(XmlVersion::Implicit1_0).unwrap_or_else(|_| found.value.clone()).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_types::text::from_bytes;

    /// Returns metadata with `before` in front of the root, and `inside` in its first parameter.
    fn metadata(before: &str, inside: &str) -> String {
        format!(
            "{before}<resource-agent name='a'><version>1.1</version><parameters>\
             <parameter name='ip' unique='1'>{inside}</parameter><parameter name='key' private='true' obsoletes='pw'/>\
             </parameters><actions><action name='on' required='1' on_target='yes' timeout='2m'/></actions></resource-agent>\n"
        )
    }

    fn expected() -> AgentDescription {
        let parameter = |name: &str| AgentParameter { name: name.to_owned(), is_listed: true, ..Default::default() };
        AgentDescription {
            standard: Some("1.1".to_owned()),
            parameters: vec![
                AgentParameter { is_unique: true, ..parameter("ip") },
                AgentParameter { is_private: true, obsoletes: Some("pw".to_owned()), ..parameter("key") },
            ],
            actions: vec![AgentAction {
                name: "on".to_owned(),
                is_listed: true,
                is_automatic: true,
                is_on_target: true,
                timeout: Some(Duration::from_mins(2)),
            }],
        }
    }

    #[test]
    fn prologs_do_not_change_the_description() {
        for before in [
            "",
            "\n  <?xml version='1.0'?>\n",
            "\u{feff}<?xml version='1.0' encoding='UTF-8'?>",
            "<?xml version='1.0' encoding='UTF-16'?>",
            "<!DOCTYPE resource-agent SYSTEM 'ra-api-1.dtd'>\r\n<!-- a -- b <c> -->",
            "<!DOCTYPE resource-agent [<!ENTITY e '<parameter name=\"no\"/>'>]>",
        ] {
            assert_eq!(AgentDescription::parse(&metadata(before, "&e;")), Ok(expected()), "{before}");
        }
    }

    #[test]
    fn descriptions_for_people_may_have_any_content_and_small_mistakes() {
        for inside in [
            "<!-- <parameter name='no'/> -->",
            "<longdesc><![CDATA[<parameter name='no'/> & more]]></longdesc>",
            "<longdesc>R&D, a && b > c, &nbsp; &#0; \u{1b}[0m &</longdesc>",
            "<content default='a<b>&c' default='twice' bare type=string/>",
            "<version>9</version>",
            &from_bytes(b"<shortdesc lang='f\xfcr'>gr\xf6\xdfer</shortdesc>"),
        ] {
            let text = metadata("<?xml version='1.0' encoding='ISO-8859-1'?>", inside);
            assert_eq!(AgentDescription::parse(&text), Ok(expected()), "{inside}");
        }
    }

    #[test]
    fn references_are_resolved_and_the_first_attribute_counts() {
        let text = "<a><version> <![CDATA[1]]>&#46;<!-- c -->1\n</version><version>2</version>\
                    <parameter bare name='a&amp;b' name='c'/><parameter name='R&D'/><parameter/></a>";
        let description = AgentDescription::parse(text).expect("a description");
        assert_eq!(description.standard.as_deref(), Some("1.1"));
        let found: Vec<_> = description.parameters.iter().map(|found| (&*found.name, found.is_listed)).collect();
        assert_eq!(found, [("a&b", false), ("R&D", false)]);
    }

    #[test]
    fn other_output_of_an_agent_is_refused() {
        for (text, error) in [
            ("", MetadataError::Incomplete),
            ("<a><parameters>", MetadataError::Incomplete),
            ("usage: fence_x", MetadataError::OutsideRoot),
            ("<a/>done", MetadataError::OutsideRoot),
            ("<a/><a/>", MetadataError::OutsideRoot),
        ] {
            assert_eq!(AgentDescription::parse(text), Err(error), "{text}");
        }
        assert!(matches!(AgentDescription::parse("<a><b></a>"), Err(MetadataError::Markup { position: 6, .. })));
    }

    #[test]
    fn port_is_preferred_to_plug() {
        let argument = |text| AgentDescription::parse(text).expect("a description").host_argument();
        assert_eq!(argument("<a><parameter name='Plug'/></a>"), "plug");
        assert_eq!(argument("<a><parameter name='plug'/><parameter name='port'/></a>"), "port");
        assert_eq!(argument("<a/>"), "port");
    }
}
