//! The list of schemas and their order.

use std::collections::{BTreeMap, BTreeSet};

/// Name of the schema that accepts every CIB.
pub const NONE: &str = "none";
/// Schema for experiments; deprecated since 2.1.5.
const NEXT: &str = "pacemaker-next";
/// First schema that allows attributes for the origin of changes.
const ALLOWS_CHANGE_ORIGIN: &str = "pacemaker-1.2";

/// The stylesheets for an upgrade, without the suffix `.xsl`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Upgrade {
    /// Runs before the main one.
    pub enter: Option<String>,
    /// Stylesheets that together convert a CIB to the next schema, in their order.
    pub main: Vec<String>,
    /// Runs after the main one.
    pub leave: Option<String>,
}

/// A schema.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Schema {
    /// Name in `validate-with`. Its file has the same name with the suffix `.rng`.
    pub name: String,
    /// Major version; `None` for a schema to which no upgrade leads.
    major: Option<u8>,
    /// Stylesheets for the upgrade to the next schema; `None` if CIBs should match the next one unchanged.
    pub upgrade: Option<Upgrade>,
    /// Index of the schema that follows this one in an upgrade.
    pub next: Option<usize>,
}

/// The schemas of a folder, from oldest to newest, followed by `pacemaker-next` (before pacemaker 3.0) and `none`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Catalogue {
    schemas: Vec<Schema>,
}

impl Catalogue {
    /// Creates the catalogue from the names of the files in a folder.
    ///
    /// A change of the major version requires an `upgrade-X.Y.xsl` (pacemaker 2) or `upgrade-X.Y-N.xsl` (pacemaker 3, any number
    /// of steps). Without it, later schemas are ignored. Only names of the form `pacemaker-X.Y.rng` with numbers up to 255 are
    /// schemas.
    #[must_use]
    pub fn from_files<'a>(names: impl IntoIterator<Item = &'a str>) -> Catalogue {
        let names: BTreeSet<&str> = names.into_iter().collect();
        let versions: BTreeSet<(u8, u8)> = names.iter().filter_map(|name| version_of_file(name)).collect();
        let mut schemas: Vec<Schema> = Vec::new();
        let mut versions = versions.into_iter().peekable();
        while let Some((major, minor)) = versions.next() {
            let following = versions.peek();
            let is_new_major = following.is_some_and(|(next, _)| major < *next);
            let upgrade = if is_new_major { find_upgrade(&names, major, minor) } else { None };
            let is_last = following.is_none() || (is_new_major && upgrade.is_none());
            let next = if is_last { None } else { Some(schemas.len() + 1) };
            schemas.push(Schema { name: format!("pacemaker-{major}.{minor}"), major: Some(major), upgrade, next });
            if is_last {
                break;
            }
        }
        // Pacemaker 3.0, whose schemas have major version 4, knows no schema for experiments.
        let has_next = names.contains("pacemaker-next.rng") || schemas.iter().all(|schema| schema.major < Some(4));
        for name in has_next.then_some(NEXT).into_iter().chain([NONE]) {
            schemas.push(Schema { name: name.to_owned(), major: None, upgrade: None, next: None });
        }
        Catalogue { schemas }
    }

    /// Creates the catalogue of a remote node, which has also fetched files from its cluster.
    ///
    /// No upgrade leads to a fetched major version, because the cluster does not send all files of the stylesheets. A CIB can
    /// still name such a schema.
    #[must_use]
    pub fn with_fetched<'a>(
        installed: impl IntoIterator<Item = &'a str>,
        fetched: impl IntoIterator<Item = &'a str>,
    ) -> Catalogue {
        let fetched: BTreeMap<(u8, u8), &str> =
            fetched.into_iter().filter_map(|file| Some((version_of_file(file)?, file))).collect();
        let mut catalogue = Catalogue::from_files(installed.into_iter().chain(fetched.values().copied()));

        let names = fetched.keys().map(|(major, minor)| format!("pacemaker-{major}.{minor}"));
        let unreachable: Vec<Schema> = names
            .filter(|name| catalogue.index_of(Some(name)).is_none())
            .map(|name| Schema { name, major: None, upgrade: None, next: None })
            .collect();
        let end = catalogue.latest().map_or(0, |latest| latest + 1);
        catalogue.schemas.splice(end..end, unreachable);
        catalogue
    }

    /// Returns all schemas. [`Catalogue::index_of`] returns indexes into this list.
    #[must_use]
    pub fn schemas(&self) -> &[Schema] {
        &self.schemas
    }

    /// Returns the index of a schema by name, ignoring case (`get_schema_version()`). No name means `none`. Returns
    /// `None` for an unknown name.
    #[must_use]
    pub fn index_of(&self, name: Option<&str>) -> Option<usize> {
        let name = name.unwrap_or(NONE);
        // Most CIBs name a recent one.
        self.schemas.iter().rposition(|schema| schema.name.eq_ignore_ascii_case(name))
    }

    /// Returns the name of the schema at an index, or `unknown` if there is none (`get_schema_name()`).
    #[must_use]
    pub fn name(&self, place: Option<usize>) -> &str {
        place.and_then(|place| self.schemas.get(place)).map_or("unknown", |schema| &schema.name)
    }

    /// Returns the index of the newest schema, if any.
    #[must_use]
    pub fn latest(&self) -> Option<usize> {
        self.schemas.iter().rposition(|schema| schema.major.is_some())
    }

    /// Returns the name of the newest schema (`xml_latest_schema()`).
    #[must_use]
    pub fn latest_name(&self) -> &str {
        self.name(self.latest())
    }

    /// Returns the oldest schema that the daemons support: the first one of the newest major version, or the newest if no more
    /// than one schema is older.
    #[must_use]
    pub fn minimum(&self) -> Option<usize> {
        let latest = self.latest()?;
        let major = |place: usize| self.schemas[place].major;
        let before = (1..=latest).rev().find(|place| major(*place) < major(latest));
        Some(before.map_or(latest, |before| before + 1))
    }

    /// Returns the schemas of later versions than the named one, which need not be in this catalogue.
    pub fn newer(&self, than: &str) -> impl Iterator<Item = &Schema> {
        let than = than.strip_suffix(".rng").unwrap_or(than);
        let of = |name: &str| version_of_file(&format!("{name}.rng"));
        let than = of(than);
        self.schemas.iter().filter(move |schema| than.is_some() && of(&schema.name) > than)
    }

    /// Returns whether a schema allows attributes for the origin of changes.
    #[must_use]
    pub fn allows_change_origin(&self, name: &str) -> bool {
        self.index_of(Some(name)) >= self.index_of(Some(ALLOWS_CHANGE_ORIGIN))
    }
}

