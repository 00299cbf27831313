//! The units, scripts and agents that a node needs if it has none of the system's packages of corosync and pacemaker.

use super::{Content, Item, filled, pages_of};
use crate::{
    Result,
    layout::{Layout, NOTIFIER, REMOTE_DAEMON},
};
use core_types::paths::OCF_AGENTS;

/// Returns a script from `src/scripts` with its manual page. `folder` is where it is installed.
fn script(layout: &Layout, folder: &str, name: &str) -> Result<Vec<Item>> {
    let page = if folder.starts_with(OCF_AGENTS) { format!("ocf_pacemaker_{name}.7") } else { format!("{name}.8") };
    let text = filled(layout, &format!("src/scripts/{name}"))?;
    let script = Item::new(layout.with_destdir(folder).join(name), Content::Text(text), 0o755);
    Ok(pages_of(layout, &[&page]).into_iter().chain([script]).collect())
}

fn scripts(layout: &Layout, folder: &str, names: &[&str]) -> Result<Vec<Item>> {
    let all = names.iter().map(|name| script(layout, folder, name)).collect::<Result<Vec<_>>>()?;
    Ok(all.into_iter().flatten().collect())
}

/// Returns a unit from its template in `conf`.
pub(super) fn unit(layout: &Layout, name: &str) -> Result<Item> {
    let text = filled(layout, &format!("conf/{name}.service.in"))?;
    Ok(Item::new(layout.with_destdir(&layout.unit_of(name)), Content::Text(text), 0o644))
}

/// Returns a unit and the file with its options. Owning that file also keeps the purge of the system's package from deleting it.
fn service(layout: &Layout, name: &str) -> Result<Vec<Item>> {
    let options = layout.with_destdir(&format!("{}/default/{name}", layout.sysconfdir()));
    Ok(vec![unit(layout, name)?, Item::configuration(options, filled(layout, &format!("conf/{name}.default"))?)])
}

pub(crate) fn corosync_items(layout: &Layout) -> Result<Vec<Item>> {
    script(layout, &format!("{}/bin", layout.prefix()), "corosync-blackbox")
}

/// Returns the tools for members and remote nodes.
pub(crate) fn client_items(layout: &Layout) -> Result<Vec<Item>> {
    let mut items = scripts(layout, &layout.sbindir(), &["cibsecret", "crm_report"])?;
    items.extend(service(layout, "crm_mon")?);
    Ok(items)
}

pub(crate) fn member_items(layout: &Layout) -> Result<Vec<Item>> {
    let mut items = scripts(layout, &layout.sbindir(), &["fence_legacy", "fence_watchdog"])?;
    items.extend(scripts(layout, &format!("{OCF_AGENTS}/pacemaker"), &["controld", "remote"])?);
    items.push(unit(layout, "pacemaker")?);
    Ok(items)
}

pub(crate) fn remote_items(layout: &Layout) -> Result<Vec<Item>> {
    // Container images and bundles still start the daemon by its name from Pacemaker 1.
    let link = layout.with_destdir(&layout.program("pacemaker_remoted"));
    let page = layout.with_destdir(&layout.mandir()).join("man8/pacemaker_remoted.8");
    Ok(vec![
        unit(layout, "pacemaker_remote")?,
        Item::new(link, Content::Link(REMOTE_DAEMON.to_owned()), 0o777),
        Item::new(page, Content::Copy(crate::layout::root().join(format!("man/{REMOTE_DAEMON}.8"))), 0o644),
    ])
}

/// Returns all of them.
pub(super) fn all_items(layout: &Layout) -> Result<Vec<Item>> {
    let parts = [corosync_items(layout)?, client_items(layout)?, member_items(layout)?, remote_items(layout)?];
    // Debian has this service in a package of its own, which stays beside the standalone packages.
    Ok(parts.into_iter().flatten().chain(service(layout, NOTIFIER)?).collect())
}
