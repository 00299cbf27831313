//! Sends the same CIBs to Systole's daemon and the reference's on virtual hosts, and compares their replies. Skipped without root
//! or Debian's packages.

use core_ipc::{Flags, TEXT_MAX, decode, encode};
use core_xml::{Document, Form, Limits};
use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
    process::Command,
};
use sys_qb::Client;
use testkit::{
    host::{Host, Outcome},
    pacemaker::Running,
    scheduler_cases::{Sources, without_attribute},
};

fn our_program() -> &'static str {
    testkit::library::path_of("pacemaker-schedulerd")
}

const REFERENCE: &str = "/usr/lib/pacemaker/pacemaker-schedulerd";
/// CIBs of the scheduler's own tests.
const CASES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/golden/cases");
/// Variable that makes this program the client: the folder with CIBs.
const CLIENT: &str = "SYSTOLE_TEST_CLIENT";
/// Maximum size of messages in bytes.
const BUFFER: usize = 16 << 20;
/// Timeout for replies in milliseconds. Beside other tests, the tests' build needs over a minute to reach the limit of work.
const TIMEOUT: i32 = 500_000;

/// Cases with an attribute whose value may differ between the replies.
const MAY_DIFFER: [(&str, &str); 2] = [
    ("origin.xml", "CRM_meta_start_delay"), // it depends on the current second
    ("bundle-replicas-change.xml", "config-errors"), // the reference only finds a wrong `on-fail` when it needs the operation
];

/// Starts a daemon on its own host, sends it all CIBs of a folder, and returns the replies.
fn replies_of(program: &str, folder: &Path) -> Option<Vec<String>> {
    replies_as(program, None, folder)
}

/// Does the same as [`replies_of`] for a release, by default exactly the installed one.
fn replies_as(program: &str, release: Option<&str>, folder: &Path) -> Option<Vec<String>> {
    replies_and_log(program, release, folder).map(|(replies, _)| replies)
}

fn replies_and_log(program: &str, release: Option<&str>, folder: &Path) -> Option<(Vec<String>, String)> {
    let host = testkit::pacemaker::host("schedulerd", &[REFERENCE], &[])?;
    let release = release.unwrap_or(testkit::pacemaker::exact_release());
    let release = format!("{}={release}", testkit::pacemaker::RELEASE_VARIABLE);
    let settings = ["-u", "PCMK_logfacility", "PCMK_stderr=no", "PCMK_logfile=/run/log", &release, program];
    let mut daemon = Running::start(&host, "env", &settings);
    daemon.await_socket(&host, "pengine");
    let output = client_on(&host, folder);
    let end = daemon.terminate(&host, "pacemaker-schedulerd");
    assert_eq!(end.status, "exit 0", "{end:?}");

    let replies = output.lines().filter_map(|line| line.strip_prefix("reply ")).map(str::to_owned).collect();
    Some((replies, fs::read_to_string(host.path("/run/log")).expect("a log")))
}

/// Runs the client on a host and returns its output.
fn client_on(host: &Host, folder: &Path) -> String {
    let this = std::env::current_exe().expect("this program");
    let mut client = host.command("timeout");
    client.arg("900").arg(this).args(testkit::library::child_arguments("the_client")).env(CLIENT, folder);
    let outcome = Outcome::of(&client.output().expect("nsenter runs"));
    assert!(outcome.success(), "{}\n{}", outcome.stdout, outcome.stderr);
    outcome.stdout
}

/// Returns the files with CIBs in a folder, in the order in which the client sends them.
fn cibs_in(folder: &Path) -> Vec<PathBuf> {
    let mut files: Vec<PathBuf> = fs::read_dir(folder).expect("a folder").map(|entry| entry.unwrap().path()).collect();
    files.retain(|file| file.extension().is_some_and(|extension| extension == "xml"));
    files.sort();
    files
}

/// The client, which runs on the virtual host.
#[test]
#[ignore = "child program"]
fn the_client() {
    let folder = std::env::var_os(CLIENT).expect("a test starts this program");
    let files = cibs_in(Path::new(&folder));
    let mut cibs: Vec<String> = files.iter().map(|file| fs::read_to_string(file).expect("a file")).collect();
    // the same again, which is not saved, and one that no schema accepts
    cibs.extend(cibs.last().cloned());
    cibs.push("<cib validate-with='pacemaker-1.0'><nothing/></cib>".to_owned());
    let client = Client::connect("pengine", BUFFER).expect("a connection to the scheduler");
    let mut answer = vec![0; BUFFER];
    for (number, cib) in cibs.iter().enumerate() {
        let cib = Document::parse(cib, Limits::default()).expect("a CIB");
        let request = format!(
            "<request t='crmd' version='3.16.1' subt='request' reference='{number}' crm_task='pe_calc' \
             crm_sys_to='pengine' crm_sys_from='crmd'><crm_xml>{}</crm_xml></request>",
            cib.text(cib.root(), Form::Compact)
        );
        let message = encode(request, 1, Flags::CLIENT_RESPONSE, BUFFER).expect("a short message");
        let length = client.call(&[&message], &mut answer, TIMEOUT).expect("an acknowledgement");
        println!("reply {}", decode(&answer[..length], TEXT_MAX).expect("an acknowledgement").text);
        let length = client.event(&mut answer, TIMEOUT).expect("a reply");
        println!("reply {}", decode(&answer[..length], TEXT_MAX).expect("a reply").text);
    }
}

