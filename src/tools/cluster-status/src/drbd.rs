//! Reads what `drbdsetup events2 --now --statistics` prints. DRBD 8, which Debian's kernel has, prints no JSON.

use serde_json::{Map, Value, json};
use std::collections::HashMap;

/// Returns the resources in the form of `drbdsetup status --json`, as far as the metrics need them.
pub(crate) fn resources_in(events: &str) -> Vec<Value> {
    let (mut resources, mut sizes) = (Vec::<Value>::new(), HashMap::new());
    for line in events.lines() {
        let Some((kind, rest)) = line.strip_prefix("exists ").and_then(|line| line.split_once(' ')) else { continue };
        let pairs = rest.split_whitespace().filter_map(|pair| pair.split_once(':'));
        let mut fields: Map<String, Value> =
            pairs.map(|(name, value)| (json_field_name(kind, name).to_owned(), json_value(value))).collect();
        let Some(resource) = fields.remove("name") else { continue };
        if kind == "resource" {
            let mut new = json!({ "name": resource, "devices": [], "connections": [] });
            new["role"] = fields.remove("role").unwrap_or_default();
            resources.push(new);
            continue;
        }
        let Some(known) = resources.iter_mut().find(|known| known["name"] == resource) else { continue };
        let place = (resource.to_string(), fields.get("volume").map(Value::to_string));
        match kind {
            "device" => {
                sizes.insert(place, fields.get("size").and_then(Value::as_f64).unwrap_or(0.0));
                // DRBD 8 needs none
                fields.entry("quorum").or_insert(json!(true));
                push_object(&mut known["devices"], fields);
            }
            "connection" => {
                fields.insert("peer_devices".to_owned(), json!([]));
                push_object(&mut known["connections"], fields);
            }
            "peer-device" => {
                let missing = fields.get("out-of-sync").and_then(Value::as_f64);
                if let (Some(missing), Some(size)) = (missing, sizes.get(&place).filter(|size| **size > 0.0)) {
                    fields.insert("percent-in-sync".to_owned(), json!(100.0 - 100.0 * missing / size));
                }
                let peer = fields.get("peer-node-id").cloned();
                let connections = known["connections"].as_array_mut().into_iter().flatten();
                let connection =
                    connections.into_iter().find(|connection| connection.get("peer-node-id") == peer.as_ref());
                connection
                    .into_iter()
                    .for_each(|connection| push_object(&mut connection["peer_devices"], fields.clone()));
            }
            _ => {}
        }
    }
    resources
}

/// Returns the name that `drbdsetup status --json` uses for a field in an `events2` line about this kind of object.
fn json_field_name<'a>(kind: &str, name: &'a str) -> &'a str {
    match (kind, name) {
        ("device", "disk") => "disk-state",
        ("connection", "role") => "peer-role",
        ("peer-device", "peer-disk") => "peer-disk-state",
        _ => name,
    }
}

/// Converts the text of a value to a number or boolean if it is one.
fn json_value(value: &str) -> Value {
    match value {
        "yes" | "no" => json!(value == "yes"),
        _ => value.parse::<u64>().map_or_else(|_| json!(value), |number| json!(number)),
    }
}

/// Appends `fields` as an object to a JSON array. Does nothing if `list` is no array.
fn push_object(list: &mut Value, fields: Map<String, Value>) {
    if let Some(list) = list.as_array_mut() {
        list.push(fields.into());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_give_the_same_fields_as_json() {
        let events = "exists resource name:r0 role:Primary suspended:no write-ordering:flush\n\
            exists connection name:r0 peer-node-id:0 conn-name:peer connection:Connected role:Secondary congested:no\n\
            exists device name:r0 volume:0 minor:0 disk:UpToDate size:65496 read:4 written:8 al-writes:1 bm-writes:0\n\
            exists peer-device name:r0 peer-node-id:0 conn-name:peer volume:0 replication:SyncSource \
            peer-disk:Inconsistent resync-suspended:no received:0 sent:3768 out-of-sync:16374 pending:0 unacked:0\n\
            exists -\n";
        let resources = resources_in(events);
        let [resource] = resources.as_slice() else { panic!("{resources:?}") };
        let (device, connection) = (&resource["devices"][0], &resource["connections"][0]);
        assert_eq!(&resource["name"], &json!("r0"));
        assert_eq!(&resource["role"], &json!("Primary"));
        assert_eq!(&device["disk-state"], &json!("UpToDate"));
        assert_eq!(&device["written"], &json!(8));
        assert_eq!(device["quorum"], json!(true));
        let peer = &connection["peer_devices"][0];
        assert_eq!(&connection["peer-role"], &json!("Secondary"));
        assert_eq!(&peer["peer-disk-state"], &json!("Inconsistent"));
        assert_eq!(&peer["sent"], &json!(3768));
        assert_eq!(&peer["percent-in-sync"], &json!(75.0));
        assert!(resources_in("").is_empty());
    }
}
