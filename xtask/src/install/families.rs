//! Where the files of Heartbeat and AIS are installed.

use super::{Content, Item, all_pages, belongs_to_package, file_name, folder, library_items};
use super::{header_copies, pkgconfig_item, program_items, read, stack};
use crate::{
    Result,
    families::{FAMILIES, Family, Files, PROVIDER},
    generation::Generation,
    layout::{LIBRARY_FOLDER, Layout, root},
};
use core_types::paths::OCF_AGENTS;
use std::path::Path;

/// Returns all files of both families. Programs that a package of this system has are left out: Systole's heartbeat needs that
/// package's scripts, and uninstalling could not give its daemons back.
pub(super) fn all_items(layout: &Layout, built: &Path) -> Result<Vec<Item>> {
    let mut all = Vec::new();
    for family in &FAMILIES {
        for files in family.files() {
            match files {
                Files::Replacement(name) if belongs_to_package(&layout.with_destdir(&layout.program(name))) => {
                    println!("kept, because a package has it: {}; see `make deb`", layout.program(name));
                }
                _ => all.extend(items(layout, family, files, built)?),
            }
        }
    }
    // several components share them, and they are removed last
    all.sort_by_key(|item| !matches!(item.content, Content::Folder));
    Ok(all)
}

/// Returns what to install for some files of a family. Libraries and programs are copied from the folder `built`.
pub(crate) fn items(layout: &Layout, family: &Family, files: Files, built: &Path) -> Result<Vec<Item>> {
    let libdir = layout.with_destdir(&layout.libdir());
    let libraries = family.libraries.iter().map(|library| library_items(&libdir, *library, built, library.0));
    let mut items = all_pages(layout, Generation::of_system())?;
    items.retain(|page| files.has_page(&file_name(&page.path)));
    match files {
        Files::Replacement(name) => {
            items.push(folder(layout, &layout.heartbeat_daemons()));
            items.extend(program_items(layout, name, built.join(name)));
        }
        Files::Program(name) => items.extend(program_items(layout, name, built.join(name))),
        Files::Unit(name) => items.push(stack::unit(layout, name)?),
        Files::Agent(name) => items.extend(agent(layout, name, Content::Copy(root().join("src/scripts").join(name)))),
        Files::BuiltAgent(name) => items.extend(agent(layout, name, Content::Copy(built.join(name)))),
        Files::Libraries => items.extend(libraries.flat_map(|[file, loaded, _]| [file, loaded])),
        Files::Headers(_) => {
            items.extend(libraries.map(|[_, _, linked]| linked));
            items.extend(development_items(layout, family)?);
        }
        Files::Pages(_) => {}
    }
    Ok(items)
}

/// Returns a resource agent and its provider's folder.
fn agent(layout: &Layout, name: &str, content: Content) -> [Item; 2] {
    let agents = format!("{}/{PROVIDER}", OCF_AGENTS.replacen("/usr", &layout.prefix(), 1));
    [folder(layout, &agents), Item::new(layout.with_destdir(&agents).join(name), content, 0o755)]
}

/// Returns a family's headers and pkg-config files. Headers with the names of Debian's get a folder of their own.
pub(super) fn development_items(layout: &Layout, family: &Family) -> Result<Vec<Item>> {
    let (mut items, mut includedir) = (Vec::new(), layout.includedir());
    if family.over.is_some() {
        includedir = format!("{includedir}/{LIBRARY_FOLDER}");
        items.push(folder(layout, &includedir));
    }
    for name in family.header_folders() {
        let to = format!("{includedir}/{name}");
        items.push(folder(layout, &to));
        items.extend(header_copies(&root().join("include").join(name), &layout.with_destdir(&to))?);
    }
    for (library, _) in family.libraries {
        let name = format!("{}{library}.pc", family.module_prefix);
        let template = read(&format!("pkgconfig/{name}.in"))?;
        let text = layout.fill(&template.replace("@includedir@", &includedir).replace("@version@", family.project.1));
        items.push(pkgconfig_item(layout, &name, text));
    }
    Ok(items)
}
