//! The units, scripts and agents that a node needs if it has none of the system's packages of corosync and pacemaker.

use super::{Content, Item, filled, pages_of};
use crate::{Result, layout::Layout};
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

pub(crate) fn corosync_items(layout: &Layout) -> Result<Vec<Item>> {
    script(layout, &format!("{}/bin", layout.prefix()), "corosync-blackbox")
}

/// Returns the tools for members and remote nodes.
pub(crate) fn client_items(layout: &Layout) -> Result<Vec<Item>> {
    scripts(layout, &layout.sbindir(), &["cibsecret", "crm_report"])
}

pub(crate) fn member_items(layout: &Layout) -> Result<Vec<Item>> {
    let mut items = scripts(layout, &layout.sbindir(), &["fence_legacy", "fence_watchdog"])?;
    items.extend(scripts(layout, &format!("{OCF_AGENTS}/pacemaker"), &["controld", "remote"])?);
    items.push(unit(layout, "pacemaker")?);
    Ok(items)
}

pub(crate) fn remote_items(layout: &Layout) -> Result<Vec<Item>> {
    Ok(vec![unit(layout, "pacemaker_remote")?])
}

/// Returns all of them.
pub(super) fn all_items(layout: &Layout) -> Result<Vec<Item>> {
    let parts = [corosync_items(layout)?, client_items(layout)?, member_items(layout)?, remote_items(layout)?];
    Ok(parts.into_iter().flatten().collect())
}
