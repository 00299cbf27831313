//! Operations of the client, the same with both daemons. It runs on their host and prints all messages that it receives.

use super::TestClient;
use core_ipc::Flags;
use std::fs;

/// Waits until an agent reports that it is running.
fn wait_for_agent() {
    let agent = fs::read_to_string("/run/state/begun").expect("a pipe");
    println!("begun: {}", agent.trim());
}

/// Lets a waiting agent continue.
fn open_gate() {
    fs::write("/run/state/gate", "through\n").expect("a pipe");
}

/// Sets the exit code of the agent's monitor.
fn set_state(resource: &str, code: u8) {
    let draft = format!("/run/state/{resource}.new");
    fs::write(&draft, code.to_string()).expect("a file");
    fs::rename(draft, format!("/run/state/{resource}")).expect("a file");
}

pub(crate) fn run() {
    for (title, part) in [
        ("signing on", sign_on as fn()),
        ("results", results),
        ("agents that cannot run", cannot_run),
        ("init scripts", init_scripts),
        ("plugins", plugins),
        ("timeouts", timeouts),
        ("order", order),
        ("recurring", recurring),
        ("cancelling", cancelling),
        ("unregistering", unregistering),
        ("recipients of results", recipients),
        ("alerts", alerts),
    ] {
        println!("== {title}");
        part();
    }
}

fn sign_on() {
    let mut one = TestClient::connect("one");
    one.request("lrmd_rsc_poke", "", "");
    one.print_events(1);
    for attributes in [
        "",
        "lrmd_protocol_version=\"0.9\"",
        "lrmd_protocol_version=\"1.0\"",
        "lrmd_protocol_version=\"2.3\"",
        "lrmd_protocol_version=\"1.1\" lrmd_is_ipc_provider=\"true\"",
        "lrmd_protocol_version=\"1.1\" lrmd_clientname=\"late\"",
    ] {
        one.request("register", attributes, "");
    }
    one.request("no_such_operation", "", "");
    one.request("ipc_fwd", "", "");
    one.send_without_reply("lrmd_check", Flags::CLIENT_RESPONSE);
    one.send_without_reply("lrmd_rsc_poke", Flags::empty());
    one.request_for("lrmd_rsc_info", "nobody", "", 0);
    one.request("lrmd_rsc_info", "", "");
    one.request_for("lrmd_rsc_exec", "nobody", "ok", 0);
    one.request("lrmd_rsc_exec", "", "<lrmd_rsc/>");
    one.request_for("lrmd_rsc_cancel", "nobody", "ok", 0);
    one.request("lrmd_rsc_cancel", "", "<lrmd_rsc lrmd_rsc_id=\"nobody\"/>");
    one.request_for("lrmd_rsc_unregister", "nobody", "", 0);
    one.print_events(1);
    one.request("lrmd_get_recurring", "", "");
    one.request_for("lrmd_get_recurring", "nobody", "", 0);
    one.register("r", "Agent");
    one.register("r", "AGENT");
    one.request_for("lrmd_rsc_info", "r", "", 0);
    one.register("r", "Other");
    one.request_for("lrmd_rsc_info", "r", "", 0);
    one.request_for("lrmd_rsc_unregister", "r", "", 0);
    one.print_events(1);
}

