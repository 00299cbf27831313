//! Compiles the test programs, in C or C++.

use crate::{
    host::{Host, Outcome},
    memory,
};
use std::{
    ffi::OsStr,
    fs, io,
    path::{Path, PathBuf},
    process::Command,
};

/// Time limit of one program, in seconds. Its own alarm (t.h) comes first.
pub(crate) const PROGRAM_SECONDS: u32 = 100;

/// Folders of capi-tests that are not compared: AIS, which Debian lacks, benchmarks, clusters and the demo.
const NOT_COMPARED: [&str; 4] = ["ais", "bench", "cluster", "demo"];

/// Libraries that programs are linked with if they use them.
const LIBRARIES: [&str; 7] = ["cpg", "cfg", "cmap", "quorum", "votequorum", "sam", "corosync_common"];

/// Folders whose programs use pacemaker's libraries, and the libraries that they are linked with.
const PACEMAKER: [&str; 4] = ["cib", "crmservice", "lrmd", "stonithd"];
/// Folders of the libraries in the standalone packages. The component tests compare their programs, each in its own set-up.
const STANDALONE: [&str; 5] = ["crmcluster", "crmcommon", "pacemaker", "pe_rules", "pe_status"];
/// Two have their SONAMEs, so that the linker takes Debian's with the internal symbols even beside a stage.
const PACEMAKER_LIBRARIES: [&str; 11] = [
    "pacemaker",
    "crmcluster",
    "cpg",
    "cib",
    ":libpe_status.so.28",
    "pe_rules",
    "lrmd",
    "stonithd",
    "crmservice",
    ":libcrmcommon.so.34",
    "qb",
];
/// The beginning of an include that shows that a program of another folder uses them, too.
const PACEMAKER_INCLUDE: &str = "#include <crm/";
/// The pkg-config names of what pacemaker's headers include.
const INCLUDED: [&str; 2] = ["glib-2.0", "libxml-2.0"];
/// The reference's headers for pacemaker. Systole's headers include some of them.
const PACEMAKER_HEADERS: &str = "/usr/include/pacemaker";

/// A source with this word runs once for each further word in the same line, with that word as its argument.
const VARIANTS: &str = "T_VARIANTS ";

/// A source of a [`STANDALONE`] folder with this word has a stored output. Its arguments follow in the same line.
const STORED: &str = "T_STORED";

/// What the programs' output must not depend on. The zone is that of Berlin, without the need for its file.
const ENVIRONMENT: [&str; 3] = ["env", "LC_ALL=C", "TZ=CET-1CEST,M3.5.0,M10.5.0/3"];

/// The origin of headers and libraries.
#[derive(Debug, Clone, Copy)]
pub enum Against<'a> {
    /// The system: the reference's -dev packages.
    Reference,
    /// Systole's build.
    Systole {
        /// The folder above `corosync/`.
        include: &'a Path,
        /// The folder with `libcpg.so` and so on.
        libdir: &'a Path,
    },
}

/// One program of capi-tests.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Program {
    /// Folder and name, and the argument if there is one: `cpg/cpg_join`, `cib/query file`.
    pub name: String,
    /// Folder and name of the compiled program.
    pub binary: String,
    /// Its arguments, separated by spaces, if it has any.
    pub argument: Option<String>,
    /// Its folder, which mostly has the name of a library.
    pub group: String,
    /// The .c or .cc file.
    pub source: PathBuf,
}

impl Program {
    /// Runs the program from the folder of compiled ones, on the libraries in a folder or on the reference's (`None`).
    pub(crate) fn run(&self, compiled: &Path, host: &Host, libraries: Option<&Path>) -> io::Result<Outcome> {
        let (sanitizer, binary) = (libraries.and(memory::sanitizer()), compiled.join(&self.binary));
        let mut command: Vec<&OsStr> = ENVIRONMENT.iter().map(OsStr::new).collect();
        command.extend(reference_variable().filter(|_| libraries.is_none()));
        command.extend(sanitizer.iter().map(OsStr::new));
        command.push(binary.as_os_str());
        command.extend(self.argument.iter().flat_map(|words| words.split_whitespace()).map(OsStr::new));
        host.run(libraries, PROGRAM_SECONDS, &command)
    }
}

/// Returns the variable that the reference's libraries need on a host without a system bus. Those of 3.0.1 pass a null connection to
/// libdbus, which would abort.
#[must_use]
pub fn reference_variable() -> Option<&'static OsStr> {
    xtask::generation::is_debian_testing().then(|| OsStr::new("DBUS_FATAL_WARNINGS=0"))
}

