//! The packages: one for each program, and one for the C libraries of corosync and of pacemaker each.

use crate::{
    Result,
    install::{Content, Item, example_items, library_items, program_items},
    layout::{self, LIBRARIES, Layout, REMOTE_DAEMON, SANDBOX, TOOLS, VIEWER},
    pages::ProgramPage,
    stage::Stage,
};
use core_types::COROSYNC_VERSION;
use std::path::Path;

/// A package of the reference, and its versions that Systole's programs can replace.
pub(super) struct Family {
    name: &'static str,
    pub(super) from: &'static str,
    before: &'static str,
}

const COROSYNC: Family = Family { name: "corosync", from: COROSYNC_VERSION, before: "3.3~" };
const PACEMAKER: Family = Family { name: "pacemaker", from: "2.1.5", before: "3.1~" };
/// The tools of later releases need other symbols from libraries with the same names.
const PACEMAKER_LIBRARIES: Family = Family { name: "libcrmcommon34", before: "2.1.6~", ..PACEMAKER };
/// Debian has pacemaker's command-line programs in a package of their own.
const PACEMAKER_TOOLS: Family = Family { name: "pacemaker-cli-utils", ..PACEMAKER };
const PACEMAKER_REMOTE: Family = Family { name: "pacemaker-remote", ..PACEMAKER };

/// The last paragraph of each package's description.
pub(super) const CREDIT: &str = " .
 Systole reimplements the interfaces and algorithms of Corosync, Pacemaker,
 libqb and kronosnet. The package's copyright file names their authors and
 licences.
";

/// A Debian package.
pub(super) struct Package {
    pub(super) name: String,
    pub(super) family: Family,
    pub(super) part: Part,
}

/// What a package replaces.
pub(super) enum Part {
    /// Libraries, by name and version. They are in a folder of their own, which the loader searches first.
    Libraries(&'static [(&'static str, &'static str)]),
    /// A daemon or command-line program, by its name. It, the links to it and their manual pages take the place of Debian's, which are diverted.
    Program(&'static str),
    /// [`VIEWER`], which replaces nothing.
    Viewer,
    /// [`SANDBOX`], which is no part of a node.
    Sandbox,
}

/// Returns all packages.
pub(super) fn packages() -> Vec<Package> {
    let libraries = |project: &str, family: Family, list: &'static [_]| {
        let name = format!("systole-{project}-libs");
        (!list.is_empty()).then_some(Package { name, part: Part::Libraries(list), family })
    };
    let program = |name: &'static str| Package {
        // names of packages cannot have underscores
        name: format!("systole-{}", name.trim_start_matches("systole-").replace('_', "-")),
        part: match name {
            VIEWER => Part::Viewer,
            SANDBOX => Part::Sandbox,
            _ => Part::Program(name),
        },
        family: match name {
            "crm_simulate" | "pacemaker-tools" => PACEMAKER_TOOLS,
            layout::NOTIFIER => Family { name, ..COROSYNC },
            REMOTE_DAEMON => PACEMAKER_REMOTE,
            name if name.starts_with(PACEMAKER.name) => PACEMAKER,
            _ => COROSYNC,
        },
    };
    let all = [
        libraries(COROSYNC.name, COROSYNC, &LIBRARIES),
        libraries(PACEMAKER.name, PACEMAKER_LIBRARIES, layout::pacemaker_libraries()),
    ];
    all.into_iter().flatten().chain(layout::programs().map(program)).collect()
}

/// Returns the folder of Systole's libraries, for example `/usr/lib/x86_64-linux-gnu/systole`.
fn library_folder() -> String {
    Layout::default().with_own_libdir().libdir()
}

/// Returns the file with which a package makes the loader search that folder first, to be installed below the folder `tree`.
pub(super) fn loader_setting(package: &str, tree: &Path) -> Item {
    // Sorted before Debian's files. The architecture is in the name, because packages of several can be installed.
    let path = format!("etc/ld.so.conf.d/00-{package}-{}.conf", crate::requirements::multiarch());
    let text = format!("# {package}: searched before Debian's libraries\n{}\n", library_folder());
    Item::new(tree.join(path), Content::Text(text), 0o644)
}

impl Package {
    /// Returns the package's program, or its libraries with the loader's setting, to be installed below the folder
    /// `tree`. The viewer also has a unit.
    pub(super) fn items(&self, stage: &Stage, tree: &Path) -> Vec<Item> {
        let layout = Layout::below(tree);
        match self.part {
            Part::Libraries(list) => {
                let folder = layout.with_destdir(&library_folder());
                let libraries = list
                    .iter()
                    .flat_map(|library| library_items(&folder, *library, &stage.built, library.0).into_iter().take(2));
                // Nodes with and without Debian's packages have this one.
                let examples = if list == LIBRARIES { example_items(&layout) } else { Vec::new() };
                libraries.chain([loader_setting(&self.name, tree)]).chain(examples).collect()
            }
            Part::Program(name) => program_items(&layout, name, stage.program(name)),
            Part::Sandbox => program_items(&layout, SANDBOX, stage.program(SANDBOX)),
            Part::Viewer => {
                let unit = Layout::default().fill(include_str!("../../../conf/cluster-status.service.in"));
                let mut items = program_items(&layout, VIEWER, stage.program(VIEWER));
                items.push(Item::new(layout.with_destdir(&layout.unit_of(VIEWER)), Content::Text(unit), 0o644));
                items.extend(crate::install::verify_units::items(&layout));
                items.extend(crate::install::sbd_units::items(&layout));
                items
            }
        }
    }

