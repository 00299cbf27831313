//! Puts the cluster into maintenance mode, and prints the changes of the CIB until somebody ends that mode.
//!
//! Run it on a cluster node, as root or as a member of the group `haclient`. To end it:
//! `crm_attribute --name maintenance-mode --delete`.

use pacemaker_client::{
    cib::{AsyncClient, Section},
    tokio::StreamExt,
};
use std::error::Error;

const MAINTENANCE: &str = "<crm_config><cluster_property_set id='example'>
    <nvpair id='example-maintenance' name='maintenance-mode' value='true'/>
</cluster_property_set></crm_config>";

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let cib = AsyncClient::connect("example").await?;
    let mut changes = cib.watch().await?;

    cib.modify(Section::Options, MAINTENANCE.parse()?).await?;

    while let Some(change) = changes.next().await {
        println!("version {}", change?.version());

        if cib.search("//nvpair[@id='example-maintenance']").await?.is_none() {
            break;
        }
        println!("in maintenance");
    }

    cib.delete(Section::Options, "<cluster_property_set id='example'/>".parse()?).await?;
    Ok(())
}
