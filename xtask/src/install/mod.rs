//! Installs the built files where Debian's packages have them, and removes exactly these files.

mod corosync_release;
pub(crate) mod families;
pub mod libraries;
pub(crate) mod sbd_units;
pub(crate) mod stack;
pub(crate) mod verify_units;

use crate::{
    Result, build,
    generation::Generation,
    layout::{self, LIBRARIES, Layout, VIEWER},
    manual, run,
};
use core_types::{COMPLETION_VARIABLE, paths::PACEMAKER_FEATURES};
use std::{
    fs,
    os::unix::fs::{PermissionsExt, symlink},
    path::{Path, PathBuf},
    process::Command,
};
use tempfile::TempDir;

/// The distribution's pacemakerd.
const PACEMAKERD: &str = "/usr/sbin/pacemakerd";

/// The end of each installed header.
const VERSION_MACROS: &str = concat!(
    "\n/* Systole's own version. Upstream's headers do not define it. */\n#ifndef SYSTOLE_VERSION\n",
    concat!("#define SYSTOLE_VERSION \"", env!("CARGO_PKG_VERSION"), "\"\n"),
    concat!("#define SYSTOLE_VERSION_MAJOR ", env!("CARGO_PKG_VERSION_MAJOR"), "\n"),
    concat!("#define SYSTOLE_VERSION_MINOR ", env!("CARGO_PKG_VERSION_MINOR"), "\n"),
    concat!("#define SYSTOLE_VERSION_PATCH ", env!("CARGO_PKG_VERSION_PATCH"), "\n#endif\n"),
);

