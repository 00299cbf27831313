//! `make deb`: Debian packages whose files lie over those of Debian's corosync and pacemaker.
//!
//! Debian's packages stay installed, so that all dependencies on them are met. Programs and their manual pages take the place of
//! Debian's, which dpkg-divert(1) renames. Libraries have a folder of their own, which the loader searches first. Removing a
//! package restores Debian's files.

pub(crate) mod check;
mod contents;
mod copyright;
pub(crate) mod guide;
pub(crate) mod migration;
pub(crate) mod regression;
mod scripts;
pub(crate) mod viewer;

use crate::{
    Result,
    crates::Crates,
    install::{self, Content, Item},
    layout::{self, Layout},
    packages, pool, run,
    stage::{self, Stage},
    version::Version,
};
use contents::Package;
use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

/// The manual page about migration. Each package has it under the package's name, because two packages can't have the same file.
const MANUAL: &str = "systole-migration";

/// Writes the package in the folder `tree` to the folder `$0`. The other arguments are its programs and libraries. Each build of
/// a commit must give the same bytes.
const PACK: &str = "
strip --strip-unneeded --remove-section=.comment \"$@\"
# hard links, because `dpkg --verify` would compare a symbolic one with the checksum of Debian's diverted file
for link in $(find tree -path '*/sbin/*' -type l); do ln -f $(realpath $link) $link; done
dpkg-shlibdeps -Tsubstvars \"$@\"
gzip -9n tree/usr/share/man/man?/* tree/usr/share/doc/*/changelog
dpkg-gencontrol -fdebian/files -Tsubstvars -Ptree
cd tree
find . -type d -exec chmod 00755 {} +
find * -path DEBIAN -prune -o -type f -print0 | LC_ALL=C sort -z | xargs -0 md5sum > DEBIAN/md5sums
chmod 644 DEBIAN/md5sums DEBIAN/control
dpkg-deb --root-owner-group -z$LEVEL --build . \"$0\"";

/// How much packages are compressed: for users, and for tests, which need not wait so long.
const SMALL: u8 = 6;
const QUICK: u8 = 1;

/// Builds everything for release and packs it in the target folder.
pub(crate) fn deb() -> Result<()> {
    packages::for_deb()?;
    let folder = layout::target()?.join("deb");
    for package in pack(&stage::build_and_stage()?, &folder, SMALL)? {
        println!("{}", package.display());
    }
    println!("install some or all of them: apt install ./PACKAGE.deb; then see `man {MANUAL}`");
    Ok(())
}

/// Prints the copyright file of all programs and libraries, for packages of other systems.
pub(crate) fn print_copyright() -> Result<()> {
    let products: Vec<&str> = contents::packages().iter().flat_map(Package::products).collect();
    println!("{}", copyright::copyright(&Crates::read()?.linked_into(&products))?.trim_end());
    Ok(())
}

/// Packs the staged files in a new folder, compressed with this level of xz. Returns the packages' paths.
fn pack(stage: &Stage, folder: &Path, level: u8) -> Result<Vec<PathBuf>> {
    if folder.exists() {
        // apt would get several versions of each package.
        fs::remove_dir_all(folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    }
    let build = Build { stage, folder, level, version: Version::read()?, crates: Crates::read()? };
    let mut results = Vec::new();
    pool::run(contents::packages(), pool::processors(), |package| build.pack(&package), |result| results.push(result));
    results.into_iter().collect::<Result<()>>()?;
    install::files(folder)
}

/// Runs a script with the shell of a host and returns its output. The script stops at the first failed command. The
/// first argument is `$0`.
fn run_script(mut shell: Command, script: &str, arguments: &[PathBuf]) -> Result<String> {
    shell.args(["-ec", script]).args(arguments).env("LC_ALL", "C").env("DEBIAN_FRONTEND", "noninteractive");
    run::output(&mut shell).map_err(|reason| format!("{reason}\nin this script: {script}"))
}

/// What all packages are made from.
struct Build<'a> {
    stage: &'a Stage,
    folder: &'a Path,
    level: u8,
    version: Version,
    crates: Crates,
}

impl Build<'_> {
    /// Builds one package in the output folder, from a temporary tree that is removed after success.
    fn pack(&self, package: &Package) -> Result<()> {
        let work = self.folder.join(&package.name);
        let tree = work.join("tree");
        let programs = package.items(self.stage, &tree);
        let control = format!(
            "Source: systole\nSection: admin\nPriority: optional\nMaintainer: {}\n\n{}",
            self.version.maintainer,
            package.control(),
        );
        let sources = [("control", control), ("changelog", self.changelog()?)]
            .map(|(name, text)| Item::new(work.join("debian").join(name), Content::Text(text), 0o644));
        let other = scripts::items(package, &tree)?.into_iter().chain(self.documents(package, &tree)?).chain(sources);
        programs.iter().chain(&other.collect::<Vec<_>>()).try_for_each(install::install_item)?;
        let mut command = Command::new("sh");
        command.args(["-ec", PACK]).arg(self.folder).current_dir(&work);
        command.args(programs.iter().filter(|item| matches!(item.content, Content::Copy(_))).map(|item| &item.path));
        command.env("SOURCE_DATE_EPOCH", self.version.time.to_string()).env("LEVEL", self.level.to_string());
        run::output(&mut command)?;
        fs::remove_dir_all(&work).map_err(|error| format!("{}: {error}", work.display()))
    }

    /// Returns the manual pages, the changes and the licences.
    fn documents(&self, package: &Package, tree: &Path) -> Result<Vec<Item>> {
        let page = layout::root().join("man").join(MANUAL).with_extension("7");
        let page = fs::read_to_string(&page).map_err(|error| format!("{}: {error}", page.display()))?;
        // man(1) finds a page by each name in its title.
        let title = MANUAL.replace('-', "\\-");
        let page = page.replacen(&title, &format!("{title}, {}", package.name.replace('-', "\\-")), 1);
        let copyright = copyright::copyright(&self.crates.linked_into(&package.products()))?;
        let doc = tree.join("usr/share/doc").join(&package.name);
        let mut documents = vec![
            (tree.join(format!("usr/share/man/man7/{}.7", package.name)), page),
            (doc.join("changelog"), self.changelog()?),
            (doc.join("copyright"), copyright),
        ];
        for page in package.pages()? {
            documents.push((Layout::below(tree).with_destdir(&page.installed_path("")), page.read()?));
        }
        Ok(documents.into_iter().map(|(path, text)| Item::new(path, Content::Text(text), 0o644)).collect())
    }

    /// Returns a Debian changelog with one entry, which has the commit's version, committer and time.
    fn changelog(&self) -> Result<String> {
        let Version { name, time, maintainer } = &self.version;
        let date = run::output(Command::new("date").args(["-uR", "-d", &format!("@{time}")]).env("LC_ALL", "C"))?;
        Ok(format!(
            "systole ({name}) stable; urgency=medium\n\n  * CHANGELOG.md in the sources lists what users may notice.\n\n \
             -- {maintainer}  {date}"
        ))
    }
}
