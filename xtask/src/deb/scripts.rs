//! What dpkg, the loader, needrestart and lintian read about a package.

use super::contents::{Package, Part};
use crate::{
    Result,
    generation::{NEWER, OLDER},
    install::{Content, Item},
    layout::{self, Layout, VIEWER},
    pages::ProgramPage,
};
use core_types::paths::{COROSYNC_KEEP_UNENCRYPTED, COROSYNC_RECORD, JOURNAL, PACEMAKER_FEATURES, STATE};
use std::{collections::BTreeMap, path::Path};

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

/// What lintian reports about `cluster-status`.
const VIEWER_OVERRIDES: &str = "\
# verify only notices that the list of packages has changed, and does not interpret it.
uses-dpkg-database-directly *
";

/// What lintian reports about packages with a unit.
pub(super) const UNIT_OVERRIDES: &str = "\
# Debian's helpers for units are for packages that are built with debhelper.
@PACKAGE@: maintainer-script-calls-systemctl *
";

/// Makes systemd read new units. Nothing is enabled or started: the administrator does that, node by node.
pub(super) const RELOAD: &str = "[ ! -d /run/systemd/system ] || systemctl daemon-reload || true\n";

/// The scripts that dpkg runs for a package. Each consists of the parts that were added, in their order.
#[derive(Default)]
pub(super) struct Scripts(BTreeMap<&'static str, String>);

impl Scripts {
    /// Appends commands to a script, such as `postinst`.
    pub(super) fn add(&mut self, script: &'static str, commands: &str) {
        self.0.entry(script).or_insert_with(|| "#!/bin/sh\nset -e\n".to_owned()).push_str(commands);
    }

    /// Stops and disables a service before the package is removed.
    pub(super) fn stop(&mut self, service: &str) {
        self.add("prerm", &include_str!("unit-prerm").replace("@UNIT@", &format!("{service}.service")));
    }

    /// Diverts Debian's program, and gives it back. Its name exists at every moment.
    pub(super) fn divert(&mut self, program: &'static str) -> Result<()> {
        let (diversions, diverting) = (diversions(program)?, include_str!("diverting"));
        for (script, function, template) in [
            ("preinst", "divert", diverting.replace("@EVENTS@", "install | upgrade").as_str()),
            ("postinst", "divert", diverting.replace("@EVENTS@", "abort-remove").as_str()),
            ("prerm", "leave", include_str!("leaving")),
            ("postrm", "restore", include_str!("restoring")),
        ] {
            let calls: Vec<String> = diversions.iter().map(|pair| format!("\t{function} {pair}")).collect();
            self.add(script, &template.replace("@EACH@", &calls.join("\n")));
        }
        Ok(())
    }

    /// Records the release of Debian's Corosync. Only `preinst` can tell an upgrade from a new installation after a removal.
    fn record_corosync(&mut self) {
        for script in ["preinst", "postinst"] {
            self.add(script, include_str!("recording-corosync"));
        }
        self.add("postrm", "[ \"$1\" != remove ] || rm -f @UNENCRYPTED@\n");
    }

    /// Returns the files of a package's scripts, to be installed below the folder `tree`.
    pub(super) fn into_items(self, package: &str, tree: &Path) -> impl Iterator<Item = Item> {
        self.0.into_iter().map(move |(name, text)| {
            let text = text.replace("@PACKAGE@", package).replace("@FEATURES@", PACEMAKER_FEATURES);
            let text = text.replace("@RECORD@", COROSYNC_RECORD).replace("@UNENCRYPTED@", COROSYNC_KEEP_UNENCRYPTED);
            Item::new(tree.join("DEBIAN").join(name), Content::Text(text), 0o755)
        })
    }
}

/// Returns the package's settings and control files, to be installed below the folder `tree`.
pub(super) fn items(package: &Package, tree: &Path) -> Result<Vec<Item>> {
    let text = |path: &str, template: &str| {
        let text = template.replace("@PACKAGE@", &package.name);
        Item::new(tree.join(path), Content::Text(text), 0o644)
    };
    let overrides =
        |more: &str| text(&format!("usr/share/lintian/overrides/{}", package.name), &format!("{OVERRIDES}{more}"));
    let no_restart = needrestart(&package.name, "corosync|pacemaker", tree);
    let mut scripts = Scripts::default();
    let mut items = match package.part {
        Part::Viewer => {
            let settings = format!("/etc/default/{VIEWER}");
            let postinst = include_str!("viewer-postinst").replace("@UNIT@", &format!("{VIEWER}.service"));
            scripts.add("postinst", &postinst.replace("@SETTINGS@", &settings));
            scripts.stop(VIEWER);
            let timer = format!("{}.timer", crate::install::verify_units::NAME);
            scripts.add("prerm", &include_str!("unit-prerm").replace("@UNIT@", &timer));
            scripts.add(
                "postrm",
                &format!("[ \"$1\" != purge ] || rm -rf {settings} {JOURNAL} {STATE}/cluster-status-verify\n"),
            );
            let template = include_str!("../../../conf/cluster-status.default");
            vec![
                text(&format!("usr/share/{}/default", package.name), template),
                overrides(&format!("{UNIT_OVERRIDES}{VIEWER_OVERRIDES}")),
            ]
        }
        Part::Sandbox => Vec::new(),
        Part::Libraries(list) => vec![
            no_restart,
            text("DEBIAN/triggers", "activate-noawait ldconfig\n"),
            text(
                "DEBIAN/shlibs",
                &list.iter().map(|library| shlibs(*library, package.family.from)).collect::<String>(),
            ),
            overrides(&format!("{REPLACING_OVERRIDES}{LIBRARY_OVERRIDES}")),
        ],
        Part::Program(name) => {
            scripts.divert(name)?;
            vec![no_restart, overrides(REPLACING_OVERRIDES)]
        }
    };
    if package.needs_release() {
        items.push(text("DEBIAN/triggers", "interest-noawait /usr/lib/pacemaker\n"));
        scripts.add("postinst", include_str!("recording"));
    }
    if package.needs_corosync_release() {
        items.push(text("DEBIAN/triggers", "interest-noawait /etc/corosync\n"));
        scripts.record_corosync();
    }
    scripts.add("postinst", include_str!("linking"));
    scripts.add("prerm", include_str!("unlinking"));
    items.extend(scripts.into_items(&package.name, tree));
    Ok(items)
}

/// Returns a package's [`NEEDRESTART`] for the units that a regular expression matches.
pub(super) fn needrestart(package: &str, units: &str, tree: &Path) -> Item {
    let path = tree.join(format!("etc/needrestart/conf.d/{package}.conf"));
    Item::new(path, Content::Text(NEEDRESTART.replace("@UNITS@", units)), 0o644)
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::install::install_item;
    use std::process::Command;

    const ENFORCING: &str = "enforce_encryption";

    /// Runs steps such as `preinst upgrade`, each with the features of Debian's Corosync. Returns whether encryption is kept off.
    fn is_kept_off(steps: &[(&str, &str)]) -> bool {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let mut scripts = Scripts::default();
        scripts.record_corosync();

        for (step, features) in steps {
            let program = Content::Text(format!("#!/bin/sh\necho {features}\n"));
            install_item(&Item::new(directory.path().join("corosync"), program, 0o755)).unwrap();

            let (name, event) = step.split_once(' ').unwrap();
            let text = scripts.0[name].replace("@RECORD@", "./record").replace("@UNENCRYPTED@", "./keep");
            let text = text.replace("dpkg-divert --truename /usr/sbin/corosync", "echo ./corosync");
            let status = Command::new("sh").args(["-c", &text, name, event, "0.4.0"]).current_dir(&directory).status();
            assert!(status.unwrap().success(), "{step}");
        }
        directory.path().join("keep").exists()
    }

    #[test]
    fn an_upgrade_keeps_encryption_off_whether_corosync_changes_before_or_after_it() {
        assert!(is_kept_off(&[("preinst upgrade", ""), ("postinst configure", ENFORCING)]));
        assert!(is_kept_off(&[("preinst upgrade", ""), ("postinst configure", ""), ("postinst triggered", ENFORCING)]));
    }

    #[test]
    fn a_new_installation_encrypts_whatever_was_installed_before() {
        let [unpack, configure] = [("preinst install", ENFORCING), ("postinst configure", ENFORCING)];
        assert!(!is_kept_off(&[unpack, configure]));
        assert!(!is_kept_off(&[unpack, ("preinst upgrade", ENFORCING), configure]));
        assert!(!is_kept_off(&[("preinst upgrade", ""), ("postrm remove", ""), unpack, configure]));
    }
}
