//! The change of the CIB or the result that aborts a transition, in the words of upstream's log (`controld_te_utils.c`).

use crate::peers::Peers;
use core_cib_model::{patchset::Change, status::names};
use core_xml::{Document, Element, Version};
use std::iter::successors;

/// A transient attribute that was set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct AttributeChange {
    pub(crate) name: String,
    pub(crate) cause: Cause,
}

/// What has caused an abort.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Cause {
    /// The words that follow "aborted by".
    pub(crate) subject: String,
    /// Fields for the detail log: the CIB's version, and the element's path or the result's key.
    pub(crate) details: String,
}

impl Cause {
    /// Describes a `change` of a patchset, an element within one, or an element of another message.
    pub(crate) fn of(message: &Document, element: Element, peers: &Peers) -> Cause {
        let text = |element, name| message.attribute(element, name).unwrap_or_default();
        let name_of = |element| message.name(element).unwrap_or_default();

        let mut ancestors = successors(Some(element), |element| message.parent(*element));
        let Some(change) = ancestors.find(|element| message.is_named(*element, "change")) else {
            let subject = format!("{}.{}", name_of(element), text(element, "id"));
            return Cause { subject, details: format!("path={}", message.path(element)) };
        };

        let (operation, path) = (text(change, "operation"), text(change, "path"));
        let result = Change::of(message, change).and_then(Change::result);
        let element = result.filter(|_| element == change).unwrap_or(element);
        let (kind, id) = (name_of(element), text(element, "id"));
        let version = version_after(message, change);
        let mut details = format!("cib={version} path={path}");

        let subject = match kind {
            _ if operation == "delete" => format!("deletion of {}", path.rsplit('/').next().unwrap_or(path)),
            "nvpair" => {
                let name = text(element, "name");
                format!("{id} doing {operation} {name}={}", core_secrets::shown(name, text(element, "value")))
            }
            names::LRM_RSC_OP => {
                details = format!("magic={} cib={version}", text(element, names::TRANSITION_MAGIC));
                format!(
                    "operation {} '{operation}' on {}",
                    text(element, names::OPERATION_KEY),
                    text(element, names::ON_NODE)
                )
            }
            names::NODE_STATE | "node" => format!("{kind} '{operation}' on {}", peers.name_of(id).unwrap_or(id)),
            _ => format!("{kind}.{id} '{operation}'"),
        };
        Cause { subject, details }
    }
}

/// Returns the version of the CIB that the patchset with this change produces.
fn version_after(message: &Document, change: Element) -> Version {
    let versions = message.parent(change).and_then(|patchset| message.child(patchset, Some("version")));
    let target = versions.and_then(|versions| message.child(versions, Some("target")));
    target.map_or_default(|target| Version::of(message, target, Version::default()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_peers::Host;
    use core_xml::Limits;

    #[test]
    fn a_cause_names_a_changed_password_without_its_value() {
        let text = "<diff><change operation='modify' path='/cib'>\
            <change-result><nvpair id='x' name='password' value='hidden'/></change-result></change></diff>";
        let diff = Document::parse(text, Limits::default()).unwrap();
        let peers = Peers::new(&Host { node: 1, name: "n1".into() }, &[]);
        let cause = Cause::of(&diff, diff.child(diff.root(), None).unwrap(), &peers);
        assert_eq!(cause.subject, "x doing modify password=****");
    }
}
