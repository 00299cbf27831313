//! `make install-libs` installs what a C program needs for the selected libraries, and nothing of the others.
//!
//! Empty files stand in for the libraries, which take minutes to build. `make abi` loads the real ones.

use std::{fs, path::Path, process::Command};
use xtask::{
    generation::{Generation, NEWER, OLDER},
    install::libraries,
    layout::{Layout, list_files},
    libraries::{Request, Selection},
    run,
};

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Installs some libraries below a prefix.
fn install(prefix: &Path, libs: &str, generation: &'static Generation) -> (Layout, Selection) {
    let selection = Selection::of(&Request { libs: libs.to_owned(), ..Request::default() }, generation).unwrap();
    let built = tempfile::tempdir().unwrap();
    for library in &selection.libraries {
        fs::write(built.path().join(format!("lib{}.so", library.product)), "").unwrap();
    }

    let layout = Layout::default().with_prefix(prefix.to_str().unwrap());
    libraries::install_from(&layout, &selection, built.path()).unwrap();
    (layout, selection)
}

/// Returns what a script prints when pkg-config knows an installation.
fn shell(layout: &Layout, script: &str) -> String {
    let search = format!("{}:{}", layout.pkgconfigdir(), xtask::settings::text("PKG_CONFIG_PATH"));
    let output = run::output(Command::new("sh").args(["-ec", script]).env("PKG_CONFIG_PATH", search));
    output.unwrap().trim().to_owned()
}

/// Returns what the preprocessor makes of some macros after a module's header.
fn expand(layout: &Layout, module: &str, header: &str, macros: &str) -> String {
    shell(layout, &format!("echo {macros} | cc -E -P -include {header} $(pkg-config --cflags {module}) - | tail -n 1"))
}

fn file_names(prefix: &Path) -> Vec<String> {
    list_files(prefix).unwrap().iter().map(|path| path.file_name().unwrap().to_str().unwrap().to_owned()).collect()
}

#[test]
fn one_library_comes_with_its_headers_module_and_pages_and_goes_without_a_trace() {
    let prefix = tempfile::tempdir().unwrap();
    let (layout, selection) = install(prefix.path(), "cpg", &OLDER);

    let names = file_names(prefix.path());
    for wanted in ["libcpg.so.4", "libcorosync_common.so.4", "cpg_overview.3", "cpg_join.3", "cs_strerror.3"] {
        assert!(names.iter().any(|name| name == wanted), "{wanted} is missing from {names:?}");
    }
    for other in ["libcmap", "cmap_", "cib", "pacemaker", "saClm", "corosync.conf"] {
        assert!(!names.iter().any(|name| name.starts_with(other)), "{other} is among {names:?}");
    }

    assert_eq!(shell(&layout, "pkg-config --variable=systole_version libcpg"), VERSION);
    assert_eq!(expand(&layout, "libcpg", "corosync/cpg.h", "SYSTOLE_VERSION"), format!("\"{VERSION}\""));
    let numbers = "SYSTOLE_VERSION_MAJOR SYSTOLE_VERSION_MINOR SYSTOLE_VERSION_PATCH";
    assert_eq!(expand(&layout, "libcpg", "corosync/cpg.h", numbers), VERSION.replace('.', " "));

    libraries::uninstall(&layout, &selection).unwrap();
    assert_eq!(file_names(prefix.path()), [""; 0]);
}

#[test]
fn each_abi_of_pacemaker_has_its_own_library_headers_and_pages() {
    for (generation, soname, has_standby) in [(&OLDER, "libcib.so.27", true), (&NEWER, "libcib.so.54", false)] {
        let prefix = tempfile::tempdir().unwrap();
        let (layout, _) = install(prefix.path(), "cib", generation);

        let names = file_names(prefix.path());
        assert!(names.iter().any(|name| name == soname), "{names:?}");
        assert!(names.iter().any(|name| name == "free_xml.3"), "{names:?}");
        assert_eq!(names.iter().any(|name| name == "set_standby.3"), has_standby);

        let versions = expand(&layout, "pacemaker-cib", "crm/crm.h", "PACEMAKER_VERSION SYSTOLE_VERSION");
        assert_eq!(versions, format!("\"{}\" \"{VERSION}\"", generation.pacemaker));
        assert_eq!(shell(&layout, "pkg-config --variable=libdir pacemaker"), layout.libdir());
    }
}

#[test]
fn an_unknown_abi_is_refused() {
    let error =
        run::output(Command::new(env!("CARGO_BIN_EXE_xtask")).arg("libs").env("PACEMAKER_ABI", "2")).unwrap_err();
    assert!(error.ends_with("PACEMAKER_ABI=2: choose 2.1 or 3.0"), "{error}");
}
