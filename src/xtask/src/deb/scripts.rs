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
                           $nrconf{override_rc}{qr(^(corosync|pacemaker))} = 0;\n";

/// What lintian reports about every package, with the reasons.
const OVERRIDES: &str = "\
# A conffile would outlive the package's removal, and its settings with it.
@PACKAGE@: file-in-etc-not-marked-as-conffile *
";

/// What lintian reports about the libraries' packages.
const LIBRARY_OVERRIDES: &str = "\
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

/// What lintian reports about the viewer's package.
const VIEWER_OVERRIDES: &str = "\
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
            text("DEBIAN/prerm", &include_str!("viewer-prerm").replace("@UNIT@", &unit), 0o755),
            overrides(VIEWER_OVERRIDES),
        ]);
    }
    let mut items = vec![text(&format!("etc/needrestart/conf.d/{}.conf", package.name), NEEDRESTART, 0o644)];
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
            let diversions = diversions(name)?;
            let fill = |script: &str| {
                let calls =
                    |function: &str| diversions.iter().map(|pair| format!("\t{function} {pair}\n")).collect::<String>();
                script
                    .replace("@DIVERT@\n", &calls("divert"))
                    .replace("@RESTORE@\n", &calls("restore"))
                    .replace("@FEATURES@", PACEMAKER_FEATURES)
            };
            items.extend([
                text("DEBIAN/preinst", &fill(include_str!("preinst")), 0o755),
                text("DEBIAN/postrm", &fill(include_str!("postrm")), 0o755),
                overrides(REPLACING_OVERRIDES),
            ]);
            if package.needs_release() {
                items.extend([
                    text("DEBIAN/triggers", "interest-noawait /usr/lib/pacemaker\n", 0o644),
                    text("DEBIAN/postinst", &fill(include_str!("postinst")), 0o755),
                ]);
            }
        }
    }
    Ok(items)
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
