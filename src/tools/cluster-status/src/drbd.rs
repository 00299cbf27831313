//! Reads what `drbdsetup events2 --now --statistics` prints. Unlike the status as JSON, that also exists for DRBD 8, which Debian's
//! kernel has.

use std::collections::BTreeMap;

/// A resource, a volume, a connection, or a peer's volume.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Object {
    kind: String,
    fields: BTreeMap<String, String>,
}

impl Object {
    /// Returns a field's value. It is empty if the field is missing.
    pub(crate) fn text(&self, name: &str) -> &str {
        self.fields.get(name).map_or("", String::as_str)
    }

    /// Returns a field's number, or 0 if it has none.
    pub(crate) fn number(&self, name: &str) -> f64 {
        self.text(name).parse().unwrap_or(0.0)
    }
}

/// The state of DRBD.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Drbd {
    objects: Vec<Object>,
    /// Resources and volumes with a split-brain.
    pub(crate) split_brains: Vec<[String; 2]>,
}

impl Drbd {
    pub(crate) fn parse(events: &str, split_brains: Vec<[String; 2]>) -> Drbd {
        let parse = |line: &str| {
            let (kind, rest) = line.strip_prefix("exists ")?.split_once(' ')?;
            let pairs = rest.split_whitespace().filter_map(|pair| pair.split_once(':'));
            let fields = pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
            Some(Object { kind: kind.to_owned(), fields })
        };
        Drbd { objects: events.lines().filter_map(parse).collect(), split_brains }
    }

    /// Returns the objects of a kind, such as `device`.
    pub(crate) fn all(&self, kind: &str) -> impl Iterator<Item = &Object> {
        self.objects.iter().filter(move |object| object.kind == kind)
    }

    /// Returns the object of a kind that has the same values as `other` in the fields `keys`.
    pub(crate) fn related(&self, kind: &str, other: &Object, keys: &[&str]) -> Option<&Object> {
        self.all(kind).find(|object| keys.iter().all(|key| object.text(key) == other.text(key)))
    }
}
