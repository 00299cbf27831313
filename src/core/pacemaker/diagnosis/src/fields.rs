//! The forms that some values have in JSON. The modules are for serde's attribute `with`.

use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// Returns the name that a variant without fields has in JSON. Texts and metrics use the same one.
pub fn word(variant: impl Serialize) -> String {
    serde_json::json!(variant).as_str().unwrap_or_default().to_owned()
}

/// A text that is null if it is empty.
pub mod null_if_empty {
    use super::{Deserialize, Deserializer, Serialize, Serializer};

    /// Writes the text.
    pub fn serialize<S: Serializer>(text: &str, to: S) -> Result<S::Ok, S::Error> {
        (!text.is_empty()).then_some(text).serialize(to)
    }

    pub(crate) fn deserialize<'a, D: Deserializer<'a>>(from: D) -> Result<String, D::Error> {
        Option::deserialize(from).map(Option::unwrap_or_default)
    }
}

/// A task as its name.
pub(crate) mod task_name {
    use super::{Deserialize, Deserializer, Serializer};
    use core_status::Task;

    pub(crate) fn serialize<S: Serializer>(task: &Task, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(task.name())
    }

    pub(crate) fn deserialize<'a, D: Deserializer<'a>>(from: D) -> Result<Task, D::Error> {
        Ok(Task::of(&String::deserialize(from)?))
    }
}