fn results() {
    let mut one = TestClient::sign_on("one");
    one.register("r", "Agent");
    for action in [
        "ok",
        "code7",
        "code9",
        "code10",
        "code42",
        "code190",
        "code193",
        "code255",
        "reason",
        "empty-reason",
        "long-reason",
        "out",
        "both",
        "no-newline",
        "beyond-ascii",
        "long",
        "environment",
        "around",
        "term",
        "segv",
        "fork",
        "",
    ] {
        one.exec("r", action, 0);
        one.print_events(1);
    }
    let more = "lrmd_rsc_userdata_str=\"1:2:3:x\" lrmd_timeout=\"20000\"";
    let parameters =
        "ip=\"::1\" CRM_meta_timeout=\"20000\" crm_feature_set=\"3.16.1\" OCF_CHECK_LEVEL=\"10\" empty=\"\"";
    one.exec_with("r", "environment", 0, "", more, parameters);
    one.print_events(1);
    let digits = "<lrmd_rsc lrmd_rsc_id=\"r\" lrmd_rsc_action=\"environment\"><attributes><param name=\"1st\" value=\"a b\"/></attributes></lrmd_rsc>";
    one.request("lrmd_rsc_exec", "", digits);
    one.print_events(1);
    // secrets outside the CIB: a valid one, one with a wrong signature and a missing one
    for parameter in ["good", "bad", "none"] {
        one.exec_with("r", "environment", 0, "", "", &format!("{parameter}=\"lrm://\""));
        one.print_events(1);
    }
}

fn cannot_run() {
    let mut one = TestClient::sign_on("one");
    for (id, class, provider, kind) in [
        ("missing", "ocf", Some("test"), "Missing"),
        ("plain", "ocf", Some("test"), "Plain"),
        ("folder", "ocf", Some("test"), "Folder"),
        ("interpreter", "ocf", Some("test"), "Interpreter"),
        ("bare", "ocf", Some("test"), "Bare"),
        ("binary", "ocf", Some("test"), "Binary"),
        ("no-provider", "ocf", None, "Agent"),
        ("other-provider", "ocf", Some("nobody"), "Agent"),
        ("no-class", "nonsense", None, "Agent"),
        ("empty", "", None, "Agent"),
    ] {
        one.register_as(id, class, provider, kind);
        one.print_events(1);
        one.exec(id, "start", 0);
        one.print_events(1);
        one.exec(id, "monitor", 0);
        one.print_events(1);
    }
    one.exec("missing", "monitor", 30_000);
    one.print_events(1);
    one.request_for("lrmd_get_recurring", "missing", "", 0);
    one.request_for("lrmd_rsc_cancel", "missing", "monitor", 30_000);
    one.exec("plain", "monitor", 30_000);
    one.print_events(1);
    one.request_for("lrmd_rsc_cancel", "plain", "monitor", 30_000);
    one.print_events(1);
}

fn init_scripts() {
    let mut one = TestClient::sign_on("one");
    for (id, class, kind) in [
        ("lsb", "lsb", "script"),
        ("service", "service", "script"),
        ("gone", "lsb", "gone"),
        ("plain-lsb", "lsb", "plain"),
    ] {
        one.register_as(id, class, None, kind);
        one.print_events(1);
        for action in ["monitor", "status", "code3", "code42", "environment"] {
            one.exec_with(id, action, 0, "", "", "ip=\"::1\"");
            one.print_events(1);
        }
    }
}

/// Tests Nagios plugins. A failed start is repeated until its timeout.
fn plugins() {
    let mut one = TestClient::sign_on("one");
    for (id, kind) in [("n", "/run/plugin"), ("gone", "/run/no-plugin"), ("plain-n", "/run/state/plugin")] {
        one.register_as(id, "nagios", None, kind);
        one.print_events(1);
        for code in [0, 1, 2, 3, 4] {
            set_plugin(&format!("echo $# $*; exit {code}"));
            for (action, interval) in
                [("monitor", 0), ("monitor", 100_000), ("stop", 0), ("promote", 0), ("Monitor", 0)]
            {
                one.exec_with(
                    id,
                    action,
                    interval,
                    "",
                    "",
                    "host=\"a b\" CRM_meta_timeout=\"20000\" crm_feature_set=\"3\"",
                );
                one.print_events(1);
                one.request_for("lrmd_rsc_cancel", id, action, interval);
                if interval > 0 {
                    one.print_events(1);
                }
            }
        }
        one.exec_with(id, "start", 0, "", "", "");
        one.print_events(1);
        for code in [1, 2] {
            set_plugin(&format!("echo sees; exit {code}"));
            one.exec_with(id, "start", 0, "", "lrmd_timeout=\"300\"", "");
            one.print_events(1);
        }
    }
    let many: String = (0..130).map(|number| format!("p{number}=\"v\" ")).collect();
    one.exec_with("n", "promote", 0, "", "", &many);
    one.print_events(1);
    // succeeds at the second attempt
    set_plugin("[ -e /run/state/well ] && echo well && exit; : >/run/state/well; exit 2");
    one.exec_with("n", "start", 0, "", "lrmd_timeout=\"60000\"", "");
    one.count("lrmd_rsc_output=\"well", 1);
}