/// Returns all programs that are compared, sorted by name.
pub fn programs(folder: &Path) -> io::Result<Vec<Program>> {
    let mut found = Vec::new();
    for group in fs::read_dir(folder)? {
        let group = group?.path();
        let name = group.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if !group.is_dir() || NOT_COMPARED.contains(&name.as_str()) {
            continue;
        }
        for source in fs::read_dir(&group)? {
            let source = source?.path();
            if source.extension().is_some_and(|extension| extension == "c" || extension == "cc") {
                found.extend(variants(&name, source)?);
            }
        }
    }
    found.sort_by(|a, b| a.name.cmp(&b.name));
    Ok(found)
}

/// Returns a program for each argument in the source's [`VARIANTS`] line, or one without an argument if it has none. In a
/// [`STANDALONE`] folder, returns only the program of its [`STORED`] line.
fn variants(group: &str, source: PathBuf) -> io::Result<Vec<Program>> {
    let stem = source.file_stem().unwrap_or_default().to_string_lossy();
    let text = fs::read_to_string(&source)?;
    let after = |word| text.lines().find_map(|line| Some(line.split_once(word)?.1.trim_end_matches("*/")));
    let binary = format!("{group}/{stem}");
    let program = |argument: Option<&str>| Program {
        name: argument.map_or_else(|| binary.clone(), |argument| format!("{binary} {argument}")),
        binary: binary.clone(),
        argument: argument.map(str::to_owned),
        group: group.to_owned(),
        source: source.clone(),
    };
    if is_standalone(group) {
        let with_arguments = |words: &str| Program { argument: Some(words.to_owned()), ..program(None) };
        return Ok(Vec::from_iter(after(STORED).map(with_arguments)));
    }
    Ok(after(VARIANTS)
        .map_or_else(|| vec![program(None)], |words| words.split_whitespace().map(Some).map(program).collect()))
}

/// Returns whether a folder's programs use pacemaker's libraries.
#[must_use]
pub fn uses_pacemaker(group: &str) -> bool {
    PACEMAKER.contains(&group) || is_standalone(group)
}

/// Returns whether a folder belongs to a library of the standalone packages.
#[must_use]
pub fn is_standalone(group: &str) -> bool {
    STANDALONE.contains(&group)
}

/// Compiles one source to `output`. The error is the compiler's output. `include_tests` is the folder capi-tests.
pub fn compile(source: &Path, include_tests: &Path, against: Against, output: &Path) -> Result<(), String> {
    if let Some(folder) = output.parent() {
        fs::create_dir_all(folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    }
    let (compiler, standard) = match source.extension() {
        Some(extension) if extension == "cc" => ("c++", "-std=gnu++17"),
        _ => ("cc", "-std=gnu11"),
    };
    let mut command = Command::new(compiler);
    command.args([standard, "-Wall", "-O1", "-pipe", "-pthread", "-I"]).arg(include_tests);
    command.args(xtask::generation::is_debian_testing().then_some("-DDEBIAN_TESTING"));
    if let Against::Systole { include, libdir } = against {
        command.arg("-I").arg(include).arg("-I").arg(include.join("pacemaker")).arg("-L").arg(libdir);
        // This also guards the program's own variables, to which the libraries write.
        command.args(memory::sanitizer().map(|_| "-fsanitize=address"));
    }
    let group = source.parent().and_then(Path::file_name).unwrap_or_default().to_string_lossy();
    let text = fs::read_to_string(source).map_err(|error| format!("{}: {error}", source.display()))?;
    command.arg(source).arg("-o").arg(output).arg("-Wl,--as-needed");
    if uses_pacemaker(&group) || text.contains(PACEMAKER_INCLUDE) {
        let flags = Command::new("pkg-config").args(["--cflags", "--libs"]).args(INCLUDED).output();
        let flags = flags.map_err(|error| format!("pkg-config: {error} (apt-get install pkgconf)"))?;
        command.arg("-I").arg(PACEMAKER_HEADERS).args(PACEMAKER_LIBRARIES.map(|library| format!("-l{library}")));
        if group == "pacemaker" {
            // Debian 12 does not install `pacemaker.h`.
            command.arg("-idirafter").arg(include_tests.join("../include/pacemaker"));
        }
        command.args(String::from_utf8_lossy(&flags.stdout).split_whitespace());
    } else {
        command.args(LIBRARIES.map(|library| format!("-l{library}")));
    }
    let result = command.output().map_err(|error| format!("{compiler}: {error} (apt-get install g++ libc6-dev)"))?;
    if result.status.success() { Ok(()) } else { Err(String::from_utf8_lossy(&result.stderr).into_owned()) }
}
