//! Plans transitions and compares them with the reference's results.
//!
//! The cases in `cases` are small, and each is about one rule of 2.1.5 that is easy to miss. Those of the reference's own regression
//! test are in the sources of Debian's two releases, which `make setup` downloads. Each is a test, named like `3.0.0/NAME`.
//!
//! `SYSTOLE_RELEASES` can list other versions, such as `2.1.7`. Their sources must be in the target folder like Debian's. Only
//! the actions of their cases and the order between them are compared.
//!
//! With `SYSTOLE_REWRITE=1`, the reference's `crm_simulate` writes the expected results of the cases in `cases` anew.
//!
//! A sample of the cases also serves to test doubts; see [`doubts`].

mod doubts;

use core_cib_model::values::{DateTime, add_scores, format_score};
use core_scheduler::{Plan, first_transition};
use core_status::Outline;
use core_types::Release;
use core_xml::{Document, Form, Limits};
use libtest_mimic::{Arguments, Failed, Trial};
use pacemaker_tools::crm_simulate::{Depth, Host, Reader, Request, Sections, Source, Text, simulate};
use std::{
    cell::RefCell,
    collections::BTreeMap,
    env, fs,
    path::{Path, PathBuf},
    process::{Command, ExitCode},
};
use testkit::scheduler_cases::{DEBIAN, MISSING, Sources, without_attribute};

const TEMPORARY: &str = env!("CARGO_TARGET_TMPDIR");

/// Times for which cases are planned.
const DATES: [(&str, &str); 4] = [
    ("date-1", "2005-020"),
    ("date-2", "2005-020T12:30"),
    ("date-3", "2005-020T11:30"),
    ("origin", "2014-05-07 00:28:00"),
];
/// Cases that upstream does not run, because their expected results are out of date.
const OUTDATED: [&str; 2] = ["bundle-interleave-down", "bundle-order-partial"];
/// The cases that a safeguard or a fix changes. They are equal with [`Release::exact`].
const FIXED: &[&str] = &["migrate-fail-7", "migrate-partial-2", "on_fail_demote1"];
/// The time of the simulations. It is later than all results in the cases.
const NOW: i64 = 1_790_000_000;
const PARTS: [&str; 5] = ["scores", "dot", "graph", "summary", "explanations"];

