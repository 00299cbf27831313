//! What dpkg, the loader, needrestart and lintian read about a package.

use super::contents::{Package, Part};
use crate::{
    Result,
    generation::{NEWER, OLDER},
    install::{Content, Item},
    layout::{self, Layout, VIEWER},
    pages::ProgramPage,
};
use core_types::paths::PACEMAKER_FEATURES;
use std::path::Path;

/// Keeps needrestart from restarting the cluster's daemons as soon as a package is installed.
const NEEDRESTART: &str = "# The administrator restarts the cluster's daemons, one node after another.\n\
                           $nrconf{override_rc}{qr(^(@UNITS@))} = 0;\n";

/// What lintian reports about every package, with the reasons.
pub(super) const OVERRIDES: &str = "\
# A conffile would outlive the package's removal, and its settings with it.
@PACKAGE@: file-in-etc-not-marked-as-conffile *
";

/// What lintian reports about the libraries' packages.
pub(super) const LIBRARY_OVERRIDES: &str = "\
# Systole's libraries lie beside Debian's, in a folder that the loader searches first.
@PACKAGE@: package-modifies-ld.so-search-path *
@PACKAGE@: package-has-unnecessary-activation-of-ldconfig-trigger
# Programs that are built on this machine must depend on Debian's packages, which other machines have.
@PACKAGE@: distant-prerequisite-in-shlibs *
";

/// What lintian reports about the packages that replace something.
const REPLACING_OVERRIDES: &str = "\
# A dependency would bring pacemaker to nodes that do not need it, and dpkg would not keep to it.
@PACKAGE@: conflicts-with-version *
";

/// What lintian reports about packages with a unit.
pub(super) const UNIT_OVERRIDES: &str = "\
# Debian's helpers for units are for packages that are built with debhelper.
@PACKAGE@: maintainer-script-calls-systemctl *
";

/// Returns the package's settings and control files, to be installed below the folder `tree`.
pub(super) fn items(package: &Package, tree: &Path) -> Result<Vec<Item>> {
    let text = |path: &str, template: &str, mode| {
        let text = template.replace("@PACKAGE@", &package.name);
        Item::new(tree.join(path), Content::Text(text), mode)
    };
    let overrides = |more: &str| {
        text(&format!("usr/share/lintian/overrides/{}", package.name), &format!("{OVERRIDES}{more}"), 0o644)
    };
    if matches!(package.part, Part::Viewer) {
        let unit = format!("{VIEWER}.service");
        return Ok(vec![
            text("DEBIAN/postinst", &include_str!("viewer-postinst").replace("@UNIT@", &unit), 0o755),
            text("DEBIAN/prerm", &stopping(VIEWER), 0o755),
            overrides(UNIT_OVERRIDES),
        ]);
    }
    let mut items = vec![needrestart(&package.name, "corosync|pacemaker", tree)];
    match package.part {
        Part::Libraries(list) => items.extend([
            text("DEBIAN/triggers", "activate-noawait ldconfig\n", 0o644),
            text(
                "DEBIAN/shlibs",
                &list.iter().map(|library| shlibs(*library, package.family.from)).collect::<String>(),
                0o644,
            ),
            overrides(&format!("{REPLACING_OVERRIDES}{LIBRARY_OVERRIDES}")),
        ]),
        Part::Viewer => {}
        Part::Program(name) => {
            items.extend(diverting(&package.name, name, tree)?);
            items.push(overrides(REPLACING_OVERRIDES));
            if package.needs_release() {
                items.extend([
                    text("DEBIAN/triggers", "interest-noawait /usr/lib/pacemaker\n", 0o644),
                    text("DEBIAN/postinst", &include_str!("postinst").replace("@FEATURES@", PACEMAKER_FEATURES), 0o755),
                ]);
            }
        }
    }
    Ok(items)
}

/// Returns a package's [`NEEDRESTART`] for the units that a regular expression matches.
pub(super) fn needrestart(package: &str, units: &str, tree: &Path) -> Item {
    let path = tree.join(format!("etc/needrestart/conf.d/{package}.conf"));
    Item::new(path, Content::Text(NEEDRESTART.replace("@UNITS@", units)), 0o644)
}

/// Returns the script that stops and disables a service before its package is removed.
pub(super) fn stopping(service: &str) -> String {
    include_str!("unit-prerm").replace("@UNIT@", &format!("{service}.service"))
}

/// Returns the scripts with which a package diverts Debian's program, and gives it back.
pub(super) fn diverting(package: &str, program: &'static str, tree: &Path) -> Result<[Item; 2]> {
    let diversions = diversions(program)?;
    let calls = |function: &str| diversions.iter().map(|pair| format!("\t{function} {pair}\n")).collect::<String>();
    Ok([("preinst", include_str!("preinst")), ("postrm", include_str!("postrm"))].map(|(name, script)| {
        let text = script
            .replace("@PACKAGE@", package)
            .replace("@DIVERT@\n", &calls("divert"))
            .replace("@RESTORE@\n", &calls("restore"))
            .replace("@FEATURES@", PACEMAKER_FEATURES);
        Item::new(tree.join("DEBIAN").join(name), Content::Text(text), 0o755)
    }))
}

/// Returns each file of Debian's that a program replaces, followed by the name under which it is kept.
fn diversions(program: &'static str) -> Result<Vec<String>> {
    let mut pairs = Vec::new();
    for name in layout::names(program) {
        let (file, page) = (Layout::default().program(name), ProgramPage::find(name)?);
        pairs.push(format!("{file} {file}.debian"));
        pairs.push(format!("{}.gz {}.gz", page.installed_path(""), page.installed_path(".debian")));
    }
    Ok(pairs)
}

/// Returns the line from which dpkg-shlibdeps learns which package a program needs: Debian's.
pub(super) fn shlibs(library: (&str, &str), from: &str) -> String {
    format!("lib{} {} {} (>= {from})\n", library.0, layout::major(library.1), library_package(library))
}

/// Returns these lines for all of pacemaker's and corosync's libraries, which the building system need not have.
pub(super) fn all_shlibs() -> String {
    let pacemaker = [OLDER, NEWER]
        .into_iter()
        .flat_map(|generation| generation.libraries.map(|library| shlibs(library, generation.pacemaker)));
    pacemaker.chain(layout::LIBRARIES.map(|library| shlibs(library, OLDER.corosync))).collect()
}

/// Returns the name of Debian's package with a library, such as `libpe-rules26`.
pub(super) fn library_package((name, version): (&str, &str)) -> String {
    format!("lib{}{}", name.replace('_', "-"), layout::major(version))
}
