//! Installs the built files where Debian's packages have them, and removes exactly these files.

use crate::{
    Result, build, former, headers,
    layout::{self, LIBRARIES, Layout},
    manual, run,
};
use core_types::paths::PACEMAKER_FEATURES;
use std::{
    fs,
    os::unix::fs::{PermissionsExt, symlink},
    path::{Path, PathBuf},
    process::Command,
};

/// The distribution's pacemakerd.
const PACEMAKERD: &str = "/usr/sbin/pacemakerd";

/// The content of a path.
pub(crate) enum Content {
    /// A copy of a file.
    Copy(PathBuf),
    /// Text made from a template.
    Text(String),
    /// A link to a name beside it.
    Link(String),
    /// A folder that other packages may use, too. It is removed only when it is empty.
    Folder,
}

/// A file, link or folder to install.
pub(crate) struct Item {
    pub(crate) path: PathBuf,
    pub(crate) content: Content,
    mode: u32,
    /// Whether the administrator may edit it: an existing file is kept, and a changed one is not removed.
    configuration: bool,
}

impl Item {
    pub(crate) fn new(path: PathBuf, content: Content, mode: u32) -> Item {
        Item { path, content, mode, configuration: false }
    }
    /// Returns a configuration file with mode 644, which does not overwrite an existing one.
    fn configuration(path: PathBuf, text: String) -> Item {
        Item { path, content: Content::Text(text), mode: 0o644, configuration: true }
    }
}

/// Installs the release build, removes files that earlier versions left, and prints the number of items.
pub(crate) fn install(layout: &Layout) -> Result<()> {
    let built = build::release_folder()?;
    // this comes first, because the installation may replace the program
    if layout.destdir.is_empty() {
        record_features(Path::new(PACEMAKERD), Path::new(PACEMAKER_FEATURES));
    }
    let count = install_from(layout, &built)?;
    former::remove(layout)?;
    println!("{count} files, links and folders installed; `make uninstall` with the same settings removes them");
    Ok(())
}

/// Writes what the distribution's `pacemakerd` says about its release to `file`. Keeps the file as it is if that program is missing
/// or is Systole's. An error is only printed, because a user may install below a prefix without root.
fn record_features(pacemakerd: &Path, file: &Path) {
    let features = run::output(Command::new(pacemakerd).arg("--features")).ok();
    let Some(features) = features.filter(|text| !text.contains("(Build: systole-")) else { return };
    let text = format!("{}\n", features.trim_end());
    if let Err(error) = install_item(&Item::new(file.to_owned(), Content::Text(text), 0o644)) {
        println!("pacemaker's release was not recorded: {error}");
    }
}

/// Removes the installed files and links, then empty folders, then files of earlier versions. Keeps changed
/// configuration files, and the record of pacemaker's release, which another installation may use.
pub(crate) fn uninstall(layout: &Layout) -> Result<()> {
    // files are removed whatever they contain
    for item in all_items(layout, Path::new(""))?.iter().rev() {
        remove_item(item)?;
    }
    former::remove(layout)
}

/// Installs everything, with the libraries and daemons from the folder `built`. Returns the number of items.
pub(crate) fn install_from(layout: &Layout, built: &Path) -> Result<usize> {
    let items = all_items(layout, built)?;
    items.iter().try_for_each(install_item)?;
    Ok(items.len())
}

/// Does the same as [`install_from`], but leaves out the libraries and programs that are not in `built`.
pub(crate) fn install_built(layout: &Layout, built: &Path) -> Result<usize> {
    let mut items = all_items(layout, built)?;
    items.retain(|item| !matches!(&item.content, Content::Copy(from) if from.starts_with(built) && !from.exists()));
    items.iter().try_for_each(install_item)?;
    Ok(items.len())
}

/// Returns everything to install, folders first. Libraries and programs are copied from the folder `built`.
fn all_items(layout: &Layout, built: &Path) -> Result<Vec<Item>> {
    let mut items = folder_items(layout);
    items.extend(binary_items(layout, built));
    items.extend(template_items(layout)?);
    items.extend(header_items(layout)?);
    items.extend(manual_items(layout)?);
    Ok(items)
}

