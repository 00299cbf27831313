//! The programs that find memory errors in Systole's C libraries. Each is put before the command of a C program.

use std::env;
use xtask::sanitize::SANITIZER;

const VALGRIND: [&str; 6] =
    ["valgrind", "-q", "--vgdb=no", "--error-exitcode=99", "--leak-check=full", "--errors-for-leak-kinds=definite"];

/// Returns the script that runs a program on libraries built with AddressSanitizer. `None` outside `make sanitize`.
#[must_use]
pub fn sanitizer() -> Option<String> {
    env::var(SANITIZER).ok()
}

/// Returns the [`sanitizer`], or else valgrind with its options.
#[must_use]
pub fn checker() -> Vec<String> {
    sanitizer().map_or_else(|| VALGRIND.map(str::to_owned).into(), |script| vec![script])
}
