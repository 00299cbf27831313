//! Nodes that a device can fence, as `pcmk_host_map` names them. `core_agents` reads the other lists.

use core_cib_model::values::NodeName;

/// Returns the nodes in a map with their ports (`build_port_aliases()`): `n1:1;n2:2,3`. A backslash makes a separator part of a
/// port.
pub(super) fn parse_ports(text: &str) -> Vec<(NodeName, String)> {
    let (mut ports, mut name, mut word) = (Vec::new(), None, String::new());
    let mut letters = text.chars();
    loop {
        let letter = letters.next();
        match letter {
            Some('\\') => word.extend(letters.next()),
            Some('=' | ':') => {
                let before = std::mem::take(&mut word);
                if !before.is_empty() {
                    name = Some(before.into());
                }
            }
            None | Some(';' | ' ' | '\t') => {
                let port = std::mem::take(&mut word);
                ports.extend(name.take().map(|name| (name, port)));
            }
            Some(letter) => word.push(letter),
        }
        if letter.is_none() {
            return ports;
        }
    }
}

/// Returns the nodes in a map without escapes. A name ends at its first `:` or `=`. Leaves out entries without a name or a port.
pub(super) fn parse_plain_ports(text: &str) -> Vec<(NodeName, String)> {
    let entries = text.trim().split([';', ' ', '\t']).filter_map(|entry| entry.split_once([':', '=']));
    let complete = entries.filter(|(name, port)| !name.is_empty() && !port.is_empty());
    complete.map(|(name, port)| (name.into(), port.to_owned())).collect()
}

/// Returns whether a list has a name.
pub(super) fn has_name(names: &[NodeName], name: &str) -> bool {
    names.iter().any(|other| other == name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn maps_assign_ports_to_nodes() {
        for (text, expected) in [
            ("n1:1;n2:2,3", vec![("n1", "1"), ("n2", "2,3")]),
            ("n1=a n2=b\tn3:c;", vec![("n1", "a"), ("n2", "b"), ("n3", "c")]),
            ("n1:a\\ b\\;c", vec![("n1", "a b;c")]),
            ("n1 ;n2:x", vec![("n2", "x")]),
            ("n1:", vec![("n1", "")]),
            ("\\", vec![]),
        ] {
            let expected: Vec<_> =
                expected.iter().map(|(name, port)| (NodeName::from(*name), port.to_string())).collect();
            assert_eq!(parse_ports(text), expected, "{text:?}");
        }
    }
}
