//! Writes the graph for programs that draw it.

use crate::{ActionFlags, ActionId, Draft, Key, OrderFlags};
use core_status::{RscFlags, Task, operation_key};
use std::fmt::Write as _;

/// Returns the graph in the language of Graphviz, after the graph was written. `all`
/// includes optional and unmanaged actions, and `with_ids` adds the number of each action.
pub(crate) fn write_dot(draft: &Draft, all: bool, with_ids: bool) -> String {
    let mut text = String::from(" digraph \"g\" {\n");
    let mut shown = vec![false; draft.actions.newest_first().len()];
    for id in draft.actions.newest_first() {
        let action = &draft[id];
        let is_unmanaged = action.rsc.is_some_and(|rsc| !draft.status[rsc].is(RscFlags::MANAGED));
        let font = if action.is(ActionFlags::PSEUDO) { "orange" } else { "black" };
        let (style, color, font, is_shown) = if action.is(ActionFlags::IN_GRAPH) {
            ("bold", "green", font, true)
        } else if is_unmanaged {
            ("dashed", "red", "purple", all)
        } else if action.is(ActionFlags::OPTIONAL) {
            ("dashed", "blue", font, all)
        } else {
            ("dashed", "red", font, true)
        };
        shown[id.index()] = is_shown;
        if is_shown {
            let name = dot_name(draft, id, with_ids);
            writeln!(text, "\"{name}\" [ style={style} color=\"{color}\" fontcolor=\"{font}\"]")
                .expect("writing to a string cannot fail");
        }
    }
    for id in draft.actions.newest_first() {
        let links = draft.links.before(id).iter().map(|link| draft.links[*link]);
        for link in links.filter(|link| link.is_in_graph || !link.kinds.is_empty()) {
            let style = if link.is_in_graph { "bold" } else { "dashed" };
            let is_shown = shown[link.first.index()] && shown[id.index()] && link.kinds != OrderFlags::LOAD;
            if all || link.is_in_graph || is_shown {
                let (first, then) = (dot_name(draft, link.first, with_ids), dot_name(draft, id, with_ids));
                writeln!(text, "\"{first}\" -> \"{then}\" [ style = {style}]")
                    .expect("writing to a string cannot fail");
            }
        }
    }
    text + "}\n"
}

/// Returns the name of an action in the drawing.
fn dot_name(draft: &Draft, id: ActionId, with_id: bool) -> String {
    let action = &draft[id];
    let host = match action.node {
        Some(node) => Some(draft.status[node].name.as_str()),
        None => (!action.is(ActionFlags::PSEUDO)).then_some("<none>"),
    };
    let prefix = if action.task == Task::Cancel { "Cancel " } else { "" };
    let known = action.rsc.and_then(|rsc| draft.status[rsc].history_name.as_deref());
    let what = match (known, &action.key) {
        (Some(name), Key::Notification(..)) => {
            let part = |part| action.meta(part).unwrap_or_default();
            format!("{name}_{}_notify_{}_0", part("notify_key_type"), part("notify_key_operation"))
        }
        (Some(name), key) => {
            let task = action.cancelled.as_ref().unwrap_or(&action.task);
            operation_key(name, task.name(), key.interval())
        }
        (None, _) if action.task == Task::Fence => {
            format!("{} '{}'", action.task, action.fence_action().unwrap_or_default())
        }
        (None, _) if action.rsc.is_none() && host.is_some() => action.task.name().to_owned(),
        (None, _) => action.key_text(&draft.status),
    };
    let place = host.map_or_else(String::new, |host| format!(" {host}"));
    let number = if with_id { format!(" ({})", id.number()) } else { String::new() };
    format!("{prefix}{what}{place}{number}")
}