/// Returns the folders that are created even if they stay empty, and that uninstalling removes if they are empty.
fn folder_items(layout: &Layout) -> Vec<Item> {
    let paths = [
        format!("{}/corosync", layout.includedir()),
        format!("{}/pacemaker", layout.includedir()),
        format!("{}/pacemaker/crm", layout.includedir()),
        format!("{}/pacemaker/crm/cib", layout.includedir()),
        layout.libdir(),
        layout.pkgconfigdir(),
        layout.pacemaker_daemons(),
        format!("{}/corosync", layout.sysconfdir()),
        format!("{}/corosync/uidgid.d", layout.sysconfdir()),
        format!("{}/lib/corosync", layout.localstatedir()),
        format!("{}/log/corosync", layout.localstatedir()),
    ];
    paths.iter().map(|path| Item::new(layout.with_destdir(path), Content::Folder, 0o755)).collect()
}

/// Returns the libraries with the links for the loader and the linker, and the programs.
fn binary_items(layout: &Layout, built: &Path) -> Vec<Item> {
    let folder = layout.with_destdir(&layout.libdir());
    let mut items = Vec::new();
    for library in layout::libraries() {
        let [file, loaded, linked] = layout::library_files(library);
        items.push(Item::new(folder.join(&file), Content::Copy(built.join(&linked)), 0o644));
        items.push(Item::new(folder.join(loaded), Content::Link(file.clone()), 0o777));
        items.push(Item::new(folder.join(linked), Content::Link(file), 0o777));
    }
    items.extend(layout::programs().flat_map(|name| program_items(layout, name, built.join(name))));
    items
}

/// Returns a program, which is a copy of the file `from`, and the links to it.
pub(crate) fn program_items(layout: &Layout, program: &str, from: PathBuf) -> Vec<Item> {
    let item = |name: &str, content, mode| Item::new(layout.with_destdir(&layout.program(name)), content, mode);
    let links = layout::links(program).iter().map(|name| item(name, Content::Link(program.to_owned()), 0o777));
    [item(program, Content::Copy(from), 0o755)].into_iter().chain(links).collect()
}

/// Returns the pkg-config files, systemd units and configuration files, with the layout's paths filled in.
fn template_items(layout: &Layout) -> Result<Vec<Item>> {
    let root = layout::root();
    let filled = |path: &str| -> Result<String> {
        let file = root.join(path);
        let text = fs::read_to_string(&file).map_err(|error| format!("{}: {error}", file.display()))?;
        Ok(layout.fill(&text))
    };
    let (etc, pc) = (layout.sysconfdir(), layout.pkgconfigdir());
    let mut items = Vec::new();
    let corosync = LIBRARIES.iter().map(|(name, _)| format!("lib{name}")).chain(["corosync".to_owned()]);
    for name in corosync.chain(layout::pacemaker_libraries().iter().map(|(name, _)| layout::pacemaker_module(name))) {
        let text = filled(&format!("pkgconfig/{name}.pc.in"))?;
        items.push(Item::new(layout.with_destdir(&format!("{pc}/{name}.pc")), Content::Text(text), 0o644));
    }
    let (unit, mut text) = (layout.unit(), filled("conf/corosync.service.in")?);
    if !unit.ends_with("/corosync.service") {
        // `systemctl enable` gives it the name of Debian's unit, and `systemctl disable` gives the name back.
        text.push_str("Alias=corosync.service\n");
    }
    items.push(Item::new(layout.with_destdir(&unit), Content::Text(text), 0o644));
    let text = filled("conf/cluster-status.service.in")?;
    items.push(Item::new(layout.with_destdir(&layout.viewer_unit()), Content::Text(text), 0o644));
    for name in ["corosync.conf.example", "corosync.conf.alone"] {
        let text = filled(&format!("conf/{name}"))?;
        items.push(Item::new(layout.with_destdir(&format!("{etc}/corosync/{name}")), Content::Text(text), 0o644));
    }
    items.push(Item::configuration(
        layout.with_destdir(&format!("{etc}/default/corosync")),
        filled("conf/corosync.default")?,
    ));
    let rotation = layout.with_destdir(&format!("{etc}/logrotate.d/corosync"));
    items.push(Item::configuration(rotation, filled("conf/corosync.logrotate.in")?));
    Ok(items)
}

/// Installs only the manual pages.
pub(crate) fn install_manuals(layout: &Layout) -> Result<()> {
    manual_items(layout)?.iter().try_for_each(install_item)
}

/// Returns a copy of the libraries' headers, at the same path in the layout's include folder as below `include`.
fn header_items(layout: &Layout) -> Result<Vec<Item>> {
    let (from, to) = (layout::root().join("include"), layout.with_destdir(&layout.includedir()));
    let has_library =
        |header: &PathBuf| !(header.starts_with(from.join("pacemaker")) && layout::pacemaker_libraries().is_empty());
    let headers = headers::list_files(&from)?.into_iter().filter(has_library);
    let place = |header: &Path| to.join(header.strip_prefix(&from).unwrap_or(header));
    Ok(headers.map(|header| Item::new(place(&header), Content::Copy(header), 0o644)).collect())
}