    /// Returns the manual pages of the package's program and of the links to it. Fails if one is missing.
    pub(super) fn pages(&self) -> Result<Vec<ProgramPage>> {
        match self.part {
            Part::Libraries(_) => Ok(Vec::new()),
            Part::Program(name) => layout::names(name).map(ProgramPage::find).collect(),
            Part::Viewer => Ok(vec![ProgramPage::find(VIEWER)?]),
            Part::Sandbox => Ok(vec![ProgramPage::find(SANDBOX)?]),
        }
    }

    /// Returns the names of the programs and libraries as cargo builds them.
    pub(super) fn products(&self) -> Vec<&'static str> {
        match self.part {
            Part::Libraries(list) => list.iter().map(|(name, _)| *name).collect(),
            Part::Program(name) => vec![name],
            Part::Viewer => vec![VIEWER],
            Part::Sandbox => vec![SANDBOX],
        }
    }

    /// Returns whether the package's program needs to know which release of pacemaker it replaces.
    pub(super) fn needs_release(&self) -> bool {
        matches!(self.part, Part::Program(_)) && self.family.name.starts_with(PACEMAKER.name)
    }

    /// Returns whether the package has Corosync's daemon, which must know the release of Debian's.
    pub(super) fn needs_corosync_release(&self) -> bool {
        matches!(self.part, Part::Program("corosync"))
    }

    /// Returns the package's paragraph in `debian/control`.
    pub(super) fn control(&self) -> String {
        if matches!(self.part, Part::Viewer) {
            return format!(
                "Package: {}\nArchitecture: any\nDepends: ${{shlibs:Depends}}, libxslt1.1\nDescription: shows the state of a cluster, by Systole\n \
                 In a terminal, as a web page, as metrics for Prometheus, and as events. It\n only reads, and also works with \
                 Debian's own corosync and pacemaker.\n .\n The service is disabled: systemctl enable --now {VIEWER}\n{CREDIT}",
                self.name
            );
        }
        if matches!(self.part, Part::Sandbox) {
            return format!(
                "Package: {SANDBOX}\nArchitecture: any\nSection: devel\n\
                 Depends: ${{shlibs:Depends}}, iproute2, libxslt1.1, corosync | systole-corosync, corosync | systole-corosync-tools\n\
                 Recommends: pacemaker, pacemaker-cli-utils, resource-agents, uidmap, util-linux-extra\n\
                 Suggests: systole-standalone | systole, corosync-qdevice, corosync-qnetd\n\
                 Description: runs a command in a throw-away cluster, by Systole\n \
                 The cluster has real daemons, needs no root, and leaves nothing behind. It\n \
                 is for testing programs and resource agents.\n .\n \
                 It replaces nothing, and runs Debian's Corosync and Pacemaker or Systole's.\n{CREDIT}"
            );
        }
        let Family { name: project, from, before } = self.family;
        // sys/xml and sys/tls load them on first use
        let loaded = match project {
            "pacemaker" => ", libxslt1.1",
            "pacemaker-remote" => ", libgnutls30",
            _ => "",
        };
        let fields = match self.part {
            Part::Libraries(list) => {
                let names: String = list.iter().map(|(name, _)| format!("  lib{name}\n")).collect();
                format!(
                    "Section: libs\nMulti-Arch: same\nDescription: client libraries of the cluster by Systole\n \
                     Programs load these libraries instead of Debian's, which stay installed:\n .\n{names}",
                )
            }
            Part::Viewer | Part::Sandbox => String::new(),
            Part::Program(name) if !layout::links(name).is_empty() => {
                let names: String = layout::links(name).iter().map(|name| format!("  {name}\n")).collect();
                format!(
                    "Description: command-line tools of the cluster by Systole\n \
                     They replace those of Debian's packages, which stay installed:\n .\n{names}",
                )
            }
            Part::Program(name) => {
                let kind = if TOOLS.contains(&name) { "program" } else { "daemon" };
                format!(
                    "Description: {name} {kind} by Systole\n \
                     It replaces the one of Debian's package {project},\n which stays installed.\n",
                )
            }
        };
        let fields = format!(
            "Conflicts: {project} (<< {from}), {project} (>= {before})\n{fields} .\n \
             It needs {project} from {from} to below {}. Systole does not know\n \
             the protocols and decisions of other releases.\n",
            before.trim_end_matches('~'),
        );
        format!(
            "Package: {}\nArchitecture: any\nDepends: ${{shlibs:Depends}}{loaded}\n{fields} .\n \
             Installing, updating and removing this package restarts nothing.\n \
             systole-migration(7) has the commands to migrate a running cluster, and back.\n{CREDIT}",
            self.name,
        )
    }
}
