//! `make deb`: Debian packages whose files lie over those of Debian's corosync and pacemaker.
//!
//! Debian's packages stay installed, so that all dependencies on them are met. Programs and their manual pages take the place of
//! Debian's, which dpkg-divert(1) renames. Libraries have a folder of their own, which the loader searches first. Removing a
//! package restores Debian's files. [`standalone`] has the packages that take the place of Debian's, and `families`
//! those of Heartbeat and AIS.

mod contents;
mod copyright;
mod families;
pub mod repository;
mod scripts;
pub mod standalone;

use crate::{
    Result,
    crates::Crates,
    families::{Component, FAMILIES},
    generation::Generation,
    install::{self, Content, Item},
    layout::{self, Layout},
    packages, pool, run,
    stage::{self, Stage},
    version::Version,
};
use contents::Package;
use repository::SigningKey;
use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
    process::Command,
};

/// The manual page about migration. Each package has it under the package's name, and one of them provides this name as
/// an alternative.
const MANUAL: &str = "systole-migration";

/// Writes the package in the folder `tree` to the folder `$0`. The other arguments are its programs and libraries. Each build of
/// a commit must give the same bytes.
const PACK: &str = include_str!("scripts/pack.sh");

/// The subdirectory for debug symbol packages.
const SYMBOLS: &str = "dbgsym";

/// Who gets the packages.
#[derive(Clone, Copy)]
pub enum Audience {
    /// Those who install a release.
    Users,
    /// Tests need no debug symbols, and should not wait for the best compression.
    Tests,
}

/// Builds everything for release and packs it in the target folder. Signs the repositories with a GnuPG `key`, unless it is empty.
pub fn deb(key: &str) -> Result<()> {
    packages::for_deb()?;
    let key = (!key.is_empty()).then(|| SigningKey::find(key, None)).transpose()?;
    let folder = layout::target()?.join("deb");
    let stage = stage::build_and_stage()?;

    println!("packing the programs, the libraries and their debug symbols");
    let mut packages = pack_overlays(&stage, &folder, Audience::Users)?;
    packages.extend(pack_standalone(&stage, &folder, Audience::Users)?);
    packages.iter().for_each(|package| println!("{}", package.display()));
    for symbols in packages.iter().map(|package| package.with_file_name(SYMBOLS)).collect::<BTreeSet<_>>() {
        packages.extend(install::files(&symbols)?);
    }

    for generation in Generation::built() {
        let repository = repository::write(&folder, generation, &packages, Audience::Users)?;
        let trust = match &key {
            Some(key) => format!("signed-by={}", key.sign(&repository)?.display()),
            None => "trusted=yes".to_owned(),
        };
        println!("apt's source for Debian {}: deb [{trust}] file:{} ./", generation.debian.0, repository.display());
    }
    println!(
        "install all parts with `apt install systole`, or one with `apt install ./PACKAGE.deb`; then see `man {MANUAL}`"
    );
    Ok(())
}

/// Prints the copyright file of all programs and libraries, for packages of other systems.
pub fn print_copyright() -> Result<()> {
    let standalone = crate::generation::standalone_products();
    let mut products: Vec<&str> = contents::packages().iter().flat_map(Package::products).collect();
    products.extend(crate::families::products().collect::<Vec<_>>());
    products.extend(standalone.iter().map(String::as_str));
    println!("{}", copyright::copyright(&Crates::read()?.linked_into(&products))?.trim_end());
    Ok(())
}

