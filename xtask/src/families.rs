//! The files of Heartbeat and AIS, which a cluster of corosync and pacemaker does not need.
//!
//! Building, installing, packaging and the checks all read `FAMILIES`. The demo does not.

/// A C library: its name, and the version in its file's name.
pub type Library = (&'static str, &'static str);

/// The parts that reimplement one project.
pub struct Family {
    /// The folder of its Debian packages.
    pub(crate) name: &'static str,
    /// The project and its version.
    pub(crate) project: (&'static str, &'static str),
    /// Its C libraries.
    pub libraries: &'static [Library],
    /// Debian's package with libraries of the same names, and its version. Systole's libraries and headers lie beside those.
    pub(crate) over: Option<(&'static str, &'static str)>,
    /// What precedes a library's name in that of its pkg-config file.
    pub(crate) module_prefix: &'static str,
    pub(crate) components: &'static [Component],
}

/// What one Debian package has.
pub(crate) struct Component {
    pub(crate) package: &'static str,
    /// A summary, and then the lines of a paragraph.
    pub(crate) description: &'static [&'static str],
    /// The packages that it needs, beside those of linked libraries.
    pub(crate) depends: &'static str,
    pub files: &'static [Files],
}

/// Files that are installed in the same way.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Files {
    /// A daemon in `libexec/heartbeat` and its manual page, which take the place of Debian's.
    Replacement(&'static str),
    /// A program in `sbin` and its manual page.
    Program(&'static str),
    /// A unit for systemd from `conf`. It is not enabled.
    Unit(&'static str),
    /// A resource agent from `src/scripts` and its manual page.
    Agent(&'static str),
    /// A resource agent that cargo builds, and its manual page.
    BuiltAgent(&'static str),
    /// The family's libraries, with the links for the loader.
    Libraries,
    /// These folders of `include`, and for the family's libraries the pkg-config files and the links for the linker.
    Headers(&'static [&'static str]),
    /// The manual pages whose names begin with one of these texts.
    Pages(&'static [&'static str]),
}

/// The provider of the resource agents.
pub(crate) const PROVIDER: &str = "systole";

pub(crate) const FAMILIES: [Family; 2] = [HEARTBEAT, AIS];

/// Heartbeat with CCM.
pub const HEARTBEAT: Family = Family {
    name: "heartbeat",
    project: ("Heartbeat", "3.0.6"),
    libraries: &[("hbclient", "1.0.0"), ("ccmclient", "1.0.0"), ("clm", "1.0.0")],
    over: Some(("libheartbeat2", "1:3.0.6")),
    module_prefix: "",
    components: &[
        Component {
            package: "systole-heartbeat",
            description: &[
                "heartbeat daemon",
                "It replaces the one of Debian's package heartbeat, and uses the scripts",
                "and the unit of that package.",
            ],
            depends: "heartbeat (>= 1:3.0.6)",
            files: &[Files::Replacement("heartbeat")],
        },
        Component {
            package: "systole-heartbeat-ccm",
            description: &[
                "consensus membership daemon for Heartbeat",
                "It replaces ccm of Debian's package heartbeat, which stays installed.",
            ],
            depends: "heartbeat (>= 1:3.0.6)",
            files: &[Files::Replacement("ccm")],
        },
        Component {
            package: "systole-heartbeat-convert",
            description: &[
                "converter from Heartbeat to corosync and pacemaker",
                "It reads ha.cf and haresources, and writes corosync.conf and a CIB. The",
                "resource agent runs Heartbeat's scripts: install it on every node.",
            ],
            depends: "resource-agents",
            files: &[Files::Program("heartbeat-convert"), Files::Agent("haresource")],
        },
        Component {
            package: "systole-heartbeat-libs",
            description: &[
                "client libraries of Heartbeat",
                "Programs load these libhbclient, libccmclient and libclm instead of",
                "Debian's, which stay installed.",
            ],
            depends: "",
            files: &[Files::Libraries],
        },
        Component {
            package: "systole-heartbeat-dev",
            description: &["headers of Heartbeat", "pkg-config finds them as hbclient, ccmclient and clm."],
            depends: "systole-heartbeat-libs (= ${binary:Version}), cluster-glue-dev, libglib2.0-dev",
            files: &[Files::Headers(&["heartbeat", "ocf", "saf"]), Files::Pages(&["ll_cluster_new."])],
        },
    ],
};

const AIS: Family = Family {
    name: "ais",
    project: ("OpenAIS", "1.1.4"),
    libraries: &[
        ("SaAmf", "3.0.0"),
        ("SaCkpt", "3.0.0"),
        ("SaClm", "3.0.0"),
        ("SaEvt", "3.0.0"),
        ("SaLck", "3.0.0"),
        ("SaMsg", "4.0.0"),
        ("SaTmr", "3.0.0"),
    ],
    over: None,
    module_prefix: "lib",
    components: &[
        Component {
            package: "systole-aisd",
            description: &[
                "daemon for the SA Forum's AIS",
                "It serves checkpoints, events, locks and message queues above corosync.",
                "The service is disabled: systemctl enable --now aisd",
            ],
            depends: "corosync",
            files: &[Files::Program("aisd"), Files::Unit("aisd"), Files::BuiltAgent("amf")],
        },
        Component {
            package: "systole-ais-libs",
            description: &["client libraries of the SA Forum's AIS", "They have the ABI of OpenAIS, and use aisd."],
            depends: "",
            files: &[Files::Libraries],
        },
        Component {
            package: "systole-ais-dev",
            description: &["headers of the SA Forum's AIS", "pkg-config finds them as libSaCkpt, libSaEvt and so on."],
            depends: "systole-ais-libs (= ${binary:Version})",
            files: &[
                Files::Headers(&["openais"]),
                Files::Pages(&["ais_", "saAmf", "saCkpt", "saClm", "saEvt", "saLck", "saMsg", "saTmr"]),
            ],
        },
    ],
};

impl Family {
    /// Returns the files of all components.
    pub(crate) fn files(&self) -> impl Iterator<Item = Files> {
        self.components.iter().flat_map(|component| component.files).copied()
    }

    /// Returns the folders of `include` with the family's headers.
    pub(crate) fn header_folders(&self) -> impl Iterator<Item = &'static str> {
        self.files().flat_map(|files| if let Files::Headers(folders) = files { folders } else { &[] }).copied()
    }

    /// Returns the names under which cargo builds the programs or libraries among these files.
    pub(crate) fn products(&self, files: Files) -> Vec<&'static str> {
        match files {
            Files::Libraries => self.libraries.iter().map(|(name, _)| *name).collect(),
            _ => files.executable().into_iter().collect(),
        }
    }
}

