//! The folders from which apt installs Systole by name: one for each Debian release.

use super::{
    Audience, Build, Recipe,
    contents::{self, CREDIT, Package, Part},
    run_script,
};
use crate::{
    Result,
    generation::{Generation, OLDER},
    layout, run,
};
use std::{
    path::{Path, PathBuf},
    process::Command,
};

/// Links the packages `$@` into the folder `$0`, and writes its index.
const INDEX: &str = include_str!("scripts/index.sh");

/// Returns the folder below `folder` that has the repository for a release.
pub fn path(folder: &Path, generation: &Generation) -> PathBuf {
    folder.join("apt").join(generation.folder())
}

/// Returns whether a package can be installed on a Debian release.
fn fits(package: &Package, generation: &Generation) -> bool {
    *generation == OLDER || !matches!(package.part, Part::Libraries(list) if list == layout::pacemaker_libraries())
}

/// Returns the package `systole`, which has no programs of its own.
fn recipe(parts: &[Package]) -> Recipe {
    let of_nodes = parts.iter().filter(|part| !matches!(part.part, Part::Sandbox));
    let parts: Vec<String> = of_nodes.map(|part| format!("{} (= ${{binary:Version}})", part.name)).collect();
    let control = format!(
        "Package: systole\nArchitecture: any\nSection: metapackages\nDepends: pacemaker | pacemaker-remote, {}\n\
         Description: corosync and pacemaker in Rust (metapackage)\n It installs all daemons, tools and libraries that lie over Debian's.\n\
         {CREDIT}",
        parts.join(", ")
    );
    Recipe { control, items: Vec::new(), products: Vec::new() }
}

/// Writes a release's repository below `folder`, with those of the `packed` files that are for it.
pub fn write(folder: &Path, generation: &Generation, packed: &[PathBuf], audience: Audience) -> Result<PathBuf> {
    let repository = path(folder, generation);
    let (parts, others): (Vec<_>, Vec<_>) =
        contents::packages().into_iter().partition(|package| fits(package, generation));
    Build::new(&repository, audience)?.pack("systole", |_| Ok(recipe(&parts)))?;
    let is_for_others = |file: &&PathBuf| {
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        let name = name.split('_').next().unwrap_or_default().trim_end_matches("-dbgsym");
        others.iter().any(|package| package.name == name)
            || Generation::built()
                .iter()
                .any(|other| other != generation && file.starts_with(folder.join(other.folder())))
    };
    let arguments: Vec<PathBuf> =
        [&repository].into_iter().chain(packed.iter().filter(|file| !is_for_others(file))).cloned().collect();
    run_script(Command::new("sh"), INDEX, &arguments).map(|_| repository)
}

/// A GnuPG secret key.
pub struct SigningKey {
    name: String,
    /// GnuPG's directory, if it is not the user's.
    home: Option<PathBuf>,
}

impl SigningKey {
    /// Finds a key by its id or its owner's address.
    pub fn find(name: &str, home: Option<&Path>) -> Result<SigningKey> {
        let key = SigningKey { name: name.to_owned(), home: home.map(Path::to_owned) };
        run::output(key.gpg().args(["--list-secret-keys", "--", name])).map_err(|reason| {
            format!("can't sign with the key `{name}`: {reason}; `gpg --list-secret-keys` shows this user's keys")
        })?;
        Ok(key)
    }

    /// Signs a repository, and adds the public key to it. Returns the public key's path.
    pub fn sign(&self, repository: &Path) -> Result<PathBuf> {
        let [index, signed, public] = ["Release", "InRelease", "systole.asc"].map(|name| repository.join(name));
        run::run(self.gpg().args(["--local-user", &self.name, "--clearsign", "--output"]).args([signed, index]))?;
        run::run(self.gpg().arg("--output").arg(&public).args(["--armor", "--export", "--", &self.name]))?;
        Ok(public)
    }

    fn gpg(&self) -> Command {
        let mut gpg = Command::new("gpg");
        gpg.args(["--yes", "--quiet"]).envs(self.home.iter().map(|home| ("GNUPGHOME", home)));
        gpg
    }
}
