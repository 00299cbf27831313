//! Runs the examples of `pacemaker-client` with Systole's CIB manager and with upstream's.

use super::{REFERENCE, START, host, in_cluster, our_program, put};
use std::io::{BufRead, BufReader};
use std::process::Stdio;
use testkit::pacemaker::{await_changes, shell};

const EXAMPLES: [&str; 2] = [env!("CARGO_BIN_EXE_example-watch-cib"), env!("CARGO_BIN_EXE_example-watch-cib-tokio")];

/// Lets each example set an option, and deletes it with Debian's tool.
fn change_and_watch(manager: &str) {
    let Some(host) = host("the client's examples", &[]) else { return };
    put(&host, "cib.xml", START);
    let _daemons = in_cluster(&host, manager);
    await_changes(&host).expect("a CIB manager that accepts changes");

    for example in EXAMPLES {
        let before = shell(&host, "cibadmin --query --no-children").stdout;
        let epoch = before.split(" epoch=\"").nth(1).and_then(|rest| rest.split('"').next()?.parse::<u32>().ok());
        let epoch = epoch.expect("an epoch");

        let mut program =
            host.command("timeout").args(["60", example]).stdout(Stdio::piped()).spawn().expect("nsenter");
        let mut lines = BufReader::new(program.stdout.take().expect("a pipe")).lines().map_while(Result::ok);
        let first: Vec<String> = lines.by_ref().take(2).collect();
        assert_eq!(first, [format!("version 0.{}.0", epoch + 1), "in maintenance".to_owned()], "{example}");
        assert_eq!(shell(&host, "crm_attribute --name maintenance-mode --query --quiet").stdout, "true\n");

        assert!(shell(&host, "crm_attribute --name maintenance-mode --delete").success());
        assert_eq!(lines.collect::<Vec<_>>(), [format!("version 0.{}.0", epoch + 2)], "{example}");
        assert!(program.wait().expect("the example's status").success(), "{example}");
        assert_eq!(shell(&host, "cibadmin --query --scope crm_config").stdout, "<crm_config/>\n");
    }
}

#[test]
fn the_examples_change_and_watch_the_cib_of_systole() {
    change_and_watch(our_program());
}

#[test]
fn the_examples_change_and_watch_the_cib_of_upstream() {
    change_and_watch(REFERENCE);
}
