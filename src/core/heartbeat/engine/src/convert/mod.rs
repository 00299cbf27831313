//! Turns ha.cf and haresources of a pair into corosync.conf and a CIB, and lists what has no counterpart. The reference
//! has no such tool for today's pacemaker.
//!
//! The CIB is made for a pair whose services are running: pacemaker only observes until the operator has removed two
//! locks. heartbeat-convert(8) has the steps. The caller reads and writes the files and answers for [`System`].

mod agents;
mod cib;
mod fencing;
mod input;
mod leftovers;
mod links;
mod primitive;

pub use input::{Address, Options, Script, System};

use crate::config::{Config, CorosyncLinks, Manager, NodeIds, Problem, Resources};

/// The new configuration.
pub struct Conversion {
    /// The text of corosync.conf.
    pub corosync_conf: String,
    /// The text of the CIB. It contains the passwords of fence devices.
    pub cib: String,
    /// What was not carried over, or needs the operator's attention.
    pub notes: Vec<Problem>,
}

/// Converts a pair's configuration. Fails rather than leave out a resource, a network or a fence device.
pub fn convert(
    config: &Config,
    resources: &Resources,
    options: &Options,
    system: &dyn System,
) -> Result<Conversion, Problem> {
    if config.manager != Manager::Haresources {
        return Err(config.problem("pacemaker", "this cluster does not use haresources; keep its CIB"));
    }
    if config.nodes.len() != 2 {
        return Err(config.problem("node", format!("haresources is for two nodes, not {}", config.nodes.len())));
    }
    let mut notes = leftovers::list(config);
    let links = links::find(config, resources, &options.addresses, system)?;
    let devices = fencing::devices(config, system, &mut notes)?;
    let groups = agents::groups(resources, options, system, &mut notes)?;
    if groups.is_empty() {
        notes.push(Problem::new("haresources", None, "the file has no group, so the CIB has no service"));
    }
    notes.sort();
    Ok(Conversion {
        corosync_conf: config.corosync_conf(&NodeIds::first(&config.nodes), CorosyncLinks::Knet(&links)),
        cib: cib::write(config, &groups, &devices),
        notes,
    })
}
