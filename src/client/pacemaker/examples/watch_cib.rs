//! Puts the cluster into maintenance mode, and prints the changes of the CIB until somebody ends that mode.
//!
//! Run it on a cluster node, as root or as a member of the group `haclient`. To end it:
//! `crm_attribute --name maintenance-mode --delete`.

use pacemaker_client::cib::{Client, Section};
use std::error::Error;

const MAINTENANCE: &str = "<crm_config><cluster_property_set id='example'>
    <nvpair id='example-maintenance' name='maintenance-mode' value='true'/>
</cluster_property_set></crm_config>";

fn main() -> Result<(), Box<dyn Error>> {
    let mut watcher = Client::connect("example")?;
    let changes = watcher.watch()?;

    let mut cib = Client::connect("example")?;
    cib.modify(Section::Options, MAINTENANCE.parse()?)?;

    for change in changes {
        println!("version {}", change?.version());

        if cib.search("//nvpair[@id='example-maintenance']")?.is_none() {
            break;
        }
        println!("in maintenance");
    }

    cib.delete(Section::Options, "<cluster_property_set id='example'/>".parse()?)?;
    Ok(())
}
