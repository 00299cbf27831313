//! The packages of Heartbeat and AIS. Each family has a folder of its own, so that a cluster can install `*.deb` without them.

use super::{Recipe, contents, scripts};
use crate::{
    Result,
    families::{Component, Family, Files},
    install::{self, Content, Item},
    layout::{self, Layout},
    stage::Stage,
};
use std::path::Path;

/// What lintian reports about libraries that Debian lacks.
const OWN_LIBRARY_OVERRIDES: &str = "\
# The libraries are used together, and keep their ABI.
@PACKAGE@: package-name-doesnt-match-sonames *
@PACKAGE@: no-symbols-control-file *
";

/// Returns what a component's package consists of, to be installed below the folder `tree`.
pub(super) fn recipe(family: &Family, component: &Component, stage: &Stage, tree: &Path) -> Result<Recipe> {
    let layout = if family.over.is_some() { Layout::below(tree).with_own_libdir() } else { Layout::below(tree) };
    let package = component.package;
    let text = |path: &str, text: &str, mode| {
        Item::new(tree.join(path), Content::Text(text.replace("@PACKAGE@", package)), mode)
    };
    let no_restart = |unit| scripts::needrestart(package, unit, tree);
    let (mut items, mut products, mut overrides) = (Vec::new(), Vec::new(), scripts::OVERRIDES.to_owned());
    let mut maintainer = scripts::Scripts::default();
    for &files in component.files {
        items.extend(install::families::items(&layout, family, files, &stage.built)?);
        products.extend(family.products(files).into_iter().map(str::to_owned));
        match files {
            Files::Replacement(name) => {
                maintainer.divert(name)?;
                items.push(no_restart(family.name));
            }
            Files::Unit(name) => {
                maintainer.add("postinst", scripts::RELOAD);
                maintainer.stop(name);
                items.push(no_restart(name));
                overrides.push_str(scripts::UNIT_OVERRIDES);
            }
            Files::Libraries => {
                items.push(text("DEBIAN/triggers", "activate-noawait ldconfig\n", 0o644));
                items.push(text("DEBIAN/shlibs", &shlibs(family, package), 0o644));
                if family.over.is_some() {
                    items.extend([contents::loader_setting(package, tree), no_restart(family.name)]);
                    overrides.push_str(scripts::LIBRARY_OVERRIDES);
                } else {
                    overrides.push_str(OWN_LIBRARY_OVERRIDES);
                }
            }
            Files::Program(_) | Files::Agent(_) | Files::BuiltAgent(_) | Files::Headers(_) | Files::Pages(_) => {}
        }
    }
    items.push(text(&format!("usr/share/lintian/overrides/{package}"), &overrides, 0o644));
    items.extend(maintainer.into_items(package, tree));
    Ok(Recipe { control: control(family, component), items, products })
}

/// Returns the lines from which dpkg-shlibdeps learns which package a program needs: Debian's, or else `package`.
fn shlibs(family: &Family, package: &str) -> String {
    let needed = family.over.map_or_else(|| package.to_owned(), |(name, version)| format!("{name} (>= {version})"));
    family.libraries.iter().map(|(name, version)| format!("lib{name} {} {needed}\n", layout::major(version))).collect()
}

/// Returns a package's paragraph in `debian/control`.
fn control(family: &Family, Component { package, description, depends, files }: &Component) -> String {
    let fields = match files {
        [Files::Libraries, ..] => "Section: libs\nMulti-Arch: same\nDepends: ${shlibs:Depends},",
        [Files::Headers(_), ..] => "Section: libdevel\nDepends:",
        _ => "Depends: ${shlibs:Depends},",
    };
    let (project, version) = family.project;
    format!(
        "Package: {package}\nArchitecture: any\n{fields} {depends}\nDescription: {} by Systole\n {}\n .\n \
         Installing and updating this package restarts nothing.\n .\n \
         Systole reimplements the interfaces of {project} {version}. The package's\n \
         copyright file names its authors and licences.\n",
        description[0],
        description[1..].join("\n "),
    )
}
