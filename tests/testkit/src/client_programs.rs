//! Runs the programs in `capi-tests` for libcib, liblrmd, libstonithd and libcrmservice with one generation's headers, libraries
//! and daemons. Systole's libraries must print what the reference's print, with the reference's daemons and with Systole's.

use crate::{
    cluster::{CIB_MANAGER_PATH, EXECUTOR_PATH, FENCER_PATH},
    compile::{self, Program},
    differential::{difference, is_same_outcome, needs_fresh_daemon},
    generation::Generation,
    host::{Outcome, System},
    library::{self, profile_folder},
    needs,
    service::{Daemons, Service, has_daemon},
};
use std::{
    collections::BTreeMap,
    ffi::OsStr,
    fs,
    path::{Path, PathBuf},
    process::Command,
};

const REPOSITORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
/// What the hosts need of the repository, which they cannot see.
const HOST_FILES: [&str; 2] = ["capi-tests", "tests/components/tests/execd/agent.sh"];
/// A source with this word needs what pacemaker 3.0 has removed or keeps internal.
const ONLY_2_1: &str = "T_ONLY_2_1";

/// Returns whether a program's output must equal that of this machine's reference.
fn is_compared(program: &Program) -> bool {
    let lines = include_str!("../../../capi-tests/debian-testing.txt").lines().filter(|line| !line.starts_with('#'));
    let is_listed = lines.flat_map(str::split_whitespace).any(|name| name == program.binary);
    !(is_listed && xtask::generation::is_debian_testing())
}

fn has_ended(outcome: &Outcome) -> bool {
    outcome.stdout.lines().any(|line| line == "end")
}

/// Returns a program outside `capi-tests` that runs on the hosts of the folder `group`. `test_folder` has it in `tests/programs`.
#[must_use]
pub fn own_program(test_folder: &str, group: &str, name: &str, argument: &str) -> Program {
    Program {
        name: format!("{group}/{name} {argument}"),
        binary: format!("{group}/{name}"),
        argument: Some(argument.to_owned()),
        group: group.to_owned(),
        source: Path::new(test_folder).join(format!("programs/{name}.c")),
    }
}

/// The programs of one folder, compiled for a generation.
#[derive(Debug)]
pub struct ClientPrograms {
    generation: Generation,
    group: &'static str,
    /// A folder in cargo's target folder, which the hosts share. It has the programs, and links to Systole's libraries.
    folder: PathBuf,
    programs: Vec<Program>,
}

impl ClientPrograms {
    /// Compiles the programs of a folder that pacemaker 3.0 can run, and `more`. Otherwise like [`ClientPrograms::new`].
    #[must_use]
    pub fn for_pacemaker_3(group: &'static str, libraries: &[&str], more: &[Program]) -> Option<ClientPrograms> {
        let mut programs = compile::programs(&Path::new(REPOSITORY).join("capi-tests")).expect("a readable folder");
        let is_old = |program: &Program| fs::read_to_string(&program.source).is_ok_and(|text| text.contains(ONLY_2_1));
        programs.retain(|program| program.group == group && !is_old(program));
        programs.extend_from_slice(more);
        ClientPrograms::new(Generation::all().into_iter().find(Generation::is_3)?, group, libraries, programs)
    }

    /// Compiles programs that run on the hosts of the folder `group`. `libraries` are those that Systole's replace in a
    /// comparison. Returns `None` if the test is skipped.
    #[must_use]
    pub fn new(
        generation: Generation,
        group: &'static str,
        libraries: &[&str],
        programs: Vec<Program>,
    ) -> Option<ClientPrograms> {
        let tool = generation.root.join("bin/ip").display().to_string();
        needs::has_namespaces_and(&[&tool], "iproute2").then_some(())?;
        let folder = profile_folder().with_file_name("tmp").join(format!("programs-{group}-{}", generation.version));
        let _ignored = fs::remove_dir_all(&folder); // the first run has none
        fs::create_dir_all(folder.join(group)).expect("a folder");
        let copied =
            Command::new("cp").args(["-r", "--parents"]).args(HOST_FILES).arg(&folder).current_dir(REPOSITORY).status();
        assert!(copied.expect("cp runs").success());
        generation.link_systole(libraries, &folder);
        let all = ClientPrograms { generation, group, folder, programs };
        all.programs.iter().for_each(|program| all.compile(program));
        Some(all)
    }

