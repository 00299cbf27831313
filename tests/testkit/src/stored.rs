//! The outputs of the C programs that are stored in `capi-tests/*/expected`, with which `capi-tests/run` needs no upstream.

use crate::{compile::Program, host::Outcome};
use std::{env, fs, path::PathBuf};

/// A source with this word prints what depends on the machine, so its output is not stored.
const NOT_STORED: &str = "T_NOT_STORED";

pub(crate) const HOW_TO_REWRITE: &str =
    "`make abi ONLY=programs SYSTOLE_REWRITE=1` stores upstream's outputs for review";

fn path_of(program: &Program) -> PathBuf {
    let name = program.name.split_once('/').map_or(&*program.name, |(_, name)| name);
    program.source.with_file_name("expected").join(format!("{}.txt", name.replace(' ', "-")))
}

/// Returns the output, followed by the status unless that is a success.
fn text_of(outcome: &Outcome) -> String {
    if outcome.success() { outcome.stdout.clone() } else { format!("{}[{}]\n", outcome.stdout, outcome.status) }
}

/// Returns a program's stored output, and upstream's in the same form. With `SYSTOLE_REWRITE`, stores that first. Returns `None` if
/// the program has none.
pub(crate) fn read_beside(program: &Program, upstream: &Outcome) -> Option<Result<[Outcome; 2], String>> {
    // The stored outputs are those of Debian 12's releases.
    let is_other_release = xtask::generation::is_debian_testing();
    if is_other_release || fs::read_to_string(&program.source).is_ok_and(|text| text.contains(NOT_STORED)) {
        return None;
    }

    let (path, found) = (path_of(program), text_of(upstream));
    let read = || {
        if env::var_os("SYSTOLE_REWRITE").is_some() {
            fs::create_dir_all(path.with_file_name(""))?;
            fs::write(&path, &found)?;
        }
        fs::read_to_string(&path)
    };
    let stored = read().map_err(|error| format!("{}: {error}\n", path.display()));
    Some(stored.map(|stored| [stored, found].map(|stdout| Outcome { stdout, ..upstream.clone() })))
}
