//! Installs and removes a selection of the C libraries, with their headers, pkg-config files and manual pages.
//!
//! Unlike `make install`, it puts all libraries into one directory, so that they find each other without the system's.

use super::{
    Content, Item, corosync_headers, families, file_name, folder, generated_page, install_item, library_items,
    pacemaker_headers, pages_of, pkgconfig_items, program_items, remove_item, without_line_tables,
};
use crate::{
    Result, build,
    families::FAMILIES,
    layout::{self, Layout},
    libraries::{COROSYNC, PACEMAKER, Selection},
    manual,
    pages::ProgramPage,
};
use std::path::Path;

/// Builds and installs a selection, and says how to use it.
pub fn install(layout: &Layout, selection: &Selection) -> Result<()> {
    // The system's daemons need internal functions that some of these libraries lack.
    let replaces_systems = layout.is_system() && layout.destdir.is_empty() && Path::new(super::PACEMAKERD).exists();
    if replaces_systems && selection.has_family(PACEMAKER) {
        return Err("prefix=/usr would replace libraries that this system's Pacemaker needs; choose another".to_owned());
    }

    let built = build::build_selection(selection)?;
    if layout.destdir.is_empty() {
        let stripped = without_line_tables(&items(layout, selection, &built)?, &built)?;
        install_from(layout, selection, stripped.path())?;
    } else {
        install_from(layout, selection, &built)?;
    }
    super::update_loader_cache(layout)?;

    println!("installed in {}; to use the libraries:", layout.with_destdir(&layout.prefix()).display());
    println!("  export PKG_CONFIG_PATH={} MANPATH={}:", layout.pkgconfigdir(), layout.mandir());
    Ok(())
}

/// Installs a selection, with the libraries and programs from the directory `built`.
pub fn install_from(layout: &Layout, selection: &Selection, built: &Path) -> Result<()> {
    items(layout, selection, built)?.iter().try_for_each(install_item)
}

/// Removes what [`install`] has installed.
pub fn uninstall(layout: &Layout, selection: &Selection) -> Result<()> {
    items(layout, selection, Path::new(""))?.iter().rev().try_for_each(remove_item)
}

/// Returns everything to install, directories first.
fn items(layout: &Layout, selection: &Selection, built: &Path) -> Result<Vec<Item>> {
    let libdir = layout.with_destdir(&layout.libdir());
    let mut items = vec![folder(layout, &layout.libdir())];
    items.extend(development_items(layout, selection)?);
    for library in &selection.libraries {
        items.extend(library_items(&libdir, (library.name, library.version), built, &library.product));
    }

    let overviews = selection.libraries.iter().filter_map(|library| manual::overview(library.name));
    let mut written: Vec<String> = overviews.map(str::to_owned).collect();
    if selection.has_family(PACEMAKER) {
        written.extend(manual::COMMON_PAGES.map(str::to_owned));
    }
    for program in &selection.programs {
        items.extend(program_items(layout, program, built.join(program)));
        for name in layout::names(program) {
            written.push(ProgramPage::find(name)?.file_name());
        }
    }
    items.extend(pages_of(layout, &written));

    let generated = manual::pages_for(&selection.libraries, selection.generation)?;
    items.extend(generated.into_iter().map(|page| generated_page(layout, page)));

    items.sort_by_key(|item| !matches!(item.content, Content::Folder));
    Ok(items)
}

/// Returns the libraries' pkg-config files, and all headers of their families, which include each other.
fn development_items(layout: &Layout, selection: &Selection) -> Result<Vec<Item>> {
    let mut modules: Vec<String> = selection.libraries.iter().map(|library| library.module.clone()).collect();
    let mut items = pkgconfig_items(layout, selection.generation, &layout.libdir())?;
    if selection.has_family(COROSYNC) {
        modules.push(COROSYNC.to_owned());
        items.extend(corosync_headers(layout)?);
    }
    if selection.has_family(PACEMAKER) {
        items.extend(pacemaker_headers(layout, selection.generation)?);
    }
    for family in FAMILIES.iter().filter(|family| selection.has_family(family.name)) {
        items.extend(families::development_items(layout, family)?);
    }

    items.retain(|item| file_name(&item.path).strip_suffix(".pc").is_none_or(|name| modules.contains(&name.into())));
    Ok(items)
}