/// Returns the manual pages `man/NAME.SECTION`, and the generated pages of functions.
fn manual_items(layout: &Layout) -> Result<Vec<Item>> {
    let folder = layout.with_destdir(&layout.mandir());
    let mut items = Vec::new();
    for page in files(&layout::root().join("man"))? {
        let section = page.extension().unwrap_or_default().to_string_lossy().into_owned();
        let path = folder.join(format!("man{section}")).join(file_name(&page));
        items.push(Item::new(path, Content::Copy(page), 0o644));
    }
    for (page, text) in manual::pages()? {
        items.push(Item::new(folder.join("man3").join(page), Content::Text(text), 0o644));
    }
    Ok(items)
}

/// Returns the last part of a path, or an empty text if it has none.
fn file_name(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

/// Returns the files in a folder, sorted.
pub(crate) fn files(folder: &Path) -> Result<Vec<PathBuf>> {
    let entries = fs::read_dir(folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    let mut found: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).filter(|path| path.is_file()).collect();
    found.sort();
    Ok(found)
}

/// Writes a file, link or folder, with the folders above it. The error names the path.
pub(crate) fn install_item(item: &Item) -> Result<()> {
    write_item(item).map_err(|error| format!("{}: {error}", item.path.display()))
}

/// Creates a folder, or replaces a file or link atomically. Keeps an existing configuration file.
fn write_item(item: &Item) -> std::io::Result<()> {
    if item.configuration && item.path.exists() {
        return Ok(());
    }
    if matches!(item.content, Content::Folder) {
        return fs::create_dir_all(&item.path);
    }
    if let Some(folder) = item.path.parent() {
        fs::create_dir_all(folder)?;
    }
    // Written beside the old file, then renamed: running programs keep their library, and none ever sees half a file.
    let fresh = item.path.with_file_name(format!(".{}.new", file_name(&item.path)));
    let _ignored = fs::remove_file(&fresh); // left by an interrupted installation
    match &item.content {
        Content::Copy(from) => fs::copy(from, &fresh).map(drop)?,
        Content::Text(text) => fs::write(&fresh, text)?,
        Content::Link(to) => symlink(to, &fresh)?,
        Content::Folder => {}
    }
    if !matches!(item.content, Content::Link(_)) {
        fs::set_permissions(&fresh, fs::Permissions::from_mode(item.mode))?;
    }
    fs::rename(&fresh, &item.path)
}

/// Removes an installed item; a missing one is not an error. Keeps changed configuration files, and folders that are
/// not empty or belong to a Debian package.
fn remove_item(item: &Item) -> Result<()> {
    let removed = match &item.content {
        Content::Folder if belongs_to_package(&item.path) => return Ok(()),
        // Not empty or missing: other programs may use it.
        Content::Folder => return fs::remove_dir(&item.path).or(Ok(())),
        Content::Text(text) if item.configuration && fs::read_to_string(&item.path).is_ok_and(|now| now != *text) => {
            println!("kept, because it was changed: {}", item.path.display());
            return Ok(());
        }
        _ => fs::remove_file(&item.path),
    };
    match removed {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(format!("{}: {error}", item.path.display())),
        _ => Ok(()),
    }
}

/// Returns whether one of Debian's packages has a folder, which may be empty.
fn belongs_to_package(folder: &Path) -> bool {
    run::output(Command::new("dpkg-query").arg("--search").arg(folder)).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_features_of_the_distribution_are_recorded() {
        let folder = std::env::temp_dir().join(format!("systole-features-{}", std::process::id()));
        let (program, file) = (folder.join("pacemakerd"), folder.join("state/features"));
        record_features(&program, &file);
        assert!(!file.exists());
        for build in ["abc", "systole-1.0.0"] {
            let script = format!("#!/bin/sh\necho 'Pacemaker 2.1.6 (Build: {build})'\n");
            install_item(&Item::new(program.clone(), Content::Text(script), 0o755)).unwrap();
            record_features(&program, &file);
            assert_eq!(fs::read_to_string(&file).unwrap(), "Pacemaker 2.1.6 (Build: abc)\n");
        }
        fs::remove_dir_all(folder).unwrap();
    }
}
