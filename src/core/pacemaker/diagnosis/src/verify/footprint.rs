//! Finds the files that a resource uses on a node, so that a change after its last run is noticed.
//!
//! They are its agent, the paths in its parameters, the paths in those files, and the libraries of its programs. This knows no
//! file format. A path too many can only make a result assumed.

use super::{
    FileState, Site,
    mounts::is_below,
    needs,
    storage::{MOUNT_PARAMETERS, paths_in},
};
use crate::readiness::{
    report::Tested,
    subjects::{agent_name, checksum},
};
use core_agents::SECRET;
use core_status::RscId;
use core_types::paths;
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    path::Path,
};

/// Length of a checksum in bytes.
pub(super) const DIGEST_LENGTH: usize = 8;
/// Maximum number of paths for one resource.
const PATHS_MAX: usize = 1000;
/// Size in bytes up to which a file is compared by its content and searched for paths.
const TEXT_MAX: u64 = 256 << 10;
/// Number of references that are followed, from one file to the next.
const DEPTH: u8 = 3;
/// Last words of the names of files that come and go with a service.
const RUNTIME_FILES: [&str; 7] = ["pid", "sock", "socket", "lock", "state", "status", "log"];
/// What any program depends on.
const SYSTEM_FILES: [&str; 9] = [
    "/etc/passwd",
    "/etc/group",
    "/etc/hosts",
    "/etc/resolv.conf",
    "/etc/security/limits.conf",
    "/etc/security/limits.d/*",
    "/usr/lib/locale/locale-archive",
    "/var/lib/dpkg/status",
    "/var/lib/rpm/rpmdb.sqlite",
];
/// What any service depends on. The kernel does not say when its own copy has changed.
const NETWORK_FILES: [&str; 6] = [
    "/etc/nftables.conf",
    "/etc/iptables/*",
    "/etc/ufw/*",
    "/etc/firewalld/zones/*",
    "/etc/sysctl.conf",
    "/etc/sysctl.d/*",
];
/// Endings of the names of settings and code, which can be among the data of a directory.
const SETTINGS_FILES: [&str; 12] =
    [".conf", ".cnf", ".cfg", ".ini", ".env", ".toml", ".yaml", ".yml", ".properties", ".py", ".jar", ".so"];
/// The providers whose agents name the files of many systems, most of which are missing.
const PACKAGED: [&str; 2] = ["heartbeat", "pacemaker"];

/// A path that is still to be inspected.
struct Lead {
    path: String,
    /// How a reason names it. The path itself can be the value of a parameter.
    label: String,
    /// How many more references are followed from here.
    depth: u8,
    /// Whether the service writes it, so that only its owner and mode matter.
    is_data: bool,
}

struct Used {
    label: String,
    /// Its mode, owner and content, as a text to compare.
    state: String,
    /// When that may last have changed, in seconds since 1970.
    touched: Option<i64>,
}

/// The files of a resource or a fence device.
#[derive(Default)]
pub(super) struct Footprint {
    files: BTreeMap<String, Used>,
    /// When one of its own programs or settings has last changed, in seconds since 1970.
    last_edit: Option<i64>,
    /// The numbers that may be its ports.
    ports: BTreeSet<String>,
    /// Why the files may not be usable, even if they have not changed.
    doubt: Option<String>,
}

fn is_runtime_file(path: &str) -> bool {
    let last_word = path.rsplit(['/', '.', '_', '-']).next().unwrap_or_default();
    RUNTIME_FILES.contains(&last_word) && !SYSTEM_FILES.contains(&path)
}

fn is_setting(path: &str) -> bool {
    is_below(path, &["/etc"]) || SETTINGS_FILES.iter().any(|ending| path.ends_with(ending))
}

fn parent_of(path: &str) -> Option<&str> {
    Path::new(path).parent()?.to_str()
}

fn numbers_in(text: &str) -> impl Iterator<Item = String> {
    let words = text.split(|next: char| !next.is_alphanumeric() && next != '.');
    words.filter(|word| word.parse::<u16>().is_ok()).map(str::to_owned)
}