/// The content of a path.
pub enum Content {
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
pub struct Item {
    pub(crate) path: PathBuf,
    pub(crate) content: Content,
    mode: u32,
    /// Whether the administrator may edit it: an existing file is kept, and a changed one is not removed.
    configuration: bool,
}

impl Item {
    /// Returns a file with this content and mode.
    pub fn new(path: PathBuf, content: Content, mode: u32) -> Item {
        Item { path, content, mode, configuration: false }
    }
    /// Returns a configuration file with mode 644, which does not overwrite an existing one.
    pub fn configuration(path: PathBuf, text: String) -> Item {
        Item { path, content: Content::Text(text), mode: 0o644, configuration: true }
    }
}

/// Installs the release build and prints the number of items.
pub fn install(layout: &Layout) -> Result<()> {
    let mut built = build::release_folder()?;
    let stripped;
    if layout.destdir.is_empty() {
        // A packager moves the line tables to a package of their own. On a node, they would take most of a gigabyte.
        stripped = without_line_tables(&all_items(layout, &built)?, &built)?;
        built = stripped.path().to_owned();

        // this comes first, because the installation may replace the program
        record_features(Path::new(PACEMAKERD), Path::new(PACEMAKER_FEATURES));
        corosync_release::record(Path::new(&layout.program("corosync")));
    }
    let count = install_from(layout, &built)?;
    update_loader_cache(layout)?;
    if layout.is_searched_first() {
        println!("note: the tools, headers and .pc files in {} now come before the system's", layout.prefix());
    }
    println!("{count} files, links and folders installed; `make uninstall` with the same settings removes them");
    Ok(())
}

/// Tells the loader about new libraries, if they are in its directories.
fn update_loader_cache(layout: &Layout) -> Result<()> {
    if layout.is_system() && layout.destdir.is_empty() {
        run::run(&mut Command::new("/sbin/ldconfig"))?;
    }
    Ok(())
}

/// Copies the items' programs and libraries from the folder `built` to a temporary one. They keep the names of their functions.
fn without_line_tables(items: &[Item], built: &Path) -> Result<TempDir> {
    let to = tempfile::tempdir().map_err(|error| format!("no temporary directory: {error}"))?;
    for item in items {
        if let Content::Copy(from) = &item.content
            && let Ok(name) = from.strip_prefix(built)
        {
            run::run(Command::new("strip").args(["--strip-debug", "-o"]).arg(to.path().join(name)).arg(from))?;
        }
    }
    Ok(to)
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

/// Removes the installed files and links, then empty folders. Keeps changed
/// configuration files, and the record of pacemaker's release, which another installation may use.
pub fn uninstall(layout: &Layout) -> Result<()> {
    // files are removed whatever they contain
    for item in all_items(layout, Path::new(""))?.iter().rev() {
        remove_item(item)?;
    }
    Ok(())
}

/// Installs everything, with the libraries and daemons from the folder `built`. Returns the number of items.
pub fn install_from(layout: &Layout, built: &Path) -> Result<usize> {
    let items = all_items(layout, built)?;
    items.iter().try_for_each(install_item)?;
    Ok(items.len())
}

/// Does the same as [`install_from`], but leaves out Heartbeat, AIS, and the libraries and programs that are not in `built`.
pub(crate) fn install_built(layout: &Layout, built: &Path) -> Result<usize> {
    let mut items = cluster_items(layout, built)?;
    items.retain(|item| !matches!(&item.content, Content::Copy(from) if from.starts_with(built) && !from.exists()));
    items.iter().try_for_each(install_item)?;
    Ok(items.len())
}

/// Returns everything to install, folders first. Libraries and programs are copied from the folder `built`.
fn all_items(layout: &Layout, built: &Path) -> Result<Vec<Item>> {
    let mut items = cluster_items(layout, built)?;
    items.extend(families::all_items(layout, built)?);
    Ok(items)
}

/// Returns the part of [`all_items`] for corosync and pacemaker.
fn cluster_items(layout: &Layout, built: &Path) -> Result<Vec<Item>> {
    let generation = Generation::of_system();
    let mut items = folder_items(layout);
    items.extend(binary_items(layout, generation, built));
    items.extend(corosync_settings(layout)?);
    let viewer = filled(layout, "conf/cluster-status.service.in")?;
    items.push(Item::new(layout.with_destdir(&layout.unit_of(VIEWER)), Content::Text(viewer), 0o644));
    items.extend(verify_units::items(layout));
    items.extend(sbd_units::items(layout));
    let settings = layout.with_destdir(&format!("{}/default/{VIEWER}", layout.sysconfdir()));
    items.push(Item::configuration(settings, filled(layout, "conf/cluster-status.default")?));
    items.extend(pkgconfig_items(layout, generation, &layout.standalone_libdir())?);
    items.extend(header_items(layout, generation)?);
    items.extend(manual_items(layout, generation)?);
    items.extend(example_items(layout));
    // With another prefix, the system's pacemaker stays in charge.
    if layout.is_system() {
        items.extend(stack::all_items(layout)?);
        items.extend(generation.standalone().iter().map(|library| linker_link(layout, *library)));
        let setting = layout.with_destdir(&format!("{}/ld.so.conf.d/00-systole-standalone.conf", layout.sysconfdir()));
        items.push(Item::new(setting, Content::Text(format!("{}\n", layout.standalone_libdir())), 0o644));
    }
    Ok(items)
}

/// Returns the link with which a plain `-lNAME` finds a standalone library: the linker does not search where the loader does.
fn linker_link(layout: &Layout, library: (&str, &str)) -> Item {
    let [file, _, linked] = layout::library_files(library);
    let target = format!("{}/{file}", layout::STANDALONE_FOLDER);
    Item::new(layout.with_destdir(&layout.libdir()).join(linked), Content::Link(target), 0o777)
}

/// Returns the sources of the example programs. They are listed, because a user may have built them in their directory.
pub(crate) fn example_items(layout: &Layout) -> Vec<Item> {
    let own = format!("{}/share/systole", layout.prefix());
    let examples = format!("{own}/examples");

    let mut items = vec![folder(layout, &own), folder(layout, &examples)];
    for name in [
        "cib-change.c",
        "cib-mirror.c",
        "cib-watch.c",
        "cpg.c",
        "failover.sh",
        "failover.xml",
        "fence.c",
        "nodes.c",
        "quorum.c",
        "run-agent.c",
        "supervise.c",
        "CMakeLists.txt",
        "Makefile",
        "meson.build",
    ] {
        let source = layout::root().join("docs/examples").join(name);
        items.push(Item::new(layout.with_destdir(&examples).join(name), Content::Copy(source), 0o644));
    }

    // Debian 12's development package lacks this header, and cannot be installed together with Systole's.
    let header = layout::root().join("include/pacemaker/pacemaker.h");
    items.push(Item::new(layout.with_destdir(&examples).join("pacemaker.h"), Content::Copy(header), 0o644));
    items
}

/// Returns the folders that uninstalling removes if they are empty, each before those in it.
fn folder_items(layout: &Layout) -> Vec<Item> {
    let headers = ["corosync", "pacemaker", "pacemaker/crm"].map(str::to_owned);
    let inner = ["cib", "cluster", "common", "pengine"].map(|folder| format!("pacemaker/crm/{folder}"));
    let others = [layout.libdir(), layout.standalone_libdir(), layout.pkgconfigdir(), layout.pacemaker_daemons()];
    let paths =
        headers.into_iter().chain(inner).map(|folder| format!("{}/{folder}", layout.includedir())).chain(others);
    paths.map(|path| folder(layout, &path)).collect()
}

fn folder(layout: &Layout, path: &str) -> Item {
    Item::new(layout.with_destdir(path), Content::Folder, 0o755)
}

/// Returns the libraries and the programs.
fn binary_items(layout: &Layout, generation: &Generation, built: &Path) -> Vec<Item> {
    let [folder, standalone] = [layout.libdir(), layout.standalone_libdir()].map(|path| layout.with_destdir(&path));
    let mut items: Vec<Item> =
        layout::libraries().flat_map(|library| library_items(&folder, library, built, library.0)).collect();
    for library in generation.standalone() {
        items.extend(library_items(&standalone, *library, built, &generation.product(*library)));
    }
    items.extend(layout::programs().flat_map(|name| program_items(layout, name, built.join(name))));
    items
}

/// Returns a library that cargo has built as `product`, and the links for the loader and for the linker.
pub(crate) fn library_items(folder: &Path, library: (&str, &str), built: &Path, product: &str) -> [Item; 3] {
    let [file, loaded, linked] = layout::library_files(library);
    [
        Item::new(folder.join(&file), Content::Copy(built.join(format!("lib{product}.so"))), 0o644),
        Item::new(folder.join(loaded), Content::Link(file.clone()), 0o777),
        Item::new(folder.join(linked), Content::Link(file), 0o777),
    ]
}

/// Returns a program, which is a copy of the file `from`, the links to it, and the completions of a tool.
pub(crate) fn program_items(layout: &Layout, program: &str, from: PathBuf) -> Vec<Item> {
    let item = |name: &str, content, mode| Item::new(layout.with_destdir(&layout.program(name)), content, mode);
    let links = layout::links(program).iter().map(|name| item(name, Content::Link(program.to_owned()), 0o777));
    let completions = layout::completed(program).iter().flat_map(|tool| completion_items(layout, program, tool));
    let examples = if program == layout::SANDBOX { sandbox_example_items(layout) } else { Vec::new() };
    [item(program, Content::Copy(from), 0o755)].into_iter().chain(links).chain(completions).chain(examples).collect()
}

/// Returns the examples of the sandbox. They come with it, because its package needs no other one of Systole's.
fn sandbox_example_items(layout: &Layout) -> Vec<Item> {
    let directories =
        ["", "/examples", "/examples/sandbox"].map(|name| format!("{}/share/systole{name}", layout.prefix()));
    let services =
        ["mariadb", "nginx", "postgresql", "redis"].map(|name| [format!("{name}.sh"), format!("{name}.xml")]);
    let tests = ["conftest.py", "dummy.xml", "failover.rs", "test_failover.py"].map(str::to_owned);

    let copy = |name: String| {
        let source = layout::root().join("docs/examples/sandbox").join(&name);
        Item::new(layout.with_destdir(&directories[2]).join(name), Content::Copy(source), 0o644)
    };
    let files = services.into_iter().flatten().chain(tests).map(copy);
    directories.iter().map(|path| folder(layout, path)).chain(files).collect()
}

/// Returns the files with which bash, zsh and fish ask a program to complete a tool's options. They never run a link: that may be
/// Debian's `corosync-keygen` again while a shell still has the function.
fn completion_items(layout: &Layout, program: &str, tool: &str) -> [Item; 3] {
    let ask = |shell: &str| format!("{COMPLETION_VARIABLE}={shell} {} {tool}", layout.program(program));
    let function = format!("_clap_dynamic_completer_{}", tool.replace('-', "_"));
    let quoting = include_str!("quote.bash").replace("@NAME@", &tool.replace('-', "_")).replace("@TOOL@", tool);
    [
        (format!("bash-completion/completions/{tool}"), format!("eval \"$({})\"\n{quoting}", ask("bash"))),
        (
            format!("zsh/vendor-completions/_{tool}"),
            format!("#compdef {tool}\neval \"$({})\"\n{function}\n", ask("zsh")),
        ),
        (format!("fish/vendor_completions.d/{tool}.fish"), format!("{} | source\n", ask("fish"))),
    ]
    .map(|(path, text)| {
        Item::new(layout.with_destdir(&format!("{}/share/{path}", layout.prefix())), Content::Text(text), 0o644)
    })
}

/// Returns the text of one of the project's files, with the layout's paths filled in.
pub(crate) fn filled(layout: &Layout, path: &str) -> Result<String> {
    Ok(layout.fill(&read(path)?))
}

fn read(path: &str) -> Result<String> {
    let file = layout::root().join(path);
    fs::read_to_string(&file).map_err(|error| format!("{}: {error}", file.display()))
}

/// Returns a pkg-config file. Outside `/usr` it gives programs a RUNPATH, without which they would load the system's library.
fn pkgconfig_item(layout: &Layout, name: &str, mut text: String) -> Item {
    if !layout.is_system() {
        text = text.replace("-L${libdir}", "-L${libdir} -Wl,-rpath,${libdir}");
    }
    text.insert_str(0, concat!("systole_version=", env!("CARGO_PKG_VERSION"), "\n"));
    Item::new(layout.with_destdir(&layout.pkgconfigdir()).join(name), Content::Text(text), 0o644)
}

/// Returns the pkg-config files. `standalone` is the folder of the libraries that only have the public API.
pub(crate) fn pkgconfig_items(layout: &Layout, generation: &Generation, standalone: &str) -> Result<Vec<Item>> {
    let item = |name: &str, text| pkgconfig_item(layout, &format!("{name}.pc"), text);
    let mut items = Vec::new();
    for name in LIBRARIES.iter().map(|(name, _)| format!("lib{name}")).chain(["corosync".to_owned()]) {
        items.push(item(&name, filled(layout, &format!("pkgconfig/{name}.pc.in"))?));
    }
    for library in generation.libraries {
        let name = layout::pacemaker_module(library.0);
        let libdir = if generation.standalone().contains(&library) { standalone } else { "@libdir@" };
        let text = read(&generation.pkgconfig_template(&name))?.replace("@libdir@", libdir);
        items.push(item(&name, layout.fill(&text.replace("@pacemaker_version@", generation.pacemaker))));
    }
    Ok(items)
}

/// Returns corosync's folders, unit and configuration files.
pub(crate) fn corosync_settings(layout: &Layout) -> Result<Vec<Item>> {
    let (etc, var) = (layout.sysconfdir(), layout.localstatedir());
    let folders = [
        format!("{etc}/corosync"),
        format!("{etc}/corosync/uidgid.d"),
        format!("{var}/lib/corosync"),
        format!("{var}/log/corosync"),
    ];
    let mut items = Vec::from(folders.map(|path| folder(layout, &path)));
    let (unit, mut text) = (layout.unit(), filled(layout, "conf/corosync.service.in")?);
    if !unit.ends_with("/corosync.service") {
        // `systemctl enable` gives it the name of Debian's unit, and `systemctl disable` gives the name back.
        text.push_str("Alias=corosync.service\n");
    }
    items.push(Item::new(layout.with_destdir(&unit), Content::Text(text), 0o644));
    for name in ["corosync.conf.example", "corosync.conf.alone"] {
        let text = filled(layout, &format!("conf/{name}"))?;
        items.push(Item::new(layout.with_destdir(&format!("{etc}/corosync/{name}")), Content::Text(text), 0o644));
    }
    for (folder, template) in [("default", "conf/corosync.default"), ("logrotate.d", "conf/corosync.logrotate.in")] {
        items.push(Item::configuration(
            layout.with_destdir(&format!("{etc}/{folder}/corosync")),
            filled(layout, template)?,
        ));
    }
    Ok(items)
}

/// Installs only the manual pages.
pub fn install_manuals(layout: &Layout) -> Result<()> {
    all_pages(layout, Generation::of_system())?.iter().try_for_each(install_item)
}

/// Returns the headers of corosync and of a generation of pacemaker.
pub(crate) fn header_items(layout: &Layout, generation: &Generation) -> Result<Vec<Item>> {
    let mut items = corosync_headers(layout)?;
    items.extend(pacemaker_headers(layout, generation)?);
    Ok(items)
}

fn corosync_headers(layout: &Layout) -> Result<Vec<Item>> {
    header_copies(&layout::root().join("include/corosync"), &layout.with_destdir(&layout.includedir()).join("corosync"))
}

fn pacemaker_headers(layout: &Layout, generation: &Generation) -> Result<Vec<Item>> {
    header_copies(&generation.headers(), &layout.with_destdir(&layout.includedir()).join("pacemaker"))
}

/// Returns the headers in and below the folder `from`, to be installed in the folder `to`. Each gets the macros with Systole's
/// version, because no header is included by all others.
fn header_copies(from: &Path, to: &Path) -> Result<Vec<Item>> {
    let copy = |header: PathBuf| {
        let text = fs::read_to_string(&header).map_err(|error| format!("{}: {error}", header.display()))?;
        let path = to.join(header.strip_prefix(from).unwrap_or(&header));
        Ok(Item::new(path, Content::Text(text + VERSION_MACROS), 0o644))
    };
    layout::list_files(from)?.into_iter().map(copy).collect()
}

/// Returns the manual pages in the folder `man` with these names, such as `corosync.8`.
pub(crate) fn pages_of(layout: &Layout, names: &[impl AsRef<str>]) -> Vec<Item> {
    let page = |name: &str| {
        let folder = format!("{}/man{}", layout.mandir(), name.rsplit('.').next().unwrap_or_default());
        Item::new(layout.with_destdir(&folder).join(name), Content::Copy(layout::root().join("man").join(name)), 0o644)
    };
    names.iter().map(|name| page(name.as_ref())).collect()
}

/// Returns the manual pages, except those of Heartbeat and AIS.
pub(crate) fn manual_items(layout: &Layout, generation: &Generation) -> Result<Vec<Item>> {
    let mut pages = all_pages(layout, generation)?;
    pages.retain(|page| !crate::families::files().any(|files| files.has_page(&file_name(&page.path))));
    Ok(pages)
}

/// Returns all written manual pages, and the generated pages of functions.
fn all_pages(layout: &Layout, generation: &Generation) -> Result<Vec<Item>> {
    let names: Vec<String> = files(&layout::root().join("man"))?.iter().map(|page| file_name(page)).collect();
    let mut items = pages_of(layout, &names);
    items.extend(manual::pages(generation)?.into_iter().map(|page| generated_page(layout, page)));
    Ok(items)
}

fn generated_page(layout: &Layout, page: manual::Page) -> Item {
    let path = layout.with_destdir(&format!("{}/man3/{}.3", layout.mandir(), page.name));
    Item::new(path, Content::Text(page.text), 0o644)
}

/// Returns the last part of a path, or an empty text if it has none.
fn file_name(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

/// Returns the files in a folder, sorted.
pub fn files(folder: &Path) -> Result<Vec<PathBuf>> {
    let entries = fs::read_dir(folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    let mut found: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).filter(|path| path.is_file()).collect();
    found.sort();
    Ok(found)
}

/// Writes a file, link or folder, with the folders above it. The error names the path.
pub fn install_item(item: &Item) -> Result<()> {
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

/// Returns whether one of Debian's packages has a file, or a folder, which may be empty.
fn belongs_to_package(path: &Path) -> bool {
    run::output(Command::new("dpkg-query").arg("--search").arg(path)).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_features_of_the_distribution_are_recorded() {
        let temporary = tempfile::tempdir().expect("a temporary directory");
        let folder = temporary.path().join("features");
        let (program, file) = (folder.join("pacemakerd"), folder.join("state/features"));
        record_features(&program, &file);
        assert!(!file.exists());
        for build in ["abc", "systole-1.0.0"] {
            let script = format!("#!/bin/sh\necho 'Pacemaker 2.1.6 (Build: {build})'\n");
            install_item(&Item::new(program.clone(), Content::Text(script), 0o755)).unwrap();
            record_features(&program, &file);
            assert_eq!(fs::read_to_string(&file).unwrap(), "Pacemaker 2.1.6 (Build: abc)\n");
        }
    }
}