/// Sets the script that the plugin runs.
fn set_plugin(script: &str) {
    fs::write("/run/state/plugin", format!("{script}\n")).expect("a file");
}

fn timeouts() {
    let mut one = TestClient::sign_on("one");
    one.register("t", "Agent");
    for (action, parameters) in [("hang", ""), ("stubborn", ""), ("hang", "CRM_meta_on_fail=\"block\"")] {
        one.exec_with("t", action, 0, "", "lrmd_timeout=\"300\"", parameters);
        one.print_events(1);
    }
    one.register_as("script", "lsb", None, "script");
    one.print_events(1);
    one.exec_with("script", "hang", 0, "", "lrmd_timeout=\"1000\"", "");
    one.print_events(1);
    one.exec_with("t", "hang", 30_000, "", "lrmd_timeout=\"100\"", "");
    one.print_events(1);
    one.request_for("lrmd_rsc_cancel", "t", "hang", 30_000);
    one.print_events(1);
}

fn order() {
    let mut one = TestClient::sign_on("one");
    one.register("o", "Agent");
    one.register("p", "Agent");
    one.exec("o", "start", 0);
    wait_for_agent();
    one.exec("o", "code1", 0);
    one.exec("o", "code2", 0);
    one.exec("p", "code3", 0);
    one.print_events(1);
    one.request_for("lrmd_rsc_cancel", "o", "start", 0);
    one.request_for("lrmd_rsc_cancel", "o", "code1", 0);
    one.print_events(1);
    one.request_for("lrmd_rsc_cancel", "o", "code1", 0);
    open_gate();
    one.print_events(2);
    one.exec_with("o", "code4", 0, "", "lrmd_rsc_start_delay=\"200\"", "");
    one.exec("o", "code5", 0);
    one.print_events(2);
}

fn recurring() {
    let mut one = TestClient::sign_on("one");
    set_state("m", 0);
    one.register("m", "Agent");
    one.exec_with(
        "m",
        "monitor",
        20,
        "lrmd_callopt=\"4\"",
        "lrmd_timeout=\"10000\" lrmd_rsc_userdata_str=\"a\"",
        "x=\"1\"",
    );
    one.print_events(1);
    for code in [7, 0, 1] {
        set_state("m", code);
        one.print_events(1);
    }
    one.request_for("lrmd_get_recurring", "m", "", 0);
    // Only Systole's executor would take over another timeout or other parameters.
    one.exec_with("m", "MONITOR", 20, "", "lrmd_timeout=\"10000\" lrmd_rsc_userdata_str=\"b\"", "x=\"1\"");
    one.print_events(1);
    one.exec("m", "code0", 30_000);
    one.print_events(1);
    one.exec("m", "code0", 30_000);
    one.print_events(1);
    one.request_for("lrmd_get_recurring", "m", "", 0);
    // A monitor that is cancelled while running reports code 0; let it report the same between two runs.
    set_state("m", 0);
    one.print_events(1);
    one.request_for("lrmd_rsc_cancel", "m", "monitor", 20);
    one.print_events(1);
    one.exec("m", "stop", 0);
    wait_for_agent();
    open_gate();
    one.print_events(2);
    one.request_for("lrmd_get_recurring", "m", "", 0);
}

