//! Builds the libraries and programs: all or some of them for release, or those of the demo.

use crate::{
    Result,
    crates::Crates,
    families,
    generation::{self, Generation, standalone_products},
    layout,
    libraries::{self, Selection},
    packages,
    requirements::{ALREADY_CHECKED, BUILD, Requirement},
    run, settings,
};
use std::{env, path::PathBuf, process::Command};

/// The folder of cargo's default profile, in which the suites are built. They share that build with `cargo test`.
pub(crate) const SUITES: &str = "debug";

/// Builds for release. Cargo shows the progress.
pub fn build() -> Result<()> {
    packages::for_build()?;
    println!("building libraries and daemons for release");
    println!("{}", generation::describe_choice());
    build_for_release(all_packages()?, &BUILD)
}

/// Builds some libraries and programs for release, and asks only for the packages that they need. Returns their directory.
pub fn build_selection(selection: &Selection) -> Result<PathBuf> {
    let crates = packages_making(&selection.products())?;
    let needed = libraries::requirements_of(&crates)?;
    packages::ensure_installed(&needed)?;

    println!("building for release: {}", selection.products().join(" "));
    if selection.has_family(libraries::PACEMAKER) {
        println!("{}", generation::describe_choice());
    }
    build_for_release(crates, &needed)?;
    Ok(layout::target()?.join("release"))
}

/// Builds a crate's example for release, and returns its path. Beside all products, it shares their dependencies' builds.
pub fn build_example(package: &str, name: &str) -> Result<PathBuf> {
    let mut options = all_packages()?;
    options.extend([format!("--package={package}"), format!("--example={name}")]);
    build_for_release(options, &BUILD)?;
    Ok(layout::target()?.join("release/examples").join(name))
}

/// Builds the program of the crate with this name, optimised and with all checks on. Returns its path.
pub fn build_checked(package: &str) -> Result<PathBuf> {
    run::run(&mut cargo_build("checked", vec![format!("--package={package}")])?)?;
    Ok(layout::target()?.join("checked").join(package))
}

/// Builds some crates for release. The caller has checked that the system has what is `needed`.
fn build_for_release(packages: Vec<String>, needed: &[Requirement]) -> Result<()> {
    let mut cargo = cargo_build("release", packages)?;
    cargo.env(ALREADY_CHECKED, "1");
    add_search_paths(&mut cargo, needed);
    remap_source_paths(&mut cargo)?;
    // Debug information for the compressors' C code would contain paths of this machine.
    cargo.env("CFLAGS", format!("-g0 {}", env::var("CFLAGS").unwrap_or_default()));
    run::run(&mut cargo)
}

/// Makes the C compiler, libclang and the linker find the libraries that `PKG_CONFIG_PATH` names.
fn add_search_paths(cargo: &mut Command, needed: &[Requirement]) {
    if !settings::is_set("PKG_CONFIG_PATH") {
        return;
    }
    for (variable, option, flag) in [("CPATH", "--cflags-only-I", "-I"), ("LIBRARY_PATH", "--libs-only-L", "-L")] {
        // Without apt, a missing module was only a note. The build fails later if it really needs it.
        let modules = needed.iter().filter_map(|requirement| requirement.file.strip_suffix(".pc"));
        let answers = modules.filter_map(|module| run::output(Command::new("pkg-config").args([option, module])).ok());
        let flags = answers.collect::<Vec<_>>().join(" ");

        let given = settings::text(variable);
        let found = flags.split_whitespace().filter_map(|word| word.strip_prefix(flag));
        let directories: Vec<&str> = given.split_terminator(':').chain(found).collect();
        if !directories.is_empty() {
            cargo.env(variable, directories.join(":"));
        }
    }
}

/// Returns the names under which cargo builds the C libraries.
pub(crate) fn all_libraries() -> Vec<String> {
    let names = layout::libraries().chain(families::libraries()).map(|(name, _)| name.to_owned());
    names.chain(standalone_products()).collect()
}