fn main() -> ExitCode {
    let others = env::var("SYSTOLE_RELEASES").unwrap_or_default();
    let mut tests = Vec::new();
    for version in DEBIAN.map(|(version, _)| version).into_iter().chain(others.split_whitespace()) {
        let Some(sources) = Sources::find(TEMPORARY, version) else {
            tests.push(Trial::test(version, || Err(MISSING.into())));
            continue;
        };

        let sources: &Sources = Box::leak(Box::new(sources));
        let mut cases = Case::list(sources, sources.cases(), true);
        if sources.release == Release::OLDEST {
            cases.extend(Case::list(sources, Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden/cases"), false));
        }
        tests.extend(cases.into_iter().map(|case| Trial::test(case.label(), move || run(&case))));
    }
    libtest_mimic::run(&Arguments::from_args(), tests).exit_code()
}

fn run(case: &Case<'_>) -> Result<(), Failed> {
    // Reading a release's schemas takes longer than most cases.
    thread_local!(static READERS: RefCell<BTreeMap<PathBuf, Reader>> = RefCell::default());

    if env::var_os("SYSTOLE_REWRITE").is_some() && !case.is_upstream {
        case.record();
    }
    let faults = READERS.with_borrow_mut(|readers| {
        let open = |schemas: &PathBuf| Reader::open(schemas).expect("the sources have schemas");
        case.faults(readers.entry(case.sources.schemas()).or_insert_with_key(open))
    });
    let faults: Vec<String> = faults.iter().map(|(part, details)| format!("{part}:\n{details}")).collect();
    if faults.is_empty() { Ok(()) } else { Err(faults.join("\n").into()) }
}

/// An input with the expected results.
struct Case<'a> {
    sources: &'a Sources,
    name: String,
    folder: PathBuf,
    /// Whether it is upstream's. Then each kind of file has its own folder.
    is_upstream: bool,
}

impl<'a> Case<'a> {
    fn list(sources: &'a Sources, folder: PathBuf, is_upstream: bool) -> Vec<Case<'a>> {
        let inputs = if is_upstream { folder.join("xml") } else { folder.clone() };
        let files = fs::read_dir(inputs).expect("the folder has inputs").filter_map(Result::ok);
        let mut names: Vec<String> =
            files.filter_map(|file| Some(file.file_name().to_str()?.strip_suffix(".xml")?.to_owned())).collect();
        names.retain(|name| !OUTDATED.contains(&name.as_str()));
        names.sort();
        names.into_iter().map(|name| Case { sources, name, folder: folder.clone(), is_upstream }).collect()
    }

    fn label(&self) -> String {
        format!("{}/{}", self.sources.release.version(), self.name)
    }

    fn file(&self, kind: &str) -> PathBuf {
        let folder = if self.is_upstream { self.folder.join(kind) } else { self.folder.clone() };
        folder.join(format!("{}.{kind}", self.name))
    }

    /// Writes what the reference's program gives.
    fn record(&self) {
        let words = self.sources.simulator().expect("the reference's crm_simulate is installed");
        let simulate = |arguments: &[&str], output: &str| {
            let mut command = Command::new(&words[0]);
            command.args(&words[1..]).arg("-x").arg(self.file("xml")).args(arguments).env("LC_ALL", "C");
            if arguments.contains(&"-Q") {
                command.arg("-G").arg(self.file("exp")).arg("-D").arg(self.file("dot"));
            }
            let result = command.output().expect("the reference's crm_simulate starts");
            fs::write(self.file(output), result.stdout).expect("the result can be written");
        };
        simulate(&["-s", "-Q"], "scores");
        simulate(&["-R"], "summary");
    }

    /// Returns the CIB in the newest schema. Upgrades take most of the time, so that those of upstream's cases are kept.
    fn read(&self, reader: &Reader) -> Document {
        let kept = Path::new(TEMPORARY).join("upgraded").join(self.label());
        if let Ok(text) = fs::read_to_string(&kept) {
            return Document::parse(&text, Limits::default()).expect("the kept CIB is XML");
        }
        let cib = reader.read(&Source::File(self.file("xml"))).expect("the case is a CIB");
        if self.is_upstream {
            let draft = kept.with_file_name(format!("{}.new", self.name));
            fs::create_dir_all(kept.with_file_name("")).expect("the folder can be created");
            fs::write(&draft, cib.text(cib.root(), Form::Formatted)).expect("the CIB can be kept");
            fs::rename(draft, kept).expect("the CIB can be kept");
        }
        cib
    }

    /// Returns what is wrong, each with the part that it concerns.
    fn faults(&self, reader: &Reader) -> Vec<(&'static str, String)> {
        let (cib, release) = (self.read(reader), self.sources.release);
        let is_debians = DEBIAN.iter().any(|(version, _)| *version == release.version().to_string());
        let differences = |release| -> Vec<(&str, String)> {
            let all = PARTS.into_iter().zip(self.compare(cib.clone(), release));
            all.filter_map(|(part, found)| Some((part, found.filter(|_| is_debians || part == "dot")?))).collect()
        };
        if !is_debians {
            return differences(release.exact());
        }
        let mut faults = differences(release);
        if FIXED.contains(&self.name.as_str()) {
            let is_fixed = !faults.is_empty();
            faults = differences(release.exact());
            faults.extend((!is_fixed).then(|| ("is not fixed", String::new())));
        }
        if doubts::is_sampled(&self.name) {
            faults.extend(doubts::find_harm(cib, release).map(|harm| ("is worse with doubts", harm)));
        }
        faults
    }

    /// Plans the transition. Returns the differences in each of [`PARTS`].
    fn compare(&self, cib: Document, release: Release) -> [Option<String>; PARTS.len()] {
        let read = |kind: &str| fs::read_to_string(self.file(kind)).unwrap_or_default();
        let date = DATES.iter().find(|(case, _)| *case == self.name).map(|(_, date)| *date);
        let host = Host { clock: DateTime::from_timestamp(NOW), release };
        let depth = if self.is_upstream { Depth::Simulation } else { Depth::Plan };
        let mut request = Request { sections: Sections { depth, ..Sections::default() }, ..Request::default() };
        // 2.1.5 has no date in the run for its summaries
        request.date = date.filter(|_| read("summary").contains("Setting effective")).map(str::to_owned);
        let mut text = Text::new(request.sections, host.release_for(&cib), false);
        let report = simulate(cib.clone(), &request, &host, &mut |item| text.add(item));
        let printed: Vec<String> = report.warning.into_iter().chain(report.errors).chain([text.finish()]).collect();
        let summary = with_new_words(&printed.join("\n"));
        request.date = date.map(str::to_owned);
        request.sections.scores = true;
        let mut plan = host.plan(cib.clone(), &request);
        let explained = host.plan(cib, &Request { explain: Some(String::new()), ..request });
        let graph = plan.write_graph(first_transition(release));
        let dot = plan.write_dot(false, false);
        let mut outline = Outline::plain();
        plan.print_placement_details(true, &mut outline);
        let scores = outline.into_text();
        let lines = |text: &str| text.lines().map(squeeze).filter(|line| !line.is_empty()).collect::<Vec<String>>();
        let sorted = |text: &str| {
            let mut lines = lines(text);
            lines.sort();
            lines
        };
        let drawing = |text: &str| {
            let mut lines = lines(text);
            if let [_, inner @ .., _] = &mut lines[..] {
                inner.sort();
            }
            lines.dedup();
            lines
        };
        [
            difference(&sorted(&read("scores")), &sorted(&scores)),
            difference(&drawing(&read("dot")), &drawing(&dot)),
            difference(
                &lines(&without_versions(&read("exp"))),
                &lines(&without_versions(&graph.text(graph.root(), Form::Formatted))),
            ),
            difference(&lines(&read("summary")), &lines(&summary)),
            difference(&last_scores(&scores), &explained_scores(&explained)),
        ]
    }
}

/// Replaces old names of roles, as the reference's test does.
fn with_new_words(text: &str) -> String {
    let words = [("ocf::", "ocf:"), ("Masters:", "Promoted:"), ("Slaves:", "Unpromoted:"), (" Slave ", " Unpromoted ")];
    words.into_iter().fold(text.to_owned(), |text, (old, new)| text.replace(old, new))
}

/// Returns the last score that users see for each resource and node, sorted.
fn last_scores(text: &str) -> Vec<String> {
    let lines = text.lines().filter_map(|line| line.split_once(": ")?.1.split_once(" allocation score on "));
    let scores: BTreeMap<_, _> =
        lines.filter_map(|(id, rest)| rest.rsplit_once(": ").map(|(node, score)| ((id, node), score))).collect();
    scores.into_iter().map(|((id, node), score)| format!("{id} on {node}: {score}")).collect()
}

/// Returns the same from the sums of all contributions. Contributions without a cause are marked.
fn explained_scores(plan: &Plan) -> Vec<String> {
    let mut scores = BTreeMap::new();
    for rsc in plan.status().resources.outermost().iter().flat_map(|rsc| plan.status().resources.tree(*rsc)) {
        for explained in plan.explained_scores(rsc) {
            let is_complete = explained.contributions.iter().all(|part| part.cause.is_some());
            let sum = explained.contributions.iter().fold(0, |sum, part| add_scores(sum, part.score));
            let mark = if is_complete { "" } else { " without a cause" };
            let (id, node) = (&plan.status()[rsc].id, &plan.status()[explained.node].name);
            scores.insert((id, node), format!("{}{mark}", format_score(sum)));
        }
    }
    scores.into_iter().map(|((id, node), score)| format!("{id} on {node}: {score}")).collect()
}

/// Removes white space, which does not count.
fn squeeze(line: &str) -> String {
    line.split_whitespace().collect()
}

/// Removes attributes that may differ.
fn without_versions(text: &str) -> String {
    without_attribute(&without_attribute(text, "crm_feature_set"), "batch-limit")
}

/// Returns the first lines that differ.
fn difference(expected: &[String], found: &[String]) -> Option<String> {
    if expected == found {
        return None;
    }
    let missing: Vec<String> =
        expected.iter().filter(|line| !found.contains(line)).take(12).map(|line| format!("- {line}")).collect();
    let additional: Vec<String> =
        found.iter().filter(|line| !expected.contains(line)).take(12).map(|line| format!("+ {line}")).collect();
    let order = if missing.is_empty() && additional.is_empty() { "the order differs" } else { "" };
    Some(format!("{}\n{}{order}", missing.join("\n"), additional.join("\n")))
}