/// Packs the staged files in a new folder. Returns the packages' paths.
pub fn pack(stage: &Stage, folder: &Path, audience: Audience) -> Result<Vec<PathBuf>> {
    if folder.exists() {
        // apt would get several versions of each package.
        fs::remove_dir_all(folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    }
    Build::new(folder, audience)?.with_libraries_of(stage).pack_all(
        contents::packages(),
        |package| package.name.clone(),
        |package, tree| package.recipe(stage, tree),
    )
}

/// Does the same as [`pack`], and also packs Heartbeat and AIS, in folders below `folder`.
pub fn pack_overlays(stage: &Stage, folder: &Path, audience: Audience) -> Result<Vec<PathBuf>> {
    let mut paths = pack(stage, folder, audience)?;
    for family in &FAMILIES {
        let build = Build::new(&folder.join(family.name), audience)?.with_libraries_of(stage);
        let recipe = |component: &&Component, tree: &Path| families::recipe(family, component, stage, tree);
        let components = family.components.iter().collect();
        paths.extend(build.pack_all(components, |component: &&Component| component.package.to_owned(), recipe)?);
    }
    Ok(paths)
}

/// Packs the standalone packages for each Debian release in a folder such as `debian-12` below `folder`. Returns their paths.
pub fn pack_standalone(stage: &Stage, folder: &Path, audience: Audience) -> Result<Vec<PathBuf>> {
    let mut paths = Vec::new();
    for generation in Generation::built() {
        let build = Build::new(&folder.join(generation.folder()), audience)?.with_libraries_of(stage);
        let recipe = |name: &&str, tree: &Path| standalone::recipe(name, generation, stage, tree);
        paths.extend(build.pack_all(standalone::NAMES.into(), |name| (*name).to_owned(), recipe)?);
    }
    Ok(paths)
}

/// Runs a script with the shell of a host and returns its output. The script stops at the first failed command. The
/// first argument is `$0`.
pub fn run_script(mut shell: Command, script: &str, arguments: &[PathBuf]) -> Result<String> {
    shell.args(["-ec", script]).args(arguments).env("LC_ALL", "C").env("DEBIAN_FRONTEND", "noninteractive");
    run::output(&mut shell).map_err(|reason| format!("{reason}\nin this script: {script}"))
}

/// Returns [`MANUAL`] under the name of a package, to be installed below the folder `tree`.
fn migration_page(name: &str, tree: &Path) -> Result<Item> {
    let page = layout::root().join("man").join(MANUAL).with_extension("7");
    let page = fs::read_to_string(&page).map_err(|error| format!("{}: {error}", page.display()))?;
    // man(1) finds a page by each name in its title.
    let title = MANUAL.replace('-', "\\-");
    let page = page.replacen(&title, &format!("{title}, {}", name.replace('-', "\\-")), 1);
    Ok(Item::new(tree.join(format!("usr/share/man/man7/{name}.7")), Content::Text(page), 0o644))
}

/// What one package consists of, apart from the documents that all have.
struct Recipe {
    /// Its paragraph in `debian/control`.
    control: String,
    items: Vec<Item>,
    /// The names of its programs and libraries as cargo builds them.
    products: Vec<String>,
}

impl Package {
    /// Returns what the package consists of, to be installed below the folder `tree`.
    fn recipe(&self, stage: &Stage, tree: &Path) -> Result<Recipe> {
        let mut items = self.items(stage, tree);
        items.extend(scripts::items(self, tree)?);
        items.push(migration_page(&self.name, tree)?);
        for page in self.pages()? {
            items.push(Item::new(
                Layout::below(tree).with_destdir(&page.installed_path("")),
                Content::Text(page.read()?),
                0o644,
            ));
        }
        Ok(Recipe {
            control: self.control(),
            items,
            products: self.products().into_iter().map(str::to_owned).collect(),
        })
    }
}

/// What all packages in one folder share.
struct Build {
    folder: PathBuf,
    /// The directory of the staged libraries, if a package has programs or libraries.
    libdir: PathBuf,
    audience: Audience,
    version: Version,
    crates: Crates,
}

impl Build {
    fn new(folder: &Path, audience: Audience) -> Result<Build> {
        Ok(Build {
            folder: folder.to_owned(),
            libdir: PathBuf::new(),
            audience,
            version: Version::read()?,
            crates: Crates::read()?,
        })
    }

    fn with_libraries_of(self, stage: &Stage) -> Build {
        Build { libdir: stage.libdir.clone(), ..self }
    }

    /// Builds packages on all processors. Returns the paths of all files in the folder.
    fn pack_all<T: Send>(
        &self,
        packages: Vec<T>,
        name: impl Fn(&T) -> String + Sync,
        recipe: impl Fn(&T, &Path) -> Result<Recipe> + Sync,
    ) -> Result<Vec<PathBuf>> {
        let mut results = Vec::new();
        let pack = |package: T| self.pack(&name(&package), |tree| recipe(&package, tree));
        pool::run(packages, pool::processors(), pack, |result| results.push(result));
        results.into_iter().collect::<Result<()>>()?;
        install::files(&self.folder)
    }

    /// Builds one package in the output folder, from a temporary tree that is removed after success.
    fn pack(&self, name: &str, recipe: impl FnOnce(&Path) -> Result<Recipe>) -> Result<()> {
        let work = self.folder.join(name);
        let tree = work.join("tree");
        let Recipe { control, items, products } = recipe(&tree)?;
        let control = format!(
            "Source: systole\nSection: admin\nPriority: optional\nMaintainer: {}\n\n{control}",
            self.version.maintainer
        );
        let sources = [("control", control), ("changelog", self.changelog()?), ("shlibs.local", scripts::all_shlibs())]
            .map(|(name, text)| Item::new(work.join("debian").join(name), Content::Text(text), 0o644));
        let control_folder = Item::new(tree.join("DEBIAN"), Content::Folder, 0o755);
        let documents = self.documents(name, &products, &tree)?;
        items.iter().chain(&documents).chain(&sources).chain([&control_folder]).try_for_each(install::install_item)?;
        let target = layout::target()?;
        let is_built = |item: &&Item| matches!(&item.content, Content::Copy(from) if from.starts_with(&target));
        let mut command = Command::new("sh");
        command.args(["-ec", PACK]).arg(&self.folder).current_dir(&work);
        command.args(items.iter().filter(is_built).map(|item| &item.path));
        command.env("SOURCE_DATE_EPOCH", self.version.time.to_string()).env("NAME", name);
        command.env("STAGED", &self.libdir).env("STAGED_STANDALONE", self.libdir.join(layout::STANDALONE_FOLDER));
        match self.audience {
            Audience::Users => command.env("LEVEL", "6").env("SYMBOLS", self.folder.join(SYMBOLS)),
            Audience::Tests => command.env("LEVEL", "1").env("SYMBOLS", ""),
        };
        run::output(&mut command)?;
        fs::remove_dir_all(&work).map_err(|error| format!("{}: {error}", work.display()))
    }

    /// Returns the changes and the licences.
    fn documents(&self, name: &str, products: &[String], tree: &Path) -> Result<Vec<Item>> {
        let copyright =
            copyright::copyright(&self.crates.linked_into(&products.iter().map(String::as_str).collect::<Vec<_>>()))?;
        let doc = tree.join("usr/share/doc").join(name);
        let documents = [(doc.join("changelog"), self.changelog()?), (doc.join("copyright"), copyright)];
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