/// Returns cargo's options for the crates of all programs and C libraries.
pub fn all_packages() -> Result<Vec<String>> {
    let programs = layout::programs().chain(families::executables()).map(str::to_owned);
    packages_making(&programs.chain(all_libraries()).collect::<Vec<_>>())
}

/// Returns cargo's options for the crates of these programs and C libraries.
pub(crate) fn packages_making(products: &[impl AsRef<str>]) -> Result<Vec<String>> {
    let products: Vec<&str> = products.iter().map(AsRef::as_ref).collect();
    Ok(Crates::read()?.making(&products).map(|(_, found)| format!("--package={}", found.name)).collect())
}

/// Builds only what the demo runs, without optimisation: the daemons and corosync's libraries.
pub(crate) fn build_for_demo() -> Result<()> {
    let libraries = layout::LIBRARIES.into_iter().map(|(name, _)| name);
    let products: Vec<&str> = libraries.chain(layout::DAEMONS).chain(layout::TOOLS).chain([layout::SANDBOX]).collect();
    build_unoptimised(&products)
}

/// Builds the programs, and the libraries of this system's Corosync and Pacemaker, without optimisation.
pub(crate) fn build_for_playground() -> Result<()> {
    let generation = Generation::of_system();
    let mut products: Vec<String> = generation.libraries.iter().map(|library| generation.product(*library)).collect();
    products.extend(layout::LIBRARIES.into_iter().map(|(name, _)| name).chain(layout::programs()).map(str::to_owned));
    build_unoptimised(&products)
}

fn build_unoptimised(products: &[impl AsRef<str>]) -> Result<()> {
    // The only default feature is corosync's transport over Heartbeat.
    let mut cargo = cargo_build("demo", packages_making(products)?)?;
    run::logged("building", cargo.arg("--no-default-features"))
}

/// Returns the command that builds these crates, and nothing else.
fn cargo_build(profile: &str, packages: Vec<String>) -> Result<Command> {
    let mut cargo = run::cargo();
    cargo.args(["build", "--profile", profile, "--target-dir"]).arg(layout::target()?).args(packages);
    Ok(cargo)
}

/// Passes options to rustc that replace the paths of this machine in messages of panics. The same sources give the same files in
/// every folder, with crates from cargo's registry or from `vendor`.
fn remap_source_paths(cargo: &mut Command) -> Result<()> {
    // rustc uses the last option that fits: folders within others follow them.
    let mut folders = vec![(layout::root(), "/systole"), (layout::target()?, "/systole/target")];
    folders.extend(Crates::read()?.foreign_folders().into_iter().map(|folder| (folder, "/crates")));
    let options: Vec<String> =
        folders.iter().map(|(from, to)| format!("--remap-path-prefix={}={to}", from.display())).collect();
    // If one of these variables is set, cargo ignores the configuration. Otherwise it joins the lists of all configuration files.
    let given = env::var("CARGO_ENCODED_RUSTFLAGS")
        .map(|flags| flags.split('\x1f').map(str::to_owned).collect::<Vec<_>>())
        .or_else(|_| env::var("RUSTFLAGS").map(|flags| flags.split_whitespace().map(str::to_owned).collect()));
    match given {
        Ok(given) => cargo.env("CARGO_ENCODED_RUSTFLAGS", [given, options].concat().join("\x1f")),
        Err(_) => cargo.arg("--config").arg(format!("build.rustflags={options:?}")),
    };
    Ok(())
}

/// Returns the release build's folder. The error names missing libraries and programs.
pub(crate) fn release_folder() -> Result<PathBuf> {
    let release = layout::target()?.join("release");
    let libraries = all_libraries().into_iter().map(|name| release.join(format!("lib{name}.so")));
    let files = libraries.chain(layout::programs().chain(families::executables()).map(|name| release.join(name)));
    let missing: Vec<String> = files.filter(|path| !path.exists()).map(|path| path.display().to_string()).collect();
    if missing.is_empty() {
        Ok(release)
    } else {
        Err(format!("not built yet: {}; run `make` first", missing.join(" ")))
    }
}
