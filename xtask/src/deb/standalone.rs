//! The packages that take the place of Debian's. They depend on those that lie over Debian's, and hold the rest.

use super::{
    Recipe,
    contents::CREDIT,
    scripts::{RELOAD, Scripts, library_package, shlibs},
};
use crate::{
    Result,
    generation::{Generation, OLDER},
    install::{self, Content, Item, stack},
    layout::{self, DAEMONS, LIBRARIES, Layout},
    stage::Stage,
};
use std::path::Path;

const COROSYNC: &str = "systole-standalone-corosync";
const CLIENTS: &str = "systole-standalone-clients";
const MEMBER: &str = "systole-standalone";
const REMOTE: &str = "systole-standalone-remote";
const DEVELOPMENT: &str = "systole-dev";

/// The names of the packages.
pub const NAMES: [&str; 5] = [COROSYNC, CLIENTS, MEMBER, REMOTE, DEVELOPMENT];

/// The name under which programs load libstonithd with dlopen(3), such as `dlm_stonith`. The header of 3.0 still has that of 2.1.
const LOADED_FENCING_LIBRARY: &str = "libstonithd.so.26";

/// The only directory in which `sos report` looks for plugins.
const SOS_PLUGINS: &str = "usr/lib/python3/dist-packages/sos/report/plugins";

/// What lintian reports about these packages, with the reasons.
const OVERRIDES: &str = "\
# One package has the libraries that Debian has in several.
package-name-doesnt-match-sonames *
no-symbols-control-file *
distant-prerequisite-in-shlibs *
# Debian's helpers for units are for packages that are built with debhelper.
maintainer-script-calls-systemctl *
# dpkg and apt know the field Protected.
unknown-field Protected
# Only sos loads the plugin, and sos depends on Python.
python-package-missing-depends-on-python
";

