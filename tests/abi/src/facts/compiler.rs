//! Runs clang on generated programs that include a project's headers.

use crate::public_api::compiler_flags;
use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    process::Command,
};
use tempfile::TempDir;
use xtask::{Result, run};

/// The file name under which the compiler reports errors in statements.
const STATEMENTS: &str = "statements";

/// Warnings that newer compilers, or C++, treat as errors.
const ERRORS: [&str; 4] = [
    "-Wno-everything",
    "-Werror=implicit-function-declaration",
    "-Werror=incompatible-pointer-types",
    "-Werror=int-conversion",
];

/// A compiler that finds the headers in one directory.
pub(super) struct Compiler {
    flags: Vec<String>,
    scratch: TempDir,
}

impl Compiler {
    pub(super) fn new(include: &Path) -> Result<Compiler> {
        let scratch = TempDir::new().map_err(|error| format!("temporary directory: {error}"))?;
        Ok(Compiler { flags: compiler_flags(include)?, scratch })
    }

    fn path(&self, name: &str) -> PathBuf {
        self.scratch.path().join(name)
    }

    fn command(&self, source: &str) -> Result<Command> {
        let file = self.path("program.c");
        fs::write(&file, source).map_err(|error| format!("{}: {error}", file.display()))?;

        let mut clang = Command::new("clang");
        clang.args(&self.flags).args(ERRORS).arg(file);
        Ok(clang)
    }

    /// Returns the preprocessed source, which keeps its line markers, `#define` and `#include`.
    pub(super) fn preprocess(&self, source: &str) -> Result<String> {
        run::output(self.command(source)?.args(["-E", "-dD", "-dI"]))
    }

    /// Returns clang's syntax tree of source without directives.
    pub(super) fn parse(&self, source: &str) -> Result<serde_json::Value> {
        let tree = run::output(self.command(source)?.args(["-undef", "-fsyntax-only", "-Xclang", "-ast-dump=json"]))?;
        serde_json::from_str(&tree).map_err(|error| format!("clang's syntax tree: {error}"))
    }

    /// Builds and runs a program, and returns its output.
    pub(super) fn execute(&self, source: &str) -> Result<String> {
        let program = self.path("program");
        run::output(self.command(source)?.arg("-o").arg(&program))?;
        run::output(&mut Command::new(program))
    }

    /// Compiles each statement in a function of its own, after `prelude`. Returns the first error of each that fails, by its index.
    /// An error anywhere else is a failure, because the compiler may then not have looked at the statements.
    pub(super) fn find_errors(&self, prelude: &str, statements: &[String]) -> Result<BTreeMap<usize, String>> {
        let mut source = prelude.to_owned();
        for (index, statement) in statements.iter().enumerate() {
            source.push_str(&format!("void statement_{index}(void) {{\n"));
            for line in statement.lines() {
                source.push_str(&format!("#line {} \"{STATEMENTS}\"\n{line}\n", index + 1));
            }
            source.push_str("}\n");
        }

        let mut clang = self.command(&source)?;
        clang.args(["-fsyntax-only", "-ferror-limit=0", "-fno-spell-checking", "-fno-caret-diagnostics"]);
        let output = clang.output().map_err(|error| format!("clang: {error}"))?;
        let report = String::from_utf8_lossy(&output.stderr);

        let mut errors = BTreeMap::new();
        for line in report.lines() {
            let Some((place, message)) = line.split_once("error: ") else { continue };
            let number = place.strip_prefix(STATEMENTS).and_then(|rest| rest.split(':').nth(1)?.parse::<usize>().ok());
            let number = number.filter(|_| !place.contains("fatal")).ok_or_else(|| format!("clang: {line}"))?;
            errors.entry(number - 1).or_insert_with(|| message.to_owned());
        }
        if errors.is_empty() && !output.status.success() {
            return Err(format!("clang: {}: {report}", output.status));
        }
        Ok(errors)
    }
}
