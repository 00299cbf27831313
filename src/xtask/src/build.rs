//! Builds the libraries and programs: all of them for release, or those of the demo.

use crate::{Result, crates::Crates, layout, packages, run};
use std::{env, path::PathBuf, process::Command};

/// Builds for release and returns the folder with the results. Cargo shows the progress.
pub(crate) fn build() -> Result<PathBuf> {
    packages::for_build()?;
    println!("building libraries and daemons for release");
    let mut cargo = cargo_build("release", layout::libraries().map(|(name, _)| name).chain(layout::programs()))?;
    remap_source_paths(&mut cargo)?;
    run::run(&mut cargo)?;
    Ok(layout::target()?.join("release"))
}

/// Builds only what the demo runs, without optimisation: the daemons and corosync's libraries. Returns the folder with the results.
pub(crate) fn build_for_demo() -> Result<PathBuf> {
    let libraries = layout::LIBRARIES.into_iter().map(|(name, _)| name);
    run::run(&mut cargo_build("demo", libraries.chain(layout::DAEMONS).chain(layout::TOOLS))?)?;
    Ok(layout::target()?.join("demo"))
}

/// Returns the command that builds these programs and C libraries, and nothing else.
fn cargo_build<'a>(profile: &str, products: impl Iterator<Item = &'a str>) -> Result<Command> {
    let mut cargo = run::cargo();
    cargo.args(["build", "--profile", profile, "--target-dir"]).arg(layout::target()?);
    for (_, found) in Crates::read()?.making(&products.collect::<Vec<_>>()) {
        cargo.args(["--package", &found.name]);
    }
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
    let libraries = layout::libraries().map(|(name, _)| release.join(format!("lib{name}.so")));
    let files = libraries.chain(layout::programs().map(|name| release.join(name)));
    let missing: Vec<String> = files.filter(|path| !path.exists()).map(|path| path.display().to_string()).collect();
    if missing.is_empty() {
        Ok(release)
    } else {
        Err(format!("not built yet: {}; run `make` first", missing.join(" ")))
    }
}