/// Returns the paths that the configuration names.
fn first_leads(site: Site<'_>, rsc: RscId, agent: &str) -> VecDeque<Lead> {
    let definition = site.status.resources.definition(rsc);
    let is_device = definition.is_of_class("stonith");
    let is_custom = definition.provider.as_deref().is_some_and(|provider| !PACKAGED.contains(&provider));
    let depth = if is_device { 0 } else { DEPTH };
    let lead =
        |path: &str, label: &str, depth| Lead { path: path.to_owned(), label: label.to_owned(), depth, is_data: false };

    let mut parameters = site.status.parameters(rsc, Some(site.node)).into_owned();
    let script = site.read_text(agent);
    let defaults = script.lines().filter_map(|line| line.trim().strip_prefix("OCF_RESKEY_")?.split_once("_default="));
    let configuration = needs::default_configuration(agent_name(site.status, rsc)).map(|path| ("configfile", path));
    for (name, value) in defaults.map(|(name, value)| (name, value.trim_matches('"'))).chain(configuration) {
        if value.starts_with('/') && site.host.inspect(value).is_some() {
            parameters.entry(name.to_owned()).or_insert_with(|| value.to_owned());
        }
    }

    let mut leads = VecDeque::new();
    for (name, value) in &parameters {
        if value == SECRET {
            leads.push_back(lead(&format!("{}/{}/{name}", paths::SECRETS, definition.id), "one of its secrets", 0));
        }
        // Other nodes write to shared storage.
        let is_shared =
            MOUNT_PARAMETERS.contains(&name.as_str()) || ["device", "devices", "target"].contains(&name.as_str());
        let is_data = is_shared || is_runtime_file(name.trim_end_matches("file").trim_end_matches('_'));
        let label = format!("a file that its parameter {name} leads to");
        leads.extend(paths_in(value).map(|path| Lead { is_data, ..lead(path, &label, depth) }));
    }

    if !is_device {
        let has_programs = leads.iter().any(|lead| !lead.is_data) || is_custom;
        let common = NETWORK_FILES.iter().chain(if has_programs { &SYSTEM_FILES[..] } else { &[] });
        let present = common.filter(|path| site.host.inspect(path.trim_end_matches('*')).is_some());
        leads.extend(present.map(|path| lead(path, path, 0)));
    }
    leads.push_back(lead(agent, "a file of its agent", is_custom.into()));
    leads
}

impl Footprint {
    /// Inspects the files of a primitive whose agent has the path `agent`. Those below the directories `shared` cannot be seen.
    pub(super) fn read(site: Site<'_>, rsc: RscId, agent: &str, shared: &[&str]) -> Footprint {
        let mut footprint = Footprint::default();
        let parameters = site.status.parameters(rsc, Some(site.node));
        let with_ports =
            parameters.iter().filter(|(name, _)| ["port", "opt", "arg"].iter().any(|word| name.contains(word)));
        footprint.ports.extend(with_ports.flat_map(|(_, value)| numbers_in(value)));

        let mut leads = first_leads(site, rsc, agent);
        while let Some(lead) = leads.pop_front() {
            if footprint.files.len() == PATHS_MAX {
                footprint.doubt = Some("it uses too many files to compare them".to_owned());
                break;
            }
            if !footprint.files.contains_key(&lead.path) && !is_below(&lead.path, &["/dev", "/proc", "/sys"]) {
                leads.extend(footprint.add(site, &lead, shared));
            }
        }
        footprint
    }

