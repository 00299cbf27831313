//! C programs that run on pacemaker's libraries of Debian 12 or 13, and on Systole's with the same SONAMEs.

use crate::{
    host::Outcome,
    library::{self, Folder, assert_same_lines, profile_folder, skipped},
    memory,
    pacemaker::RELEASE_VARIABLE,
};
use std::{
    fs,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::Command,
};

/// One of Debian's releases of pacemaker.
#[derive(Clone, Debug)]
pub struct Generation {
    /// Its version.
    pub version: &'static str,
    /// The folder that stands for `/` on its system.
    pub root: PathBuf,
}

impl Generation {
    /// Returns the generations whose headers are on this machine. Reports the others as skipped. `DEBIAN_13=no` leaves out
    /// the newer one, whose system takes minutes to make. Debian testing has only its own.
    #[must_use]
    pub fn all() -> Vec<Generation> {
        if xtask::generation::is_debian_testing() {
            return vec![Generation { version: xtask::generation::system_version(), root: "/".into() }];
        }

        let all = [("2.1.5", "/".into()), ("3.0.0", profile_folder().with_file_name("debian-13"))];
        let count = if std::env::var("DEBIAN_13").is_ok_and(|wanted| wanted == "no") { 1 } else { all.len() };
        let is_there = |generation: &Generation| {
            let is_there = generation.headers().exists();
            if !is_there {
                skipped(&format!("{} is missing: make setup", generation.headers().display()));
            }
            is_there
        };
        all.map(|(version, root)| Generation { version, root }).into_iter().take(count).filter(is_there).collect()
    }

    /// Returns whether this is pacemaker 3.0. C programs then have the macro `PACEMAKER_3`.
    #[must_use]
    pub fn is_3(&self) -> bool {
        self.version.starts_with('3')
    }

    /// Returns the folder with the reference's headers.
    #[must_use]
    pub fn headers(&self) -> PathBuf {
        self.root.join("usr/include/pacemaker")
    }

    pub(crate) fn libraries(&self) -> PathBuf {
        xtask::layout::debian_libraries(&self.root)
    }

    /// Returns the system's dynamic linker, whose name depends on the processor.
    fn loader(&self) -> PathBuf {
        let files = fs::read_dir(self.libraries()).expect("the system has libraries").flatten();
        let is_loader = |name: &str| name.starts_with("ld-linux") || name.starts_with("ld64.so");
        let mut loaders = files.filter(|file| file.file_name().to_str().is_some_and(is_loader));
        loaders.next().expect("the system has a dynamic linker").path()
    }

    /// Returns the SONAME of one of the reference's libraries, and its number.
    pub(crate) fn soname(&self, name: &str) -> (String, u32) {
        let files = fs::read_dir(self.libraries()).expect("the system has libraries").flatten();
        let mut names = files.filter_map(|file| file.file_name().into_string().ok());
        let prefix = format!("lib{name}.so.");
        let found = names.find_map(|file| Some((file.strip_prefix(&prefix)?.parse().ok()?, file)));
        found.map_or_else(|| panic!("lib{name} is missing"), |(major, file)| (file, major))
    }

    /// Returns a folder with Systole's builds of these libraries, such as `crmcommon`, under this generation's SONAMEs.
    #[must_use]
    pub fn systole(&self, libraries: &[&str]) -> Folder {
        let folder = Folder::new("libraries");
        self.link_systole(libraries, &folder.0);
        folder
    }

    /// Links Systole's builds of these libraries into a folder. libcrmcommon brings all the others: they load each other, and the
    /// reference's need its internal symbols.
    pub(crate) fn link_systole(&self, libraries: &[&str], folder: &Path) {
        const ALL: [&str; 9] =
            ["cib", "crmcluster", "crmcommon", "crmservice", "lrmd", "pacemaker", "pe_rules", "pe_status", "stonithd"];

        for name in if libraries.contains(&"crmcommon") { &ALL } else { libraries } {
            let (soname, major) = self.soname(name);
            let product = if self.is_3() { format!("{name}{major}") } else { (*name).to_owned() };
            let built = library::program(&format!("lib{product}.so"));
            symlink(built, folder.join(soname)).expect("a link");
        }
    }

    /// Compiles a program against the reference's headers. `libraries` are all of pacemaker's that it loads, directly or not.
    #[must_use]
    pub fn compile(&self, source: &Path, libraries: &[&str]) -> Program {
        self.compile_with(&self.headers(), source, libraries)
    }