/// Returns X and Y of a file name `pacemaker-X.Y.rng`. Returns `None` for other names and for 0.0.
fn version_of_file(file: &str) -> Option<(u8, u8)> {
    let (major, minor) = file.strip_prefix("pacemaker-")?.strip_suffix(".rng")?.split_once('.')?;
    let number = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit()).then(|| text.parse().ok()).flatten();
    Some((number(major)?, number(minor)?)).filter(|version| *version != (0, 0))
}

/// Returns the stylesheets among `files` that upgrade from this version, or `None` if there are none.
fn find_upgrade(files: &BTreeSet<&str>, major: u8, minor: u8) -> Option<Upgrade> {
    let exists = |name: &str| files.contains(format!("{name}.xsl").as_str());
    let main = format!("upgrade-{major}.{minor}");
    if !exists(&main) {
        return numbered_stylesheets(files, &main).map(|main| Upgrade { enter: None, main, leave: None });
    }
    let base = [main.as_str(), "upgrade"].into_iter().find(|base| exists(&format!("{base}-enter")));
    let enter = base.map(|base| format!("{base}-enter"));
    let leave = base.map(|base| format!("{base}-leave")).filter(|leave| exists(leave));
    Some(Upgrade { enter, main: vec![main], leave })
}

/// Returns the stylesheets `BASE-N` in the order of their numbers, or `None` if there are none.
fn numbered_stylesheets(files: &BTreeSet<&str>, base: &str) -> Option<Vec<String>> {
    let number = |file: &str| {
        let number = file.strip_prefix(base)?.strip_prefix('-')?.strip_suffix(".xsl")?;
        number.bytes().all(|byte| byte.is_ascii_digit()).then(|| number.parse::<u32>().ok()).flatten()
    };
    let numbers: BTreeSet<u32> = files.iter().filter_map(|file| number(file)).collect();
    (!numbers.is_empty()).then(|| numbers.into_iter().map(|number| format!("{base}-{number}")).collect())
}

#[cfg(test)]
mod tests {
    use super::{Catalogue, Upgrade};

    const FILES: [&str; 12] = [
        "pacemaker-2.10.rng",
        "pacemaker-2.9.rng",
        "pacemaker-1.3.rng",
        "pacemaker-1.2.rng",
        "pacemaker-3.1.rng",
        "pacemaker-3.0.rng",
        "pacemaker-next.rng",
        "pacemaker.rng",
        "resources-3.9.rng",
        "upgrade-1.3.xsl",
        "upgrade-2.10.xsl",
        "upgrade-2.10-enter.xsl",
    ];