    /// Adds a path, and returns those that it leads to.
    fn add(&mut self, site: Site<'_>, lead: &Lead, shared: &[&str]) -> Vec<Lead> {
        let Lead { label, depth, .. } = lead;
        let next = |path: &str, depth, is_data| Lead { path: path.to_owned(), label: label.clone(), depth, is_data };

        // A pattern stands for all files of its directory.
        let pattern = lead.path.split_once('*').and_then(|(fixed, _)| fixed.rsplit_once('/'));
        let path = pattern.map_or(lead.path.as_str(), |(directory, _)| directory);
        let file = if is_below(path, shared) { None } else { site.host.inspect(path) };
        if is_below(path, shared) || file.as_ref().is_some_and(|file| is_below(&file.real_path, shared)) {
            self.doubt = Some(format!("{label} is on shared storage, which only a real start tests"));
            return Vec::new();
        }

        let is_data = lead.is_data || is_runtime_file(path);
        let mut used = Used { label: label.clone(), state: String::new(), touched: None };
        let mut leads = Vec::from_iter(parent_of(path).map(|parent| next(parent, 0, false)));
        if is_runtime_file(path)
            && parent_of(path).and_then(|own| site.host.inspect(own)).is_some_and(|own| !own.has_room)
        {
            self.doubt = Some(format!("{label} is on a full or read-only file system"));
        }

        match &file {
            None if is_data => {}
            // It may have been removed whenever its directory has changed.
            None => used.touched = parent_of(path).and_then(|own| site.host.inspect(own)).map(|own| own.changed),
            Some(file) if is_data => used.touched = Some(file.replaced),
            Some(FileState { entries: Some(entries), changed, replaced, .. }) => {
                // Directories such as /tmp belong to no service.
                let is_listed = (*depth > 0 || pattern.is_some()) && Path::new(path).components().count() > 2;
                let has_settings = is_listed && (pattern.is_some() || is_below(path, &["/etc"]));
                used.touched = Some(if has_settings { *changed } else { *replaced });
                let settings = entries.iter().filter(|entry| has_settings || (is_listed && is_setting(entry)));
                leads.extend(settings.map(|entry| next(entry, depth.saturating_sub(1), false)));
            }
            Some(file) => {
                used.touched = Some(file.changed);
                if *depth > 0 && (is_setting(path) || file.mode & 0o111 != 0) {
                    self.last_edit = self.last_edit.max(Some(file.changed));
                }

                let content = if file.size <= TEXT_MAX { site.host.read(path) } else { None };
                used.state = content.as_ref().map_or(file.changed.to_string(), |own| checksum(own, DIGEST_LENGTH));
                if let Some(depth) = depth.checked_sub(1) {
                    let text = content.filter(|content| !content.contains(&0));
                    match text.map(|text| self.scan(path, &String::from_utf8_lossy(&text))) {
                        Some(found) => leads.extend(found.iter().map(|path| next(path, depth, false))),
                        None => leads.extend(self.libraries(site, file, label).iter().map(|path| next(path, 0, false))),
                    }
                }
            }
        }

        used.state.extend(file.map(|file| format!(" {:o} {} {}", file.mode, file.user, file.group)));
        self.files.insert(lead.path.clone(), used);
        leads
    }

    /// Returns the paths in a script or a configuration file, and notes its ports.
    fn scan(&mut self, path: &str, text: &str) -> Vec<String> {
        let mut found = Vec::new();
        for line in text.trim_start_matches("#!").lines().filter_map(|line| line.split('#').next()) {
            // Of a path with a variable, only the directory is known.
            let fixed = |path: &str| Some(path.split_once('$')?.0.rsplit_once('/')?.0.to_owned());
            found.extend(paths_in(line).map(|path| fixed(path).unwrap_or_else(|| path.to_owned())));

            let lower = line.trim_start().to_lowercase();
            if ["port", "listen", "bind", "server"].iter().any(|word| lower.contains(word)) {
                self.ports.extend(numbers_in(line));
            }
            if let Some(name) = line.split_whitespace().last().filter(|_| lower.starts_with("include")) {
                found.push(Path::new(path).with_file_name(name.trim_matches([';', '"', '\''])).display().to_string());
            }
        }

        // Most words like /index.html or //host are parts of URLs.
        found.retain(|path| !path.starts_with("//") && Path::new(path).components().count() > 2);
        found
    }

    /// Returns the libraries of a file, if it is a program.
    fn libraries(&mut self, site: Site<'_>, file: &FileState, label: &str) -> Vec<String> {
        if file.mode & 0o111 == 0 {
            return Vec::new();
        }

        let listed = site.host.run(&site.confine("ldd", &[&file.real_path])).unwrap_or_default().stdout;
        if listed.contains("not found") {
            self.doubt = Some(format!("{label} needs a library that is not installed"));
        }
        paths_in(&listed).map(str::to_owned).collect()
    }

    /// Tests that the files are usable and the ports are free.
    pub(super) fn test(&self, site: Site<'_>) -> Result<(), Tested> {
        if let Some(doubt) = &self.doubt {
            return Err(Tested::untested(doubt));
        }
        needs::test_ports(site, &self.ports.iter().map(String::as_str).collect::<Vec<_>>())
            .map_err(|_| Tested::untested("another process listens on a port that its configuration names"))
    }

    pub(super) fn last_edit(&self) -> Option<i64> {
        self.last_edit
    }

    /// Names a file that may have changed at or after a time.
    pub(super) fn touched_since(&self, at: i64) -> Option<&str> {
        self.files.values().find(|used| used.touched >= Some(at)).map(|used| used.label.as_str())
    }

    /// Returns a checksum of the contents, owners and modes.
    pub(super) fn digest(&self) -> String {
        let text: String = self.files.iter().flat_map(|(path, used)| [path, "\0", &used.state, "\0"]).collect();
        checksum(text.as_bytes(), DIGEST_LENGTH)
    }
}