#[test]
fn replies_are_the_references() {
    let folder = std::env::var_os("SYSTOLE_CASES").map_or_else(|| PathBuf::from(CASES), PathBuf::from);
    assert_same_replies(&folder);
}

#[test]
fn replies_to_the_references_own_cases_are_the_references() {
    match Sources::of_installed(env!("CARGO_TARGET_TMPDIR")) {
        Some(sources) => assert_same_replies(&sources.cases().join("xml")),
        None => testkit::library::skipped(&format!("the reference's cases: {}", testkit::scheduler_cases::MISSING)),
    }
}

/// Sends all CIBs of a folder to both daemons and compares the replies.
fn assert_same_replies(folder: &Path) {
    let Some(expected) = replies_of(REFERENCE, folder) else { return };
    let replies = replies_of(our_program(), folder).expect("a host");
    assert!(expected.len() > 20, "{expected:?}");
    assert_eq!(replies.len(), expected.len());
    let files = cibs_in(folder);
    let comparable = |(number, reply): (usize, &String)| {
        // each CIB gets an acknowledgement and a reply
        let is_case = |case| files.get(number / 2).is_some_and(|file| file.ends_with(case));
        let names = MAY_DIFFER.iter().filter(|(case, _)| is_case(case));
        names.fold(reply.clone(), |reply, (_, name)| without_attribute(&reply, name))
    };
    let [replies, expected] = [replies, expected].map(|all| all.iter().enumerate().map(comparable).collect::<Vec<_>>());
    let pairs = replies.iter().zip(&expected).enumerate().filter(|(_, (reply, expected))| reply != expected);
    let different: Vec<String> = pairs
        .map(|(number, (reply, expected))| {
            let same = reply.chars().zip(expected.chars()).take_while(|(one, other)| one == other).count();
            let part = |text: &String| text.chars().skip(same.saturating_sub(100)).take(300).collect::<String>();
            format!("{:?}: {}\n expected: {}\n", files.get(number / 2), part(reply), part(expected))
        })
        .collect();
    assert!(different.is_empty(), "{}", different.concat());
}

/// The lines in which administrators and log parsers look for the reason of a decision, as `(function) level`.
const EXPLANATIONS: [&str; 15] = [
    "(determine_online_status) info",
    "(node_to_be_promoted_on) notice",
    "(order_stop_vs_fencing) notice",
    "(pcmk__apply_node_health) info: Overall",
    "(pcmk__primitive_assign) info",
    "(pcmk__rsc_agent_changed) notice",
    "(pcmk__schedule_cancel) info",
    "(pcmk__set_instance_roles) info",
    "(pcmk__threshold_reached) info",
    "(pe_get_failcount) info",
    "(recurring_op_for_active) info",
    "(remap_operation) info: Probe",
    "(rsc_action_default) info",
    "(rsc_action_digest_cmp) info",
    "(set_instance_role) info",
];

/// Words of upstream's lines about changed parameters, where none has changed.
const MISLEADING: [&str; 2] = ["calculated-failure-timeout", "containing extra ones"];

