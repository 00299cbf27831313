//! Plans transitions and compares them with the reference's results.
//!
//! The cases in `cases` are small, and each is about one rule that is easy to miss. Those of the reference's own regression test are
//! in pacemaker's sources, which `make check` downloads; without them they are skipped.
//! To see why cases fail, name them:
//! `cargo test -p crm_simulate --test golden -- NAME...`. An asterisk at the end stands for any text. `SYSTOLE_CASES` can name a
//! folder with more cases like those in `cases`.
//!
//! With `--record`, the installed `crm_simulate` of the reference writes the expected results of the cases in `cases` anew.

use core_scheduler::Plan;
use core_status::Outline;
use core_values::{DateTime, add_scores, format_score};
use core_xml::Form;
use crm_simulate::{Depth, Host, Options, Reader, Sections, Source, exit, plan, plan_explained, report};
use std::{
    collections::BTreeMap,
    fs,
    panic::{AssertUnwindSafe, catch_unwind},
    path::{Path, PathBuf},
    process::{Command, ExitCode},
};
use testkit::scheduler_cases::{scheduler_cases, without_attribute};

/// Times for which cases are planned.
const DATES: [(&str, &str); 4] = [
    ("date-1", "2005-020"),
    ("date-2", "2005-020T12:30"),
    ("date-3", "2005-020T11:30"),
    ("origin", "2014-05-07 00:28:00"),
];
/// A case whose expected results are older than the reference, which gives others. Those of the installed one count.
const OUTDATED: &str = "bundle-order-partial";
const REFERENCE: &str = "/usr/sbin/crm_simulate";
const PARTS: [&str; 5] = ["scores", "dot", "graph", "summary", "explanations"];

fn main() -> ExitCode {
    let own = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/cases");
    let shared = scheduler_cases(env!("CARGO_TARGET_TMPDIR"));
    if shared.is_none() {
        println!("skipped: the reference's cases: {}", testkit::scheduler_cases::MISSING);
    }
    let wanted: Vec<String> = std::env::args().skip(1).filter(|argument| !argument.starts_with('-')).collect();
    let is_wanted = |name: &str| {
        wanted.is_empty()
            || wanted
                .iter()
                .any(|wanted| wanted.strip_suffix('*').map_or(wanted == name, |start| name.starts_with(start)))
    };
    let mut cases: Vec<Case> = Case::list(&own, false);
    if std::env::args().any(|argument| argument == "--record") {
        cases.iter().filter(|case| is_wanted(&case.name)).for_each(Case::record);
        return ExitCode::SUCCESS;
    }
    cases.extend(shared.iter().flat_map(|folder| Case::list(folder, true)));
    cases
        .extend(std::env::var_os("SYSTOLE_CASES").into_iter().flat_map(|folder| Case::list(Path::new(&folder), false)));
    cases.retain(|case| is_wanted(&case.name));
    if let Some(outdated) = cases.iter().position(|case| case.name == OUTDATED) {
        if Path::new(REFERENCE).exists() {
            cases[outdated].record();
        } else {
            println!("skipped: {}, because {REFERENCE} is missing", cases.remove(outdated).name);
        }
    }
    let reader = Reader::open().expect("the schemas are installed");
    let mut failures = [0; PARTS.len()];
    let mut failed_cases = 0;
    for case in &cases {
        let result = catch_unwind(AssertUnwindSafe(|| case.run(&reader)));
        let differences = result.unwrap_or_else(|_| PARTS.map(|_| Some("panicked".to_owned())));
        failed_cases += usize::from(differences.iter().any(Option::is_some));
        for (index, difference) in differences.into_iter().enumerate() {
            if let Some(difference) = difference {
                failures[index] += 1;
                let details = if wanted.is_empty() { String::new() } else { format!(":\n{difference}") };
                println!("{} {}{details}", case.name, PARTS[index]);
            }
        }
    }
    for (part, failures) in PARTS.into_iter().zip(failures) {
        println!("{part}: {} of {} pass", cases.len() - failures, cases.len());
    }
    let verdict = if failed_cases == 0 { "ok" } else { "FAILED" };
    // `make check` counts tests by this line of Rust's own test programs
    println!("test result: {verdict}. {} passed; {failed_cases} failed; 0 ignored", cases.len() - failed_cases);
    if failed_cases == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// An input with the expected results.
struct Case {
    name: String,
    folder: PathBuf,
    /// Whether each kind of file has its own folder.
    is_sorted: bool,
}

impl Case {
    fn list(folder: &Path, is_sorted: bool) -> Vec<Case> {
        let inputs = if is_sorted { folder.join("xml") } else { folder.to_owned() };
        let files = fs::read_dir(inputs).expect("the folder has inputs").filter_map(Result::ok);
        let mut names: Vec<String> =
            files.filter_map(|file| Some(file.file_name().to_str()?.strip_suffix(".xml")?.to_owned())).collect();
        names.sort();
        names.into_iter().map(|name| Case { name, folder: folder.to_owned(), is_sorted }).collect()
    }

    fn file(&self, kind: &str) -> PathBuf {
        let folder = if self.is_sorted { self.folder.join(kind) } else { self.folder.clone() };
        folder.join(format!("{}.{kind}", self.name))
    }

    /// Writes what the reference's program gives.
    fn record(&self) {
        let simulate = |arguments: &[&str], output: &str| {
            let mut command = Command::new(REFERENCE);
            command.arg("-x").arg(self.file("xml")).args(arguments).env("LC_ALL", "C");
            if arguments.contains(&"-Q") {
                command.arg("-G").arg(self.file("exp")).arg("-D").arg(self.file("dot"));
            }
            let result = command.output().expect("the reference's crm_simulate is installed");
            fs::write(self.file(output), result.stdout).expect("the result can be written");
        };
        simulate(&["-s", "-Q"], "scores");
        simulate(&[if self.is_sorted { "-S" } else { "-R" }], "summary");
    }

    /// Plans the transition. Returns the differences in each of [`PARTS`].
    fn run(&self, reader: &Reader) -> [Option<String>; PARTS.len()] {
        let read = |kind: &str| fs::read_to_string(self.file(kind)).unwrap_or_default();
        let cib = reader.read(&Source::File(self.file("xml"))).expect("the case is a CIB");
        let date = DATES.iter().find(|(case, _)| *case == self.name).map(|(_, date)| *date);
        let host = Host { clock: DateTime::from_timestamp(1_700_000_000), release: core_types::Release::OLDEST };
        let depth = if self.is_sorted { Depth::Simulation } else { Depth::Plan };
        let options = Options { sections: Sections { depth, ..Sections::default() }, ..Options::default() };
        let text = report(cib.clone(), &options, &host, "").text.finish(exit::OK);
        let summary = with_new_words(&(text.errors + &text.output));
        let explained = plan_explained(cib.clone(), date, &host);
        let mut plan = plan(cib, date, &host, true);
        let graph = plan.write_graph(0);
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