    /// Compiles a program against the reference's headers and libraries, unless another of its variants has done so.
    fn compile(&self, program: &Program) {
        let (generation, output) = (&self.generation, self.folder.join(&program.binary));
        if output.exists() {
            return;
        }
        let flags = Command::new("pkg-config").args(["--cflags", "--libs", "glib-2.0", "libxml-2.0", "libqb"]).output();
        let mut cc = Command::new(if program.source.extension() == Some(OsStr::new("cc")) { "c++" } else { "cc" });
        cc.args(["-Wall", "-Werror", "-Wno-unused", "-pthread", "-Wl,--allow-shlib-undefined,--as-needed", "-o"])
            .arg(output);
        cc.arg(&program.source).arg("-I").arg(self.folder.join("capi-tests")).arg("-isystem").arg(generation.headers());
        cc.args(generation.is_3().then_some("-DPACEMAKER_3"));
        let linked = ["cib", "lrmd", "stonithd", "crmservice", "crmcommon"];
        cc.args(linked.map(|name| generation.libraries().join(generation.soname(name).0)));
        cc.args(Outcome::of(&flags.expect("pkg-config runs")).stdout.split_whitespace());
        let compiled = Outcome::of(&cc.output().expect("the compiler runs"));
        assert!(compiled.success(), "{}", compiled.stderr);
    }

    /// Returns the reference's daemons, or those with Systole's in place of the one that the programs use.
    fn daemons(&self, is_systole: bool) -> Daemons {
        let select = |group, path: &str| match path.rsplit_once('/') {
            Some((_, name)) if is_systole && group == self.group => library::program(name),
            _ => path.into(),
        };
        Daemons {
            corosync: "/usr/sbin/corosync".into(),
            executor: select("lrmd", EXECUTOR_PATH),
            cib_manager: select("cib", CIB_MANAGER_PATH),
            fencer: select("stonithd", FENCER_PATH),
        }
    }

    /// Runs programs. They share a host and its daemons, unless one needs new ones or has ended them.
    fn run(&self, programs: &[Program], libraries: Option<&Path>, daemons: &Daemons) -> Vec<Outcome> {
        let shared = profile_folder().with_file_name("");
        let root = &self.generation.root;
        let system = (root != Path::new("/")).then(|| System { root: root.clone(), shared });
        let scripts = self.folder.join("capi-tests").join(self.group);
        let start =
            || Service::pacemaker_on(system.as_ref(), self.group, daemons, &scripts).expect("a host with daemons");
        let (mut kept, mut outcomes) = (None::<Service>, Vec::new());
        for program in programs {
            let is_fresh = needs_fresh_daemon(&program.source);
            let mut service = kept.take().filter(|_| !is_fresh).unwrap_or_else(start);
            outcomes.push(program.run(&self.folder, service.host(), libraries).expect("nsenter runs"));
            kept = (!is_fresh && service.alive()).then_some(service);
        }
        outcomes
    }

    /// Returns the output of each program with Systole's libraries and daemon.
    #[must_use]
    pub fn run_on_systole(&self) -> Vec<String> {
        let outcomes = self.run(&self.programs, Some(&self.folder), &self.daemons(true));
        outcomes.into_iter().map(|outcome| outcome.stdout).collect()
    }

    /// Fails if a program does not reach its end with the reference, or prints something else with Systole's parts. Returns the
    /// output of each program by its name.
    #[track_caller]
    pub fn assert_same(&self) -> BTreeMap<String, String> {
        let reference = self.daemons(false);
        let (compared, others): (Vec<_>, Vec<_>) = self.programs.iter().cloned().partition(is_compared);
        let expected = self.run(&compared, None, &reference);
        let mut report = String::new();
        for (program, outcome @ Outcome { status, stdout, .. }) in compared.iter().zip(&expected) {
            if !has_ended(outcome) {
                report += &format!("{}: the reference ends early, with {status}:\n{stdout}", program.name);
            }
        }
        let own = has_daemon(self.group).then(|| ("Systole's", self.daemons(true)));
        for (whose, daemons) in [("the reference's", reference)].into_iter().chain(own) {
            let found = self.run(&compared, Some(&self.folder), &daemons);
            for ((program, expected), found) in compared.iter().zip(&expected).zip(&found) {
                if !is_same_outcome(expected, found) {
                    report += &format!("{}, with {whose} daemon:\n{}", program.name, difference(expected, found));
                }
            }
        }

        let alone = self.run(&others, Some(&self.folder), &self.daemons(true));
        for (program, outcome) in others.iter().zip(&alone).filter(|(_, outcome)| !has_ended(outcome)) {
            report += &format!("{}: it ends early on Systole, with {}\n", program.name, outcome.status);
        }
        assert!(report.is_empty(), "{report}");
        let all = compared.iter().zip(expected).chain(others.iter().zip(alone));
        all.map(|(program, outcome)| (program.name.clone(), outcome.stdout)).collect()
    }
}
