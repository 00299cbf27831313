//! Completes the metadata of fence agents for users (`st_rhcs.c`). This edits a tree, because all else in it must stay.

use core_xml::{Document, Element};

/// Timeout of the actions that pacemaker adds.
const TIMEOUT: &str = "20s";

/// Returns the elements at any depth that have the tag `element` and whose attribute `name` has this value.
fn find_named_elements<'a>(
    metadata: &'a Document,
    element: &'a str,
    name: &'a str,
) -> impl Iterator<Item = Element> + 'a {
    let is_named = move |node: &Element| metadata.attribute(*node, "name").is_some_and(|own| own == name);
    let all = metadata.walk(metadata.root()).nodes();
    all.filter(move |node| metadata.name(*node) == Some(element)).filter(is_named)
}

/// Completes an agent's metadata for users: adds the actions `start` and `stop`, which pacemaker performs itself, and marks
/// parameters that it sets as optional.
pub fn complete_fence_metadata(metadata: &mut Document) {
    let actions = metadata.walk(metadata.root()).nodes().find(|node| metadata.name(*node) == Some("actions"));
    if let Some(actions) = actions.filter(|_| find_named_elements(metadata, "action", "stop").next().is_none()) {
        for name in ["stop", "start"] {
            let action = metadata.append_element(actions, "action");
            metadata.set_attribute(action, "name", name);
            metadata.set_attribute(action, "timeout", TIMEOUT);
        }
    }
    for name in ["action", "plug", "port"] {
        let parameter = find_named_elements(metadata, "parameter", name).next();
        if let Some(parameter) = parameter {
            metadata.set_attribute(parameter, "required", "0");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::{Form, Limits};

    fn parse(text: &str) -> Document {
        Document::parse(text, Limits::default()).expect("valid XML")
    }

    #[test]
    fn users_need_not_set_what_pacemaker_sets() {
        let mut metadata = parse(
            "<a><parameters><parameter name='port' required='1'/><parameter name='ip' required='1'/></parameters>\
             <actions><action name='off'/></actions></a>",
        );
        complete_fence_metadata(&mut metadata);
        assert_eq!(
            metadata.text(metadata.root(), Form::Compact),
            "<a><parameters><parameter name=\"port\" required=\"0\"/><parameter name=\"ip\" required=\"1\"/></parameters>\
             <actions><action name=\"off\"/><action name=\"stop\" timeout=\"20s\"/><action name=\"start\" timeout=\"20s\"/>\
             </actions></a>"
        );
        let complete = metadata.text(metadata.root(), Form::Compact);
        complete_fence_metadata(&mut metadata);
        assert_eq!(metadata.text(metadata.root(), Form::Compact), complete, "nothing is added twice");
        let mut bare = parse("<a/>");
        complete_fence_metadata(&mut bare);
        assert_eq!(bare.text(bare.root(), Form::Compact), "<a/>");
    }
}
