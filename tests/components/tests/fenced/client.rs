//! A Rust program uses `pacemaker_client::fencer`, blocking and with tokio, on Systole's fencer and on upstream's.

use super::{REFERENCE, our_program};
use pacemaker_client::{
    fencer::{
        AsyncClient, Call, Client, Device, Error, Event, ExecStatus, HistoryEntry, Options, Order, Request, State,
        Topic, Updates, Wait,
    },
    tokio::StreamExt,
};
use std::process::Stdio;
use testkit::{cluster::CIB_MANAGER_PATH, host::Outcome, library::child_arguments, pacemaker};

/// Variable that tells this program that it runs on a virtual host.
const CHILD: &str = "SYSTOLE_TEST_FENCER_CLIENT";
/// Adds `fence_test` to a host. It fences nothing, and lists the nodes `t1` and `t2`.
const AGENTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../capi-tests/stonithd/host.sh");
const NAME: &str = "rust-client";

#[test]
fn a_rust_program_fences_with_systoles_fencer() {
    run_client(our_program());
}

#[test]
fn a_rust_program_fences_with_upstreams_fencer() {
    run_client(REFERENCE);
}

fn run_client(program: &str) {
    let Some(host) = pacemaker::host("a Rust client", &[REFERENCE, CIB_MANAGER_PATH], &[]) else { return };
    pacemaker::prepare(&host, &format!("sh {AGENTS}")).expect("agents");
    let _corosync = pacemaker::corosync(&host, "corosync").expect("a cluster");
    let _manager = pacemaker::cib_manager(&host, CIB_MANAGER_PATH, Stdio::null()).expect("a CIB manager");
    pacemaker::await_changes(&host).expect("the CIB can be changed");
    let _fencer = pacemaker::fencer(&host, program, &[]).expect("a fencer");

    let mut client = host.command("timeout");
    client.arg("120").arg(std::env::current_exe().expect("this program"));
    client.args(child_arguments("client::the_client")).env(CHILD, "1");
    let outcome = Outcome::of(&client.output().expect("nsenter runs"));

    assert!(outcome.success(), "{}\n{}", outcome.stdout, outcome.stderr);
    assert!(outcome.stdout.contains("1 passed"), "{}", outcome.stdout);
}

/// The client, which runs on the virtual host.
#[test]
#[ignore = "child program"]
fn the_client() {
    assert!(std::env::var_os(CHILD).is_some(), "a test starts this program");
    use_blocking_client();

    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("an event loop");
    runtime.block_on(use_async_client());
}

fn use_blocking_client() {
    let mut fencer = Client::connect(NAME).unwrap();
    let device = Device::new("switch".to_owned(), "fence_test".to_owned(), None, std::iter::empty());
    fencer.call(Call::synchronous(Request::AddDevice(device))).unwrap();
    fencer.subscribe(Topic::Fence).unwrap();

    let devices = fencer.devices(Some("t1")).unwrap();
    assert_eq!(devices.iter().map(|device| &device.id).collect::<Vec<_>>(), ["switch"]);
    assert_eq!(fencer.devices(Some("t3")), Ok(Vec::new()));

    Client::connect(NAME).unwrap().fence(&Order::off("t1")).unwrap();
    let refused = Client::connect(NAME).unwrap().fence(&Order::off("t3"));
    let Err(Error::Failed(outcome)) = refused else { panic!("{refused:?}") };
    assert_eq!(outcome.status, ExecStatus::NoFenceDevice);

    let ends: Vec<_> = fencer.events().filter_map(fencing_in).take(2).collect();
    assert_eq!(ends, [("t1".to_owned(), true), ("t3".to_owned(), false)]);
    assert_eq!(states(&fencer.history(None).unwrap()), [("t3", State::Failed), ("t1", State::Done)]);
}

async fn use_async_client() {
    let fencer = AsyncClient::connect(NAME).await.unwrap();
    assert_eq!(fencer.devices(None).await.unwrap().len(), 1);

    let request = Request::Execute { device: "switch".to_owned(), action: "list".to_owned(), target: None };
    let list = Call { request, options: Options::empty(), timeout: 20 };
    let (started, sending) = fencer.start(list, Wait::for_timeout(20, Updates::Ignore)).unwrap();
    sending.await.unwrap();
    let event = fencer.next_event().await;
    let Ok(Event::Finished { call, result: Ok(result) }) = event else { panic!("{event:?}") };
    assert_eq!(call, started);
    assert!(result.output.is_some_and(|nodes| nodes.contains("t2")));

    // Only a future that can move between threads can be spawned.
    fencer.subscribe(Topic::Fence).await.unwrap();
    let reboot = async { AsyncClient::connect(NAME).await?.fence(&Order::reboot("t2")).await };
    tokio::spawn(reboot).await.unwrap().unwrap();

    let mut events = fencer.events();
    assert_eq!(events.next().await.and_then(fencing_in), Some(("t2".to_owned(), true)));
    assert_eq!(states(&fencer.history(Some("t2")).await.unwrap()), [("t2", State::Done)]);
}

/// Returns the target of a fencing that has ended, and whether it was fenced.
fn fencing_in(event: Result<Event, Error>) -> Option<(String, bool)> {
    let Event::Notification { topic: Topic::Fence, details } = event.unwrap() else { return None };
    Some((details.target?.to_string(), details.result.is_success()))
}

fn states(history: &[HistoryEntry]) -> Vec<(&str, State)> {
    history.iter().map(|entry| (entry.target.as_str(), entry.state)).collect()
}
