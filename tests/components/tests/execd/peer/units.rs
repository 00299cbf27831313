//! Operations of the client on systemd units, the same with both daemons.

use super::TestClient;

const TIME: &str = "lrmd_timeout=\"1000\"";

pub(crate) fn run() {
    let mut one = TestClient::sign_on("one");
    let names = [
        "web",
        "failing",
        "nosuch",
        "denied",
        "oddjob",
        "odd",
        "invalid",
        "unloaded",
        "web.socket",
        "template@one",
        "mute",
    ];
    for name in names {
        println!("== {name}");
        register(&mut one, name, "systemd");
        for action in ["monitor", "start", "monitor", "status", "stop", "restart", "promote"] {
            act(&mut one, name, action);
        }
    }
    units_that_do_not_finish(&mut one);
    recurring(&mut one);
    services(&mut one);
}

/// Starts a unit that waits for another one.
pub(crate) fn start_queued() {
    let mut one = TestClient::sign_on("one");
    register(&mut one, "queued", "systemd");
    one.exec_with("queued", "start", 0, "", "lrmd_timeout=\"10000\"", "");
    one.print_events(1);
}

/// Probes a unit that never ends its start.
pub(crate) fn probe_activating() {
    let mut one = TestClient::sign_on("one");
    register(&mut one, "lazy", "systemd");
    act(&mut one, "lazy", "start");
    act(&mut one, "lazy", "monitor");
}

/// Monitors a unit that never ends its reload, until the result changes. Prints how long that took.
pub(crate) fn monitor_reloading() {
    let mut one = TestClient::sign_on("one");
    register(&mut one, "stuck", "systemd");
    one.exec_with("stuck", "start", 0, "", "lrmd_timeout=\"10000\"", "");
    one.print_events(1);

    let begin = std::time::Instant::now();
    one.exec_with("stuck", "monitor", 60_000, "lrmd_callopt=\"4\"", TIME, "");
    one.print_events(2);
    println!("waited for systemd's limit: {}", begin.elapsed().as_secs() >= 4);
}

fn register(one: &mut TestClient, name: &str, class: &str) {
    one.register_as(name, class, None, name);
    one.print_events(1);
}

fn act(one: &mut TestClient, name: &str, action: &str) {
    one.exec_with(name, action, 0, "", TIME, "");
    one.print_events(1);
}

fn units_that_do_not_finish(one: &mut TestClient) {
    println!("== units that do not finish");
    for name in ["lazy", "silent"] {
        register(one, name, "systemd");
        act(one, name, "start");
    }
    register(one, "mute", "systemd");
    act(one, "mute", "monitor");
    act(one, "lazy", "stop");
}

fn recurring(one: &mut TestClient) {
    println!("== recurring");
    act(one, "web", "start");
    one.exec_with("web", "monitor", 500, "", TIME, "");
    one.print_events(3);
    one.request_for("lrmd_get_recurring", "web", "", 0);
    // a stop cancels it
    one.exec_with("web", "stop", 0, "", TIME, "");
    one.print_events(2);
    one.exec_with("silent", "monitor", 60_000, "", "lrmd_timeout=\"60000\"", "");
    one.request_for("lrmd_rsc_cancel", "silent", "monitor", 60_000);
    one.print_events(1);
    one.exec_with("silent", "monitor", 60_000, "", "lrmd_timeout=\"60000\"", "");
    one.request_for("lrmd_rsc_unregister", "silent", "", 0);
    one.print_events(2);
}

fn services(one: &mut TestClient) {
    println!("== services");
    for (id, kind) in [("s1", "web"), ("s2", "script"), ("s3", "nosuch")] {
        one.register_as(id, "service", None, kind);
        one.print_events(1);
        for action in ["start", "monitor", "stop"] {
            act(one, id, action);
        }
    }
}