fn cancelling() {
    let mut one = TestClient::sign_on("one");
    one.register("c", "Agent");
    one.exec("c", "block", 50);
    wait_for_agent();
    one.request_for("lrmd_rsc_cancel", "c", "block", 60);
    one.request_for("lrmd_rsc_cancel", "c", "block", 50);
    one.print_events(1);
    one.request_for("lrmd_rsc_cancel", "c", "block", 50);
    one.exec("c", "code0", 30_000);
    one.print_events(1);
    one.request_for("lrmd_rsc_cancel", "c", "code0", 30_000);
    one.print_events(1);
    one.exec("c", "block", 0);
    wait_for_agent();
    one.exec("c", "code0", 30_000);
    one.request_for("lrmd_rsc_cancel", "c", "code0", 30_000);
    one.print_events(1);
    open_gate();
    one.print_events(1);
    one.exec("c", "block", 50);
    wait_for_agent();
    one.exec("c", "stop", 0);
    one.print_events(1);
    wait_for_agent();
    open_gate();
    one.print_events(1);
}

fn unregistering() {
    let mut one = TestClient::sign_on("one");
    one.register("u", "Agent");
    one.exec("u", "code0", 30_000);
    one.print_events(1);
    one.exec("u", "block", 0);
    wait_for_agent();
    one.exec("u", "code1", 0);
    one.exec("u", "code2", 40_000);
    one.request_for("lrmd_rsc_unregister", "u", "", 0);
    one.print_events(4);
    one.request_for("lrmd_rsc_exec", "u", "ok", 0);
    one.register("u", "Agent");
    one.exec("u", "code3", 0);
    open_gate();
    one.print_events(2);
    one.exec("u", "block2", 50);
    wait_for_agent();
    one.request_for("lrmd_rsc_unregister", "u", "", 0);
    one.print_events(2);
}

fn recipients() {
    let mut one = TestClient::sign_on("one");
    let mut other = TestClient::connect("other");
    one.print_events(1);
    one.register("w", "Agent");
    other.request("lrmd_rsc_poke", "lrmd_clientname=\"other\"", "");
    other.print_events(1);
    one.print_events(1);
    one.exec_with("w", "code1", 0, "lrmd_callopt=\"2\"", "", "");
    one.print_events(1);
    other.exec("w", "code2", 0);
    one.print_events(1);
    other.print_events(1);
    let resource = "<lrmd_rsc lrmd_rsc_id=\"d\" lrmd_class=\"ocf\" lrmd_provider=\"test\" lrmd_type=\"Agent\"/>";
    one.request("lrmd_rsc_register", "lrmd_callopt=\"3\"", resource);
    one.print_events(1);
    other.print_events(1);
    other.exec("d", "code2", 30_000);
    one.print_events(1);
    drop(other);
    one.print_events(1);
    one.request_for("lrmd_get_recurring", "d", "", 0);
}

fn alerts() {
    let mut one = TestClient::sign_on("one");
    for parameters in ["CRM_alert_kind=\"node\" CRM_alert_node=\"n1\"", "x=\"a b\""] {
        let alert = format!(
            "<lrmd_alert lrmd_alert_id=\"a\" lrmd_alert_path=\"/run/alert\" lrmd_timeout=\"10000\"><attributes {parameters}/></lrmd_alert>"
        );
        one.request("lrmd_alert_exec", "lrmd_callopt=\"2\"", &alert);
        println!("{}", fs::read_to_string("/run/state/told").expect("a pipe"));
    }
    one.request("lrmd_alert_exec", "", "<lrmd_alert lrmd_alert_id=\"a\"/>");
    one.request("lrmd_alert_exec", "", "<lrmd_alert lrmd_alert_id=\"a\" lrmd_alert_path=\"/no/such/alert\"/>");
    one.request("lrmd_rsc_poke", "", "");
    one.print_events(1);
}