impl Files {
    /// Returns the name of the program, if these files are one's.
    fn program(self) -> Option<&'static str> {
        if let Files::Replacement(name) | Files::Program(name) = self { Some(name) } else { None }
    }

    /// Returns the name of the program or agent that cargo builds for these files.
    fn executable(self) -> Option<&'static str> {
        if let Files::BuiltAgent(name) = self { Some(name) } else { self.program() }
    }

    /// Returns whether a manual page, such as `ccm.8`, is among these files.
    pub(crate) fn has_page(self, page: &str) -> bool {
        match self {
            Files::Replacement(name) | Files::Program(name) => page == format!("{name}.8"),
            Files::Agent(name) | Files::BuiltAgent(name) => page == format!("ocf_{PROVIDER}_{name}.7"),
            Files::Pages(beginnings) => beginnings.iter().any(|beginning| page.starts_with(beginning)),
            Files::Unit(_) | Files::Libraries | Files::Headers(_) => false,
        }
    }
}

/// Returns the files of both families.
pub(crate) fn files() -> impl Iterator<Item = Files> {
    FAMILIES.iter().flat_map(Family::files)
}

/// Returns the programs of both families.
pub fn programs() -> impl Iterator<Item = &'static str> {
    files().filter_map(Files::program)
}

/// Returns the programs, and the agents that cargo builds.
pub(crate) fn executables() -> impl Iterator<Item = &'static str> {
    files().filter_map(Files::executable)
}

/// Returns the libraries of both families.
pub fn libraries() -> impl Iterator<Item = Library> {
    FAMILIES.iter().flat_map(|family| family.libraries).copied()
}

/// Returns the names under which cargo builds all of these programs and libraries.
pub(crate) fn products() -> impl Iterator<Item = &'static str> {
    executables().chain(libraries().map(|(name, _)| name))
}

/// Returns whether a program takes the place of one in Debian's package heartbeat.
pub(crate) fn is_replacement(program: &str) -> bool {
    files().any(|files| matches!(files, Files::Replacement(name) if name == program))
}
