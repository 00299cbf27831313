//! Another daemon reads the CIB and learns about changes (`sys_pacemaker_daemon::Cib`).

use super::{START, host, put, start_systole};
use core_messages::cib::{CallOptions, CibError, Command, Notification, Operation};
use core_xml::{Document, Form, Limits};
use std::cell::RefCell;
use sys_pacemaker_daemon::Cib;
use testkit::host::Outcome;

/// Variable that makes this program the client.
const CLIENT: &str = "SYSTOLE_TEST_FOLLOWER";
/// Size of the IPC buffer in bytes.
const BUFFER: usize = 128 << 10;

#[test]
fn daemons_read_the_cib_and_learn_about_changes() {
    let Some(host) = host("a daemon as a client", &[]) else { return };
    put(&host, "cib.xml", START);
    let _daemon = start_systole(&host);
    let this = std::env::current_exe().expect("this program");
    let mut client = host.command("timeout");
    client.arg("60").arg(this).args(testkit::library::child_arguments("follower::the_client")).env(CLIENT, "1");
    let outcome = Outcome::of(&client.output().expect("nsenter runs"));
    assert!(outcome.success() && outcome.stdout.contains("followed"), "{}\n{}", outcome.stdout, outcome.stderr);
}

/// The client, which runs on the virtual host.
#[test]
#[ignore = "child program"]
fn the_client() {
    assert!(std::env::var_os(CLIENT).is_some(), "a test starts this program");
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("an event loop");
    runtime.block_on(async {
        let cib = Cib::connect("follower", BUFFER).await.expect("a CIB manager");
        let whole = cib.query_all().await.expect("a CIB");
        assert_eq!(whole.attribute(whole.root(), "epoch"), Some("1"));
        cib.subscribe(Notification::Diff).await.expect("a subscription");
        let change = |section: &str, data: &str| Command {
            operation: Operation::Modify.name().to_owned(),
            section: Some(section.to_owned()),
            data: Some(Document::parse(data, Limits::default()).expect("an element")),
            options: CallOptions::SCOPE_LOCAL | CallOptions::CAN_CREATE,
            ..Command::default()
        };
        let attributes = "<crm_config><cluster_property_set id='s'/></crm_config>";
        assert_eq!(cib.call(change("crm_config", attributes)).await.map(drop), Ok(()));
        assert_eq!(cib.call(change("resources", "<x/>")).await.map(drop), Err(CibError::Schema.rc()));
        let heard = RefCell::new(String::new());
        tokio::select! {
            () = cib.listen(|event| heard.borrow_mut().push_str(&event.text(event.root(), Form::Compact))) => {}
            () = async {
                while !heard.borrow().contains("cluster_property_set") {
                    tokio::time::sleep(testkit::pacemaker::POLL_INTERVAL).await;
                }
            } => println!("followed"),
        }
    });
}
