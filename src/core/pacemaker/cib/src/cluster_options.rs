//! The cluster options of the CIB manager: defaults, validation and metadata (`cib_opts` in `lib/cib/cib_utils.c`, 2.1.5).

use core_cib_model::values::{Description, is_positive, parse_boolean};
use core_types::Release;
use std::ffi::CStr;

/// A cluster option.
#[derive(Clone, Copy, Debug)]
pub struct ClusterOption {
    /// Name of the option.
    pub name: &'static str,
    kind: &'static str,
    /// The value that replaces a missing or invalid one.
    pub default: &'static CStr,
    short: &'static str,
    long: &'static str,
    is_valid: fn(&str) -> bool,
}

impl ClusterOption {
    /// Returns whether the option can have this value.
    #[must_use]
    pub fn is_valid(&self, value: &str) -> bool {
        (self.is_valid)(value)
    }
}

/// Whether access rules are enabled.
pub const ENABLE_ACL: ClusterOption = ClusterOption {
    name: "enable-acl",
    kind: "boolean",
    default: c"false",
    short: "Whether access rules limit what users may read and change",
    long: "The rules are in the section acls of the CIB. They never limit root and hacluster.",
    is_valid: |value| parse_boolean(value).is_some(),
};
/// Maximum number of queued events for another daemon of the cluster.
pub const IPC_LIMIT: ClusterOption = ClusterOption {
    name: "cluster-ipc-limit",
    kind: "integer",
    default: c"500",
    short: "How many unread events another daemon may have before it is disconnected",
    long: "It applies only to a daemon that has read nothing for 20 s. The log line \"Evicting client\" with the \
           process id of a daemon shows that the limit was reached.",
    is_valid: is_positive,
};
/// All options of the CIB manager.
pub const CLUSTER_OPTIONS: [ClusterOption; 2] = [ENABLE_ACL, IPC_LIMIT];

/// Describes the options.
pub fn option_descriptions() -> impl Iterator<Item = Description<'static>> {
    CLUSTER_OPTIONS.into_iter().map(|ClusterOption { name, kind, default, short, long, .. }| Description {
        name,
        kind,
        default: default.to_str().ok(),
        short,
        long,
        words: &[],
    })
}

/// Returns the options' metadata in the format of resource agents.
#[must_use]
pub fn metadata(release: Release) -> String {
    let options = option_descriptions();
    let purpose = "Options that decide who may use the CIB, and how far its clients may fall behind";
    core_cib_model::values::metadata("pacemaker-based", "Cluster options of the CIB manager", purpose, options, release)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn defaults_are_valid_and_part_of_the_metadata() {
        let metadata = metadata(Release::OLDEST);
        for option in CLUSTER_OPTIONS {
            let default = option.default.to_str().unwrap();
            assert!(option.is_valid(default), "{}", option.name);
            let parameter = metadata.split("<parameter ").find(|text| text.contains(option.name)).unwrap();
            assert!(parameter.contains(&format!("default=\"{default}\"")), "{parameter}");
        }
        assert_eq!(IPC_LIMIT.default.to_str().unwrap(), core_ipc::QUEUE_MAX.to_string());
    }
}