    /// Does the same against Systole's headers, so that their macros and inline functions run.
    #[must_use]
    pub fn compile_with_own_headers(&self, source: &Path, libraries: &[&str]) -> Program {
        let folder = if self.is_3() { "../../include/pacemaker-3" } else { "../../include/pacemaker" };
        self.compile_with(&Path::new(env!("CARGO_MANIFEST_DIR")).join(folder), source, libraries)
    }

    /// Returns a program that was compiled elsewhere. `libraries` are all of pacemaker's that it loads.
    #[must_use]
    pub fn adopt(&self, path: PathBuf, libraries: &[&str]) -> Program {
        Program { generation: self.clone(), path, folder: self.systole(libraries) }
    }

    fn compile_with(&self, headers: &Path, source: &Path, libraries: &[&str]) -> Program {
        let folder = self.systole(libraries);
        let path = folder.0.join("program");
        let flags = Command::new("pkg-config").args(["--cflags", "--libs", "glib-2.0", "libxml-2.0", "libqb"]).output();
        let mut cc = Command::new("cc");
        cc.args(["-g", "-Wall", "-Werror", "-Wno-deprecated-declarations", "-Wl,--allow-shlib-undefined", "-o"]);
        cc.arg(&path).arg(source).arg("-isystem").arg(headers).args(self.is_3().then_some("-DPACEMAKER_3"));
        cc.args(libraries.iter().map(|name| self.libraries().join(self.soname(name).0)));
        cc.args(libraries.contains(&"crmcluster").then(|| self.libraries().join("libcpg.so.4")));
        cc.args(Outcome::of(&flags.expect("pkg-config runs")).stdout.split_whitespace());
        let compiled = Outcome::of(&cc.output().expect("cc runs"));
        assert!(compiled.success(), "{}: {}", self.version, compiled.stderr);
        Program { generation: self.clone(), path, folder }
    }
}

/// A C program for one generation.
#[derive(Debug)]
pub struct Program {
    generation: Generation,
    path: PathBuf,
    /// The program's folder, which also has Systole's libraries.
    folder: Folder,
}

impl Program {
    /// Returns the words that run the program on Systole's libraries or on the reference's, also on a virtual host.
    #[must_use]
    pub fn words(&self, is_systole: bool) -> Vec<String> {
        self.words_with(is_systole, memory::sanitizer().filter(|_| is_systole))
    }

    /// Returns the words that run the program on Systole's libraries under valgrind. `None` for Debian 13, whose loader this
    /// machine's valgrind does not know, and while [`Program::words`] has the sanitizer.
    #[must_use]
    pub fn valgrind_words(&self) -> Option<Vec<String>> {
        (!self.generation.is_3() && memory::sanitizer().is_none()).then(|| self.words_with(true, memory::checker()))
    }

    fn words_with(&self, is_systole: bool, checker: impl IntoIterator<Item = String>) -> Vec<String> {
        let Program { generation, path, folder } = self;
        let own = if is_systole { format!("{}:", folder.0.display()) } else { String::new() };
        let search = format!("{own}{}", generation.libraries().display());
        let mut words = vec![
            "env".to_owned(),
            format!("{RELEASE_VARIABLE}={}-exact", generation.version),
            format!("PCMK_schema_directory={}", generation.root.join("usr/share/pacemaker").display()),
        ];
        if generation.is_3() {
            words.extend(checker);
            words.extend([generation.loader().display().to_string(), "--library-path".to_owned(), search]);
        } else {
            words.push(format!("LD_LIBRARY_PATH={search}"));
            words.extend(checker);
        }
        words.push(path.display().to_string());
        words
    }

    /// Runs the program with both libraries. It must succeed, and print the same lines. Returns them.
    #[track_caller]
    pub fn assert_same(&self, arguments: &[&str]) -> String {
        let [expected, found] = [false, true].map(|is_systole| self.run(&self.words(is_systole), arguments));
        assert_same_lines(&expected, &found);
        found
    }

    /// Runs [`Program::valgrind_words`], if there are any. valgrind must find no invalid access and no lost memory.
    #[track_caller]
    pub fn assert_no_memory_errors(&self, arguments: &[&str]) {
        if let Some(words) = self.valgrind_words() {
            self.run(&words, arguments);
        }
    }

    #[track_caller]
    fn run(&self, words: &[String], arguments: &[&str]) -> String {
        let mut command = Command::new("timeout");
        command.arg("600").args(words).args(arguments).envs([("LC_ALL", "C"), ("TZ", "Europe/Berlin")]);
        let outcome = Outcome::of(&command.output().expect("timeout runs"));
        assert!(outcome.success(), "{}: {words:?}: {}\n{}", self.generation.version, outcome.status, outcome.stderr);
        outcome.stdout
    }
}
