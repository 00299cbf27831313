//! Clients that send invalid messages, and many resources at the same time.

use super::TestClient;
use core_ipc::{Flags, encode};

/// Number of resources that run at the same time.
const RESOURCES: usize = 100;

/// Texts that are not XML or not a request.
const INVALID: [&str; 6] =
    ["", "<", "<a></b>", "not XML", "<lrmd_command/>", "<x lrmd_op=\"lrmd_rsc_exec\"><lrmd_rsc/></x>"];

pub(crate) fn run() {
    let mut bad = TestClient::sign_on("bad");
    let garbage = (0..=255u8).cycle();
    for length in [1, 11, 12, 28, 39, 40, 41, 500, 100_000] {
        bad.send_bytes(&garbage.clone().take(length).collect::<Vec<u8>>());
    }
    for text in INVALID {
        for flags in [Flags::empty(), Flags::CLIENT_RESPONSE, Flags::all()] {
            bad.send_bytes(&encode(text, 7, flags, 4096).expect("a short message"));
        }
    }
    drop(bad);
    // each message with a valid header gets a reply, and the connection stays usable
    let mut wrong = TestClient::sign_on("wrong");
    INVALID.iter().for_each(|text| wrong.call(text));
    wrong.request("lrmd_rsc_poke", "", "");
    drop(wrong);
    let mut one = TestClient::sign_on("one");
    // disconnects while one of its agents is running
    let mut dying = TestClient::sign_on("dying");
    dying.register_as("dying", "ocf", Some("test"), "Agent");
    dying.exec_with("dying", "hang", 60_000, "lrmd_callopt=\"2\"", "", "");
    drop(dying);
    for index in 0..RESOURCES {
        let id = format!("r{index}");
        one.register_as(&id, "ocf", Some("test"), "Agent");
        one.exec(&id, "code3", 0);
        one.exec(&id, "hang", 60_000);
    }
    one.count("lrmd_rsc_action=\"code3\"", RESOURCES);
    for index in 0..RESOURCES - 2 {
        one.request_for("lrmd_rsc_unregister", &format!("r{index}"), "", 0);
    }
    one.count("lrmd_op=\"lrmd_rsc_unregister\"", RESOURCES - 2);
    println!("crowd: all results received");
    // these recurring operations end with the daemon
    for index in RESOURCES - 2..RESOURCES {
        one.request_for("lrmd_rsc_cancel", &format!("r{index}"), "hang", 60_000);
    }
    one.count("lrmd_exec_op_status=\"1\"", 2);
    let last = format!("r{}", RESOURCES - 1);
    one.exec(&last, "hang", 60_000);
}