/// How a package relates to others.
struct Relations {
    summary: &'static str,
    /// Debian's packages whose place it takes, and their version.
    replaces: (Vec<String>, &'static str),
    /// Systole's packages of the same version that it needs.
    own: Vec<String>,
    /// Other packages that it needs.
    others: String,
    /// Further packages that must not be installed.
    conflicts: String,
}

fn relations(name: &str, generation: &Generation) -> Relations {
    let Generation { pacemaker, corosync, .. } = *generation;
    let list = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect::<Vec<_>>();
    let development = |(name, _): (&str, &str)| format!("lib{}-dev", name.replace('_', "-"));
    let before = if *generation == OLDER { "2.1.6~" } else { "3.1~" };
    // the other generation's packages; libstonithd26 has the file `LOADED_FENCING_LIBRARY`, and may be left from Debian 12
    let other = if *generation == OLDER { "libpacemaker30" } else { "libpacemaker1, libstonithd26" };
    match name {
        COROSYNC => Relations {
            summary: "corosync and its libraries",
            replaces: ([list(&["corosync"]), LIBRARIES.map(library_package).into()].concat(), corosync),
            own: list(&["systole-corosync", "systole-corosync-libs", "systole-corosync-tools"]),
            // for corosync-blackbox
            others: "libqb-tools".to_owned(),
            conflicts: String::new(),
        },
        CLIENTS => Relations {
            summary: "pacemaker's tools and libraries",
            replaces: (
                [list(&["pacemaker-cli-utils"]), generation.libraries.map(library_package).into()].concat(),
                pacemaker,
            ),
            own: list(
                &["systole-pacemaker-tools", "systole-crm-simulate", "systole-pacemaker-libs"]
                    [..if *generation == OLDER { 3 } else { 2 }],
            ),
            others: format!(
                "pacemaker-common (>= {pacemaker}), pacemaker-common (<< {before}), libcpg4, libcmap4, libquorum5, libxslt1.1, resource-agents, bzip2"
            ),
            // Debian's versions have a revision, and the provided ones do not. Its daemons need internal symbols.
            conflicts: format!("pacemaker (>> {pacemaker}), pacemaker-remote (>> {pacemaker}), {other}"),
        },
        MEMBER => Relations {
            summary: "pacemaker for a member of a cluster",
            replaces: (list(&["pacemaker"]), pacemaker),
            own: [list(&[COROSYNC, CLIENTS]), DAEMONS[1..].iter().map(|daemon| format!("systole-{daemon}")).collect()]
                .concat(),
            others: "dbus, pacemaker-resource-agents".to_owned(),
            conflicts: "pacemaker-remote".to_owned(),
        },
        REMOTE => Relations {
            summary: "pacemaker for a remote node",
            replaces: (list(&["pacemaker-remote"]), pacemaker),
            own: list(&[CLIENTS, "systole-pacemaker-remoted"]),
            others: "pacemaker-resource-agents".to_owned(),
            conflicts: "pacemaker".to_owned(),
        },
        _ => Relations {
            summary: "headers of corosync and pacemaker",
            replaces: ([list(&["pacemaker-dev"]), LIBRARIES.map(development).into()].concat(), corosync),
            own: list(&[COROSYNC, CLIENTS]),
            others: "libglib2.0-dev, libgnutls28-dev, libqb-dev, libxml2-dev, libxslt1-dev, uuid-dev".to_owned(),
            conflicts: String::new(),
        },
    }
}

/// Returns a package's paragraph in `debian/control`.
fn control(name: &str, generation: &Generation) -> String {
    let Relations { summary, replaces: (replaced, version), own, others, conflicts } = relations(name, generation);
    let own: Vec<String> = own.iter().map(|name| format!("{name} (= ${{binary:Version}})")).collect();
    let provide =
        |name: &String| format!("{name} (= {})", if name == "pacemaker-dev" { generation.pacemaker } else { version });
    let provided: Vec<String> = replaced.iter().map(provide).collect();
    let (own, provided, replaced) = (own.join(", "), provided.join(", "), replaced.join(", "));
    // without it, apt would remove the running cluster to install one of Debian's packages
    let field = if name == DEVELOPMENT { "Section: libdevel" } else { "Protected: yes" };
    let linked = if name == CLIENTS { "${shlibs:Depends}, " } else { "" };
    format!(
        "Package: {name}\nArchitecture: any\n{field}\nDepends: {linked}{own}, {others}\nProvides: {provided}\nReplaces: {replaced}\n\
         Conflicts: {replaced}, {conflicts}\nDescription: {summary} by Systole, in place of Debian's\n \
         This package is for Debian {}. systole-migration(7) has the commands to\n install it, and to go back.\n{CREDIT}",
        generation.debian.0,
    )
}

/// Returns what a package consists of, to be installed below the folder `tree`.
pub(super) fn recipe(name: &str, generation: &Generation, stage: &Stage, tree: &Path) -> Result<Recipe> {
    let layout = Layout::below(tree).of_debian(generation);
    let text = |path: &str, text: String, mode| Item::new(tree.join(path), Content::Text(text), mode);
    let mut products = Vec::new();
    let mut items = match name {
        COROSYNC => {
            let mut items = stack::corosync_items(&layout)?;
            items.extend(install::corosync_settings(&layout)?);
            // Without an owner, the purge of Debian's package would delete the administrator's file.
            items.push(Item::configuration(
                tree.join("etc/corosync/corosync.conf"),
                install::filled(&layout, "conf/corosync.conf.alone")?,
            ));
            items.extend(install::pages_of(
                &layout,
                &["corosync.conf.5", "votequorum.5", "cmap_keys.7", "corosync_overview.7"],
            ));
            items
        }
        CLIENTS => {
            let mut items = stack::client_items(&layout)?;
            let plugin = install::filled(&layout, "src/scripts/sos-plugin.py")?;
            items.push(text(&format!("{SOS_PLUGINS}/systole.py"), plugin, 0o644));
            let folder = layout.with_destdir(&layout.libdir());
            for library in generation.standalone() {
                let [file, loaded, _] =
                    install::library_items(&folder, *library, &stage.built, &generation.product(*library));
                if library.0 == "stonithd" && *generation != OLDER {
                    let [_, target, _] = layout::library_files(*library);
                    items.push(Item::new(folder.join(LOADED_FENCING_LIBRARY), Content::Link(target), 0o777));
                }
                items.extend([file, loaded]);
                products.push(generation.product(*library));
            }
            let shlibs = generation.standalone().iter().map(|library| shlibs(*library, generation.pacemaker));
            items.push(text("DEBIAN/shlibs", shlibs.collect(), 0o644));
            items.push(text("DEBIAN/triggers", "activate-noawait ldconfig\n".to_owned(), 0o644));
            items
        }
        MEMBER => stack::member_items(&layout)?,
        REMOTE => stack::remote_items(&layout)?,
        _ => development_items(&layout, generation)?,
    };
    if name != DEVELOPMENT {
        let mut scripts = Scripts::default();
        scripts.add("postinst", RELOAD);
        scripts.add("postrm", RELOAD);
        if name == CLIENTS {
            scripts.add("prerm", &format!("rm -f /{SOS_PLUGINS}/__pycache__/systole.*\n"));
        }
        items.extend(scripts.into_items(name, tree));
    }
    let in_etc = items
        .iter()
        .filter(|item| !matches!(item.content, Content::Folder))
        .filter_map(|item| item.path.strip_prefix(tree.join("etc")).ok());
    let conffiles: String = in_etc.map(|path| format!("/etc/{}\n", path.display())).collect();
    items.extend((!conffiles.is_empty()).then(|| text("DEBIAN/conffiles", conffiles, 0o644)));
    items.push(text(&format!("usr/share/lintian/overrides/{name}"), OVERRIDES.to_owned(), 0o644));
    items.push(super::migration_page(name, tree)?);
    Ok(Recipe { control: control(name, generation), items, products })
}

/// Returns the headers, the pkg-config files, the links for the linker, and the manual pages of functions.
fn development_items(layout: &Layout, generation: &Generation) -> Result<Vec<Item>> {
    let mut items = install::header_items(layout, generation)?;
    items.extend(install::pkgconfig_items(layout, generation, &layout.libdir())?);
    items.extend(
        install::manual_items(layout, generation)?
            .into_iter()
            .filter(|item| item.path.extension().is_some_and(|section| section == "3")),
    );
    for library in LIBRARIES.into_iter().chain(generation.libraries) {
        let [file, _, linked] = layout::library_files(library);
        let target = if generation.standalone().contains(&library) {
            file
        } else {
            format!("{}/{file}", layout::LIBRARY_FOLDER)
        };
        items.push(Item::new(layout.with_destdir(&layout.libdir()).join(linked), Content::Link(target), 0o777));
    }
    Ok(items)
}
