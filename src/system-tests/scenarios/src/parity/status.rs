//! What a cluster says about itself in the XML of `crm_mon`.

use quick_xml::{Reader, events::Event};
use std::collections::BTreeSet;

#[derive(Debug, Default)]
pub(super) struct Status {
    pub(super) dc: String,
    /// The nodes that have joined.
    pub(super) online: BTreeSet<String>,
    /// The failed operations, each with its node.
    pub(super) failures: BTreeSet<String>,
    /// Nodes, each with its own state or with a resource that is active there.
    pub(super) shown: BTreeSet<(String, String)>,
}

impl Status {
    /// Returns `None` if the text is not XML.
    pub(super) fn parse(xml: &str) -> Option<Status> {
        let mut reader = Reader::from_str(xml);
        let mut status = Status::default();
        let mut resource = String::new();
        loop {
            let element = match reader.read_event().ok()? {
                Event::Start(element) | Event::Empty(element) => element,
                Event::Eof => return Some(status),
                _ => continue,
            };
            let value = |name: &str| {
                let attribute = element.try_get_attribute(name).ok().flatten();
                attribute.map(|found| found.value.into_owned()).unwrap_or_default()
            };

            match element.name().0 {
                "current_dc" => status.dc = value("name"),
                "resource" => resource = format!("{} {}", value("id"), value("role")),
                "failure" => {
                    status.failures.insert(format!("{} on {}", value("op_key"), value("node")));
                }
                "node" if !value("cached").is_empty() => {
                    status.shown.insert((value("name"), resource.clone()));
                }
                "node" => {
                    let states = ["online", "standby", "unclean", "pending"].into_iter();
                    let states = states.filter(|state| value(state) == "true");
                    status.shown.extend(states.map(|state| (value("name"), state.to_owned())));
                    if value("online") == "true" && value("pending") != "true" {
                        status.online.insert(value("name"));
                    }
                }
                _ => {}
            }
        }
    }
}
