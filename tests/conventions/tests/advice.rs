//! Each command that a message advises has a test that runs it as printed: a call of `follow` in a script.
//!
//! `src/forecasts/advice/follow.sh` describes that function. A call covers the command only after the same words, because a
//! command that solves one problem may only hide another.

use std::{
    fs,
    path::{Path, PathBuf},
};

/// The directories below `src` whose messages users see.
const PRODUCT: [&str; 7] = ["capi", "client", "core", "daemons", "scripts", "sys", "tools"];
/// The beginnings of the names of programs that are recognized without a "run:" before them.
const PROGRAMS: [&str; 9] =
    ["crm", "cibadmin", "stonith_admin", "attrd_updater", "corosync-", "cluster-status", "pacemakerd", "pcs", "sbd"];
/// Texts that name a program or an option, but give no command to run on a node.
const MENTIONS: [&str; 5] =
    ["run `make parity", "Usage: ", "see crm_simulate --explain", "use crm_attribute --utilization", "Dry run: "];

fn files_below(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).expect("a directory").map(|entry| entry.expect("an entry").path());
    entries.flat_map(|path| if path.is_dir() { files_below(&path) } else { vec![path] }).collect()
}

/// Returns the lead and the command of each call of `follow` in a script.
fn followed(script: &str) -> Vec<[String; 2]> {
    let read = |line: &str| {
        let (lead, rest) = line.trim_start().strip_prefix("follow '")?.split_once("' '")?;
        Some([lead, rest.split_once('\'')?.0].map(str::to_owned))
    };
    script.lines().filter_map(read).collect()
}

/// Returns the texts in double quotes, with `*` for each placeholder. Comments and unit tests are left out.
fn messages(source: &str) -> Vec<String> {
    let product = source.split("mod tests {").next().unwrap_or_default();
    let lines = product.lines().map(str::trim_start).filter(|line| !line.starts_with("//") && !line.starts_with("# "));
    let code = lines.collect::<Vec<_>>().join("\n").replace("\\\n", "").replace("\\\"", "\0").replace("'\"'", "");

    let with_stars = |text: &str| {
        let parts = text.split('{').map(|part| part.split_once('}').map_or(part, |(_, rest)| rest));
        parts.collect::<Vec<_>>().join("*").replace('\0', "\"")
    };
    code.lines().flat_map(|line| line.split('"').skip(1).step_by(2)).map(with_stars).collect()
}

/// Returns whether a message has a command that none of the calls covers.
fn has_untested_command(message: &str, calls: &[[String; 2]]) -> bool {
    // Other messages take a bare command as their placeholder.
    if !has_command(message) || calls.iter().any(|[_, command]| command == message) {
        return false;
    }

    let mut rest = MENTIONS.iter().fold(format!("{message}."), |text, mention| text.replace(mention, ""));
    for [lead, command] in calls {
        for end in [".", "\"", " on "] {
            rest = rest.replace(&format!("{lead}{command}{end}"), end).replace(&format!("{lead}*{end}"), end);
        }
    }

    has_command(&rest)
}

fn has_command(text: &str) -> bool {
    let words: Vec<&str> = text.split(' ').collect();
    let is_program =
        |word: &str| PROGRAMS.iter().any(|name| word.trim_start_matches(['`', '\'', '"']).starts_with(name));
    let is_call = |pair: &[&str]| {
        pair[0] == "systemctl"
            || (is_program(pair[0]) && pair[1].starts_with('-'))
            || ((pair[0].ends_with(':') || pair[0] == "Run") && is_program(pair[1]))
    };
    let lower = text.to_lowercase().replace("not run", "");
    words.windows(2).any(is_call) || ["run: ", "run there", "run \"", "run `"].iter().any(|cue| lower.contains(cue))
}

#[test]
fn each_advised_command_is_followed_by_a_test() {
    let sources = &Path::new(env!("CARGO_MANIFEST_DIR")).join("../../src");
    let read = |path: &Path| fs::read_to_string(path).expect("a text file");
    let has_extension = |path: &Path, wanted| path.extension().is_some_and(|own| own == wanted);
    let scripts = files_below(&sources.join("../tests")).into_iter().filter(|path| has_extension(path, "sh"));
    let calls: Vec<_> = scripts.flat_map(|path| followed(&read(&path))).collect();

    let mut untested = Vec::new();
    for path in PRODUCT.iter().flat_map(|name| files_below(&sources.join(name))) {
        let name = path.strip_prefix(sources).expect("a source");
        let is_test =
            name.iter().any(|part| ["tests", "tests.rs", "build.rs", "examples"].iter().any(|own| part == *own));
        // The commands in the sandbox's sources are those that it runs itself.
        let is_sandbox = ["sandbox", "virtual-hosts"].iter().any(|own| name.starts_with(format!("tools/{own}")));
        if !is_test && !is_sandbox && (has_extension(name, "rs") || name.starts_with("scripts")) {
            let found = messages(&read(&path)).into_iter().filter(|message| has_untested_command(message, &calls));
            untested.extend(found.map(|message| format!("{}: {message}", name.display())));
        }
    }
    assert!(untested.is_empty(), "follow these in tests/system/src/status/advice/trials:\n{}", untested.join("\n"));
}

#[test]
fn new_advice_is_noticed() {
    let calls = followed("follow 'Repair *, then run: ' 'crm_resource --cleanup --resource *' cluster-status");
    for (source, is_new) in [
        (r#"format!("Repair {id}, then run: crm_resource --cleanup --resource {}", word)"#, false),
        (r#""Repair {id}, then run: crm_resource --cleanup --resource {id} --force""#, true),
        (r#""To fence it, run: crm_resource --cleanup --resource {id}""#, true),
        (r#""Run: drbdadm connect all""#, true),
        (r#""Try stonith_admin --confirm {node}""#, true),
    ] {
        assert_eq!(has_untested_command(&messages(source)[0], &calls), is_new, "{source}");
    }
}