#[test]
fn the_log_explains_decisions_in_upstreams_words() {
    let Some(sources) = Sources::of_installed(env!("CARGO_TARGET_TMPDIR")) else {
        return testkit::library::skipped(&format!("upstream's cases: {}", testkit::scheduler_cases::MISSING));
    };
    let cases = sources.cases().join("xml");
    let Some((_, upstream)) = replies_and_log(REFERENCE, None, &cases) else { return };
    let (_, ours) = replies_and_log(our_program(), None, &cases).expect("a host");

    let [upstream, ours] = [upstream, ours].map(|log| {
        let without_time = log.lines().filter_map(|line| Some(&line[line.find('(')?..]));
        let lines = without_time.filter(|line| !MISLEADING.iter().any(|words| line.contains(words)));
        lines.map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect::<BTreeSet<String>>()
    });

    let mut differences = Vec::new();
    for kind in EXPLANATIONS {
        assert!(upstream.iter().any(|line| line.starts_with(kind)), "upstream never logs {kind}");
        let only_in = |log: &BTreeSet<String>, other: &BTreeSet<String>| -> Vec<String> {
            log.difference(other).filter(|line| line.starts_with(kind)).cloned().collect()
        };
        differences.extend(only_in(&upstream, &ours).iter().map(|line| format!("missing: {line}")));
        differences.extend(only_in(&ours, &upstream).iter().map(|line| format!("added: {line}")));
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

/// No scheduler can follow all paths through colocations between all resources.
#[test]
fn a_too_complex_cib_is_refused_and_the_next_one_planned() {
    let resources: Vec<String> = (0..30).map(|index| format!("r{index}")).collect();
    let primitive = |id: &String| format!("<primitive id='{id}' class='ocf' provider='pacemaker' type='Dummy'/>");
    let pairs = resources.iter().flat_map(|one| resources.iter().map(move |other| (one, other)));
    let colocation =
        |(one, other)| format!("<rsc_colocation id='{one}-{other}' rsc='{one}' with-rsc='{other}' score='7'/>");
    let colocations: String = pairs.filter(|(one, other)| one != other).map(colocation).collect();
    let temporary = testkit::library::Folder::new("schedulerd");
    let folder = temporary.0.clone();
    for (name, constraints) in [("1.xml", colocations.as_str()), ("2.xml", "")] {
        let resources: String = resources.iter().map(primitive).collect();
        let cib = format!(
            "<cib validate-with='pacemaker-3.9' crm_feature_set='3.16.1' epoch='1' num_updates='0' admin_epoch='0' \
             have-quorum='1'><configuration><crm_config><cluster_property_set id='o'>\
             <nvpair id='f' name='stonith-enabled' value='false'/></cluster_property_set></crm_config>\
             <nodes><node id='1' uname='n1'/></nodes><resources>{resources}</resources>\
             <constraints>{constraints}</constraints></configuration><status>\
             <node_state id='1' uname='n1' in_ccm='true' crmd='online' join='member' expected='member'/></status></cib>"
        );
        fs::write(folder.join(name), cib).expect("a temporary file");
    }
    let replies = replies_of(our_program(), &folder);
    let Some(replies) = replies else { return };
    let graphs: Vec<&String> = replies.iter().filter(|reply| reply.contains("<transition_graph")).collect();
    assert!(graphs[0].contains("graph-errors=\"1\"") && !graphs[0].contains("<synapse"), "{}", graphs[0]);
    assert!(graphs[1].contains("graph-errors=\"0\"") && graphs[1].contains("<synapse"), "{}", graphs[1]);
}

/// Tools read the names, types and defaults of cluster options.
#[test]
fn metadata_equals_the_references_except_for_descriptions() {
    if !testkit::needs::has_files(&[REFERENCE], "pacemaker") {
        return;
    }
    let of = |program: &str| {
        let output = Command::new(program).arg("metadata").output().expect("the program runs").stdout;
        let text = String::from_utf8(output).expect("metadata is text");
        text.lines().filter(|line| !line.contains("desc")).map(str::to_owned).collect::<Vec<_>>()
    };
    let expected = of(REFERENCE);
    assert!(expected.iter().any(|line| line.contains("no-quorum-policy")), "{expected:?}");

    let mut found = of(our_program());
    let own = found.iter().position(|line| line.contains("disabled-safeguards")).expect("the switch is listed");
    let switch: String = found.drain(own..own + 3).collect();
    assert!(switch.contains(r#"type="string" default="none""#), "{switch}");
    assert_eq!(found, expected);
}

#[test]
fn replies_as_3_0_count_from_one_and_name_no_problems() {
    let Some(replies) = replies_as(our_program(), Some("3.0.0"), Path::new(CASES)) else { return };
    let first = &replies[1];
    assert!(first.contains(" version=\"3.20.0\"") && first.contains("transition_id=\"1\""), "{first}");
    assert!(first.contains("crm-tgraph-in") && !first.contains("-errors=") && !first.contains("-warnings="), "{first}");
}

#[test]
fn a_read_only_disk_does_not_prevent_the_start() {
    let Some(host) = testkit::pacemaker::host("read-only inputs", &[REFERENCE], &[]) else { return };
    assert!(testkit::pacemaker::shell(&host, "cd /var/lib/pacemaker && mount -o bind,ro pengine pengine").success());

    let mut daemon = Running::start(&host, "env", &["PCMK_stderr=no", "PCMK_logfile=/run/log", our_program()]);
    daemon.await_socket(&host, "pengine");
    assert_eq!(daemon.terminate(&host, "pacemaker-schedulerd").status, "exit 0");
}