    fn names(catalogue: &Catalogue) -> Vec<&str> {
        catalogue.schemas().iter().map(|schema| schema.name.as_str()).collect()
    }

    #[test]
    fn schemas_are_sorted_by_version() {
        let catalogue = Catalogue::from_files(FILES);
        let ordered = ["1.2", "1.3", "2.9", "2.10", "3.0", "3.1", "next"].map(|version| format!("pacemaker-{version}"));
        assert_eq!(names(&catalogue), ordered.iter().map(String::as_str).chain(["none"]).collect::<Vec<_>>());
        assert_eq!(catalogue.latest_name(), "pacemaker-3.1");
        assert_eq!(catalogue.name(catalogue.minimum()), "pacemaker-3.0");
        assert_eq!(catalogue.index_of(Some("PACEMAKER-2.10")), Some(3));
        assert_eq!(catalogue.index_of(None), Some(7));
        assert_eq!(catalogue.index_of(Some("pacemaker-0.6")), None);
        assert_eq!(catalogue.name(None), "unknown");
        assert!(catalogue.allows_change_origin("none") && catalogue.allows_change_origin("pacemaker-1.2"));
        assert!(!catalogue.allows_change_origin("pacemaker-0.7"));
    }

    #[test]
    fn stylesheets_are_used_where_the_major_version_changes() {
        let mut files = FILES.to_vec();
        let upgrade = |files: &[&str], at: usize| Catalogue::from_files(files.to_vec()).schemas()[at].upgrade.clone();
        let expected = |enter: Option<&str>, leave: Option<&str>| {
            let owned = |name: Option<&str>| name.map(str::to_owned);
            Some(Upgrade { enter: owned(enter), main: vec!["upgrade-2.10".to_owned()], leave: owned(leave) })
        };
        assert_eq!(upgrade(&files, 0), None);
        assert_eq!(upgrade(&files, 3), expected(Some("upgrade-2.10-enter"), None));
        files.extend(["upgrade-enter.xsl", "upgrade-leave.xsl"]);
        assert_eq!(upgrade(&files, 3), expected(Some("upgrade-2.10-enter"), None));
        files.retain(|name| *name != "upgrade-2.10-enter.xsl");
        assert_eq!(upgrade(&files, 3), expected(Some("upgrade-enter"), Some("upgrade-leave")));
        files.retain(|name| *name != "upgrade-enter.xsl");
        assert_eq!(upgrade(&files, 3), expected(None, None));
    }

    #[test]
    fn an_upgrade_has_any_number_of_steps() {
        let steps = ["upgrade-2.10-10.xsl", "upgrade-2.10-0.xsl", "upgrade-2.10-common.xsl", "upgrade-2.10-9.xsl"];
        let files = FILES.into_iter().filter(|name| !name.starts_with("upgrade-2.10")).chain(steps);
        let catalogue = Catalogue::from_files(files);
        let main = ["upgrade-2.10-0", "upgrade-2.10-9", "upgrade-2.10-10"].map(str::to_owned).into();
        assert_eq!(catalogue.schemas()[3].upgrade, Some(Upgrade { enter: None, main, leave: None }));
        assert_eq!(catalogue.latest_name(), "pacemaker-3.1");
    }

    #[test]
    fn major_versions_without_stylesheet_are_ignored() {
        let files = FILES.into_iter().filter(|name| *name != "upgrade-2.10.xsl");
        let catalogue = Catalogue::from_files(files);
        assert_eq!(catalogue.latest_name(), "pacemaker-2.10");
        assert_eq!(catalogue.schemas()[3].next, None);
        assert_eq!(catalogue.name(catalogue.minimum()), "pacemaker-2.9");
    }

    #[test]
    fn the_minimum_is_the_newest_schema_if_only_the_first_is_older() {
        let catalogue = |names: &[&'static str]| Catalogue::from_files(names.to_vec());
        let few = catalogue(&["pacemaker-2.10.rng", "upgrade-2.10.xsl", "pacemaker-3.0.rng", "pacemaker-3.1.rng"]);
        assert_eq!(few.name(few.minimum()), "pacemaker-3.1");
        let none = catalogue(&[]);
        assert_eq!(none.latest(), None);
        assert_eq!(none.minimum(), None);
        assert_eq!(none.latest_name(), "unknown");
        assert_eq!(names(&none), ["pacemaker-next", "none"]);
    }

    #[test]
    fn other_file_names_are_ignored() {
        let odd = [
            "pacemaker-1.2.rng.bak",
            "pacemaker-300.1.rng",
            "pacemaker-1.rng",
            "pacemaker-0.0.rng",
            "pacemaker-+1.2.rng",
        ];
        assert_eq!(Catalogue::from_files(odd).latest(), None);
    }
}
