//! Reads what shows whether a node reaches a fence device only through its target.

use super::Site;
use crate::readiness::subjects::checksum;
use core_status::RscId;

/// Length of the checksum of an address in bytes. An address can be the value of a parameter.
const ADDRESS_LENGTH: usize = 3;

/// Returns the checksums of the node's addresses.
pub(super) fn addresses(site: Site<'_>) -> Vec<String> {
    let listed = site.output_of("ip", &["-o", "address", "show", "scope", "global"]);
    let addresses = listed.lines().filter_map(|line| line.split_whitespace().nth(3)?.split('/').next());
    addresses.map(|address| checksum(address.as_bytes(), ADDRESS_LENGTH)).collect()
}

/// Returns the checksum of the first address on the way to a fence device: that of a gateway, or its own.
pub(super) fn first_hop(site: Site<'_>, device: RscId) -> Option<String> {
    let parameters = site.status.parameters(device, Some(site.node));
    // Arguments are public, so a value that could be a URL with a password is left alone.
    let name = parameters.get("ip").or(parameters.get("ipaddr")).filter(|name| !name.contains(['/', '@']))?;
    let resolved = site.output_of("getent", &["ahosts", "--", name]);
    let address = resolved.split_whitespace().next().unwrap_or(name);

    let route = site.output_of("ip", &["-o", "route", "get", address]);
    let hop = route.split_whitespace().skip_while(|word| *word != "via").nth(1).unwrap_or(address);
    (!route.starts_with("local ")).then(|| checksum(hop.as_bytes(), ADDRESS_LENGTH))
}
