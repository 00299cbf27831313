//! One test for each behaviour.

use super::*;

/// Returns the last message that contains this text.
fn last(sim: &Simulation, part: &str) -> String {
    let found = sim.received.iter().rev().find(|(_, text)| text.contains(part));
    found.map_or_else(|| panic!("no message contains {part}"), |(_, text)| text.clone())
}

fn killed(signal: i32, name: &str) -> ProcessExit {
    ProcessExit { signal: Some((signal, name.to_owned())), ..ProcessExit::default() }
}

#[test]
fn notifications_contain_all_fields_of_a_result() {
    let mut sim = Simulation::ready();
    sim.advance(500);
    let call = sim.exec("r", "start", 0, "lrmd_timeout=\"20000\" lrmd_rsc_userdata_str=\"7:1:0:u\"");
    assert_eq!(sim.running(), ["start"]);
    sim.advance(1500);
    let stderr = "x\nocf-exit-reason:no disk\n".to_owned();
    sim.end("start", ProcessExit { code: Some(5), stderr, stdout: "out".to_owned(), ..ProcessExit::default() });
    let expected = format!(
        "<lrmd_notify lrmd_origin=\"send_cmd_complete_notify\" lrmd_timeout=\"20000\" lrmd_rsc_interval=\"0\" \
         lrmd_rsc_start_delay=\"0\" lrmd_exec_rc=\"5\" lrmd_exec_op_status=\"0\" lrmd_callid=\"{call}\" lrmd_rsc_deleted=\"0\" \
         lrmd_run_time=\"1000010\" lrmd_rcchange_time=\"1000012\" lrmd_exec_time=\"1500\" lrmd_queue_time=\"0\" \
         lrmd_op=\"lrmd_rsc_exec\" lrmd_rsc_id=\"r\" lrmd_rsc_action=\"start\" lrmd_rsc_userdata_str=\"7:1:0:u\" \
         lrmd_rsc_exit_reason=\"no disk\" lrmd_rsc_output=\"x\\nocf-exit-reason:no disk\\n\"><attributes/></lrmd_notify>"
    );
    assert_eq!(last(&sim, "lrmd_notify"), expected);
    assert!(
        sim.log.contains(&format!(
            "r start (call {call}, PID 100) exited with status 5 (no disk) (execution time 1.500s)"
        ))
    );
}

#[test]
fn operations_of_one_resource_run_in_sequence_and_others_in_parallel() {
    let mut sim = Simulation::ready();
    sim.register("s");
    sim.exec("r", "start", 0, "");
    sim.exec("r", "promote", 0, "");
    sim.exec("s", "notify", 0, "");
    assert_eq!(sim.running(), ["start", "notify"]);
    sim.advance(100);
    sim.exit("start", 0);
    assert_eq!(sim.running(), ["promote", "notify"]);
    sim.exit("promote", 0);
    assert_eq!(value(&last(&sim, "promote"), "lrmd_queue_time"), "100");
}

#[test]
fn a_start_delay_delays_later_operations_until_its_end_or_cancellation() {
    for cancel in [false, true] {
        let mut sim = Simulation::ready();
        sim.exec("r", "start", 0, "lrmd_rsc_start_delay=\"300\"");
        sim.exec("r", "stop", 0, "");
        sim.advance(299);
        assert!(sim.running().is_empty());
        if cancel {
            assert_eq!(sim.cancel("r", "start", 0), 0);
            assert_eq!(sim.running(), ["stop"]);
        } else {
            sim.advance(1);
            assert_eq!(sim.running(), ["start"]);
        }
    }
}

#[test]
fn recurring_operations_are_repeated_an_interval_after_their_end() {
    let mut sim = Simulation::ready();
    sim.exec("r", "monitor", 1000, "");
    sim.advance(50);
    sim.exit("monitor", 0);
    sim.advance(999);
    assert!(sim.running().is_empty());
    sim.advance(1);
    assert_eq!(sim.running(), ["monitor"]);
    sim.received.clear();
    sim.exit("monitor", 7);
    let notice = last(&sim, "lrmd_notify");
    let times = ["lrmd_run_time", "lrmd_exec_time", "lrmd_queue_time", "lrmd_rcchange_time"];
    assert_eq!(times.map(|name| value(&notice, name)), ["0", "0", "0", "1000011"], "{notice}");
    let list = "<lrmd_rsc lrmd_rsc_id=\"r\"><lrmd_rsc_op lrmd_rsc_action=\"monitor\" lrmd_rsc_interval=\"1000\" lrmd_timeout=\"0\"/></lrmd_rsc>";
    sim.request(ONE, "lrmd_get_recurring", "", "lrmd_rsc_id=\"r\"/>");
    assert!(last(&sim, "lrmd_reply").contains(list));
}

#[test]
fn recurring_monitors_and_requested_operations_run_in_sequence() {
    let mut sim = Simulation::ready();
    sim.exec("r", "monitor", 1000, "");
    sim.exit("monitor", 0);
    sim.advance(1000);
    sim.exec("r", "promote", 0, "");
    assert_eq!(sim.running(), ["monitor"]);
    sim.exit("monitor", 0);
    assert_eq!(sim.running(), ["promote"]);
    sim.advance(2000);
    assert_eq!(sim.running(), ["promote"]);
    sim.exit("promote", 0);
    assert_eq!(sim.running(), ["monitor"]);
}

#[test]
fn recurring_operations_can_be_cancelled_in_every_state() {
    let mut sim = Simulation::ready();
    sim.exec("r", "start", 0, "");
    sim.exec("r", "monitor", 1000, "");
    assert_eq!(sim.cancel("r", "monitor", 1000), 0, "pending");
    assert_eq!(sim.cancel("r", "monitor", 1000), -95);
    assert_eq!(sim.cancel("r", "start", 0), -95, "not recurring");
    sim.exit("start", 0);
    assert!(sim.running().is_empty());
    sim.exec("r", "monitor", 1000, "");
    sim.exit("monitor", 0);
    sim.notices(ONE);
    assert_eq!(sim.cancel("r", "monitor", 1000), 0, "between two runs");
    assert_eq!(sim.notices(ONE), ["monitor 8 0 1", "reply 0"]);
    let call = sim.exec("r", "monitor", 1000, "");
    sim.notices(ONE);
    assert_eq!(sim.cancel("r", "monitor", 1000), 0, "running");
    assert_eq!(sim.cancel("r", "monitor", 1000), -95);
    assert_eq!(sim.processes.values().next().unwrap().killed, Some(true));
    sim.exec("r", "start", 0, "");
    assert_eq!(sim.running(), ["monitor"], "the killed process has not ended yet");
    sim.notices(ONE);
    sim.end("monitor", killed(9, "Killed"));
    assert_eq!(sim.notices(ONE), [format!("monitor {call} 0 1")]);
    assert_eq!(sim.running(), ["start"]);
    assert_eq!(sim.cancel("x", "monitor", 1000), -19);
}

#[test]
fn repeated_requests_replace_a_recurring_operation() {
    let mut sim = Simulation::ready();
    sim.exec("r", "monitor", 1000, "lrmd_rsc_userdata_str=\"a\"");
    sim.exit("monitor", 0);
    let call = sim.exec("r", "Monitor", 1000, "lrmd_rsc_userdata_str=\"b\"");
    assert_eq!(sim.running(), ["monitor"], "immediately");
    sim.exec("r", "monitor", 2000, "");
    sim.exit("monitor", 0);
    let notice = last(&sim, "lrmd_rsc_userdata_str=\"b\"");
    assert_eq!(value(&notice, "lrmd_callid"), call.to_string());
    assert_eq!(sim.running(), ["monitor"], "another interval is another operation");
}

#[test]
fn a_stop_cancels_recurring_operations() {
    let mut sim = Simulation::ready();
    sim.exec("r", "monitor", 1000, "");
    sim.exit("monitor", 0);
    sim.exec("r", "monitor", 2000, "");
    sim.notices(ONE);
    let call = sim.exec("r", "stop", 0, "");
    assert_eq!(sim.notices(ONE), ["monitor 3 0 1".to_owned(), format!("reply {call}")]);
    sim.end("monitor", killed(9, "Killed"));
    assert_eq!(sim.running(), ["stop"]);
    sim.exit("stop", 0);
    assert_eq!(sim.notices(ONE), ["monitor 4 0 1".to_owned(), format!("stop {call} 0 0")]);
    sim.advance(10_000);
    assert!(sim.running().is_empty());
}

#[test]
fn agents_are_killed_with_their_group_after_the_timeout() {
    for (parameters, group) in [("", true), ("<attributes CRM_meta_on_fail=\"block\"/>", false)] {
        let mut sim = Simulation::ready();
        let resource =
            format!("lrmd_rsc_id=\"r\" lrmd_rsc_action=\"start\" lrmd_timeout=\"2500\">{parameters}</lrmd_rsc>");
        sim.request(ONE, "lrmd_rsc_exec", "", &resource);
        sim.advance(2499);
        assert_eq!(sim.processes.values().next().unwrap().killed, None);
        sim.advance(1);
        assert_eq!(sim.processes.values().next().unwrap().killed, Some(group));
        sim.advance(5000);
        assert!(sim.log.iter().any(|line| line == "r_start_0 process (PID 100) will not die!"));
        sim.end("start", killed(9, "Killed"));
        let notice = last(&sim, "lrmd_notify");
        assert_eq!(value(&notice, "lrmd_exec_rc"), "1");
        assert_eq!(value(&notice, "lrmd_exec_op_status"), "2");
        assert_eq!(value(&notice, "lrmd_rsc_exit_reason"), "Resource agent did not complete within 2.500s");
    }
}

#[test]
fn exit_codes_are_used_even_after_the_timeout() {
    let mut sim = Simulation::ready();
    sim.exec("r", "start", 0, "lrmd_timeout=\"100\"");
    sim.advance(100);
    sim.exit("start", 0);
    let notice = last(&sim, "lrmd_notify");
    assert_eq!(value(&notice, "lrmd_exec_rc"), "0");
    assert_eq!(value(&notice, "lrmd_exec_op_status"), "0");
}

#[test]
fn the_exit_reason_contains_the_name_of_a_signal() {
    let mut sim = Simulation::ready();
    sim.exec("r", "start", 0, "");
    sim.end("start", killed(11, "Segmentation fault"));
    let notice = last(&sim, "lrmd_notify");
    assert_eq!(value(&notice, "lrmd_rsc_exit_reason"), "Resource agent interrupted by Segmentation fault signal");
    assert_eq!(value(&notice, "lrmd_exec_rc"), "1");
    assert_eq!(value(&notice, "lrmd_exec_op_status"), "4");
}

#[test]
fn removing_a_resource_cancels_pending_and_recurring_operations() {
    let mut sim = Simulation::ready();
    sim.exec("r", "monitor", 1000, "");
    sim.exit("monitor", 0);
    sim.exec("r", "start", 0, "");
    sim.exec("r", "promote", 0, "");
    sim.notices(ONE);
    assert_eq!(sim.unregister("r"), -115);
    let first = ["promote 5 0 1 deleted", "monitor 3 0 1 deleted", "reply -115", "lrmd_rsc_unregister -115"];
    assert_eq!(sim.notices(ONE), first);
    assert_eq!(sim.unregister("r"), 0);
    assert_eq!(sim.exec("r", "stop", 0, ""), -19);
    sim.register("r");
    sim.exec("r", "stop", 0, "");
    assert_eq!(sim.running(), ["start"], "its process delays a new resource of the same name");
    sim.notices(ONE);
    sim.exit("start", 0);
    assert_eq!(sim.notices(ONE), ["start 4 0 0"], "the name is registered again");
    assert_eq!(sim.running(), ["stop"]);
}

#[test]
fn the_removal_of_a_resource_is_reported_after_its_last_process() {
    let mut sim = Simulation::ready();
    sim.exec("r", "monitor", 1000, "");
    sim.notices(ONE);
    assert_eq!(sim.unregister("r"), -115);
    assert_eq!(sim.notices(ONE), ["reply -115"]);
    sim.end("monitor", killed(9, "Killed"));
    assert_eq!(sim.notices(ONE), ["monitor 3 0 1 deleted", "lrmd_rsc_unregister -115"]);
}

#[test]
fn call_options_select_the_recipients_of_results() {
    let mut sim = Simulation::ready();
    sim.connect(OTHER, true);
    sim.executor.connect(ClientId(3), ClientIdentity { uuid: String::new(), pid: 1, privileged: true });
    sim.exec("r", "start", 0, "");
    sim.exit("start", 0);
    assert_eq!(sim.received.iter().filter(|(to, _)| *to == ClientId(3)).count(), 0, "it has sent no request yet");
    assert_eq!(sim.notices(OTHER).last().unwrap(), "start 4 0 0");
    sim.exec_as(OTHER, "lrmd_callopt=\"2\"", "r", "start", 0, "");
    sim.exit("start", 0);
    assert_eq!(sim.received.iter().filter(|(to, _)| *to == ONE).count(), 0);
    assert_eq!(sim.notices(OTHER), ["reply 5", "start 5 0 0"]);
    sim.exec_as(ONE, "lrmd_callopt=\"4\"", "r", "monitor", 1000, "");
    let mut notices = Vec::new();
    for code in [0, 0, 7, 7, 0] {
        sim.exit("monitor", code);
        sim.advance(1000);
        notices.extend(sim.notices(OTHER));
    }
    assert_eq!(notices, ["monitor 6 0 0", "monitor 6 7 0", "monitor 6 0 0"]);
}

#[test]
fn unprivileged_clients_may_only_sign_on_and_poke() {
    let mut sim = Simulation::ready();
    sim.connect(OTHER, false);
    let resource = "lrmd_rsc_id=\"r\" lrmd_rsc_action=\"start\"/>";
    for operation in [
        "lrmd_rsc_register",
        "lrmd_rsc_info",
        "lrmd_rsc_unregister",
        "lrmd_rsc_exec",
        "lrmd_rsc_cancel",
        "lrmd_get_recurring",
        "lrmd_alert_exec",
        "ipc_fwd",
    ] {
        assert_eq!(sim.request(OTHER, operation, "", resource), Some(-13), "{operation}");
    }
    assert_eq!(sim.request(OTHER, "lrmd_check", "", resource), None);
    assert_eq!(sim.request(OTHER, "lrmd_rsc_poke", "", ""), Some(0));
    assert_eq!(sim.notices(ONE).last().unwrap(), "lrmd_rsc_poke 0");
    assert!(sim.running().is_empty());
}

#[test]
fn versions_are_negotiated_and_proxies_refused() {
    let mut sim = Simulation::ready();
    for (attributes, code) in [
        ("", -71),
        ("lrmd_protocol_version=\"0.9\"", -71),
        ("lrmd_protocol_version=\"1.0\"", 0),
        ("lrmd_protocol_version=\"2\"", 0),
        ("lrmd_protocol_version=\"1.1\" lrmd_is_ipc_provider=\"true\"", -93),
    ] {
        assert_eq!(sim.request(ONE, "register", attributes, ""), Some(code), "{attributes}");
    }
    let reply = last(&sim, "lrmd_reply");
    assert_eq!(
        ["lrmd_op", "lrmd_clientid", "lrmd_protocol_version"].map(|name| value(&reply, name)),
        ["register", "uuid-1", "1.1"]
    );
    assert_eq!(sim.request(ONE, "nonsense", "", ""), Some(-95));
}

#[test]
fn recurring_operations_end_with_their_client_if_registered_so() {
    let mut sim = Simulation::ready();
    sim.connect(OTHER, true);
    let resource = "lrmd_rsc_id=\"s\" lrmd_class=\"ocf\" lrmd_provider=\"p\" lrmd_type=\"Agent\"/>";
    sim.request(ONE, "lrmd_rsc_register", "lrmd_callopt=\"3\"", resource);
    for name in ["r", "s"] {
        sim.exec_as(OTHER, "", name, "monitor", 1000, "");
        sim.exit("monitor", 0);
        sim.exec_as(ONE, "", name, "monitor", 2000, "");
        sim.exit("monitor", 0);
    }
    sim.notices(ONE);
    sim.executor.disconnect(OTHER, sim.now());
    sim.run_actions();
    assert_eq!(sim.notices(ONE), ["monitor 7 0 1"]);
    sim.advance(2000);
    assert_eq!(sim.running().len(), 2, "{:?}", sim.processes);
}

#[test]
fn operations_of_missing_agents_fail_and_do_not_recur() {
    let mut sim = Simulation::ready();
    let resource = "lrmd_rsc_id=\"m\" lrmd_class=\"ocf\" lrmd_provider=\"p\" lrmd_type=\"Missing\"/>";
    sim.request(ONE, "lrmd_rsc_register", "", resource);
    sim.notices(ONE);
    let call = sim.exec("m", "monitor", 1000, "");
    let notice = last(&sim, "lrmd_notify");
    assert_eq!(value(&notice, "lrmd_rsc_exit_reason"), "Missing: No such file or directory");
    assert_eq!(sim.notices(ONE), [format!("reply {call}"), format!("monitor {call} 5 7")]);
    assert_eq!(sim.executor.next_timer(), None);
    assert_eq!(sim.cancel("m", "monitor", 1000), -95);
    sim.exec("m", "start", 0, "");
    assert_eq!(sim.notices(ONE).last().unwrap(), "start 6 5 7");
    let script = "lrmd_rsc_id=\"l\" lrmd_class=\"lsb\" lrmd_type=\"Missing\"/>";
    sim.request(ONE, "lrmd_rsc_register", "", script);
    sim.exec("l", "monitor", 1000, "");
    let notice = last(&sim, "lrmd_exec_rc");
    assert_eq!(value(&notice, "lrmd_rsc_exit_reason"), "/etc/init.d/Missing: No such file or directory");
    assert_eq!(sim.notices(ONE).last().unwrap(), "monitor 8 5 7");
    sim.advance(1000);
    assert_eq!(sim.notices(ONE), ["monitor 8 5 7"], "the search for a script is repeated");
}

#[test]
fn registrations_are_stored_and_returned() {
    let mut sim = Simulation::ready();
    sim.register("r");
    assert!(sim.log.contains(&"Ignoring duplicate registration of 'r'".to_owned()));
    sim.request(ONE, "lrmd_rsc_info", "", "lrmd_rsc_id=\"r\"/>");
    let names = ["lrmd_rsc_id", "lrmd_class", "lrmd_provider", "lrmd_type"];
    assert_eq!(names.map(|name| value(&last(&sim, "get_rsc_info"), name).to_owned()), ["r", "ocf", "p", "Agent"]);
    assert_eq!(sim.request(ONE, "lrmd_rsc_info", "", "lrmd_rsc_id=\"x\"/>"), Some(-19));
    assert_eq!(sim.request(ONE, "lrmd_rsc_register", "", ""), Some(-22));
    assert_eq!(sim.request(ONE, "lrmd_rsc_exec", "", ""), Some(-22));
    assert_eq!(sim.request(ONE, "lrmd_rsc_unregister", "", ""), Some(-19));
}

#[test]
fn a_shutdown_kills_recurring_operations_only() {
    let mut sim = Simulation::ready();
    sim.register("s");
    sim.exec("r", "monitor", 1000, "");
    sim.exec("s", "start", 0, "");
    sim.exec("s", "promote", 0, "");
    sim.received.clear();
    sim.executor.shut_down(sim.now());
    sim.run_actions();
    let killed: Vec<(&str, Option<bool>)> =
        sim.processes.values().map(|process| (process.action(), process.killed)).collect();
    assert_eq!(killed, [("monitor", Some(true)), ("start", None)]);
    assert!(sim.received.is_empty());
}

#[test]
fn an_agent_cannot_fill_the_log() {
    let mut sim = Simulation::ready();
    sim.exec("r", "start", 0, "");
    let stderr = format!("{}\n", "é".repeat(10_000)).repeat(2000);
    sim.end("start", ProcessExit { code: Some(0), stderr, ..ProcessExit::default() });
    let lines: Vec<&String> = sim.log.iter().filter(|line| line.contains("error output")).collect();
    assert_eq!(lines.len(), 1000);
    assert!(lines[0].chars().count() < 700);
}

#[test]
fn a_monitor_that_could_not_run_is_tried_again_when_it_is_requested_again() {
    let mut sim = Simulation::ready();
    sim.request(
        ONE,
        "lrmd_rsc_register",
        "",
        "lrmd_rsc_id='m' lrmd_class='ocf' lrmd_provider='p' lrmd_type='Missing'/>",
    );
    sim.exec("m", "monitor", 1000, "");
    sim.notices(ONE);

    let call = sim.exec("m", "monitor", 1000, "");
    assert_eq!(sim.notices(ONE), [format!("reply {call}"), format!("monitor {call} 5 7")]);
    assert_eq!(sim.executor.operations.len(), 1);
}

#[test]
fn a_monitor_that_is_requested_again_gets_the_new_parameters_and_timeout() {
    let mut sim = Simulation::ready();
    let monitor = |port: u32, timeout: u32| {
        format!(
            "lrmd_rsc_id='r' lrmd_rsc_action='monitor' lrmd_rsc_interval='60000' lrmd_timeout='{timeout}'>\
             <attributes port='{port}'/></lrmd_rsc>"
        )
    };
    sim.request(ONE, "lrmd_rsc_exec", "", &monitor(80, 1000));
    sim.exit("monitor", 0);
    sim.request(ONE, "lrmd_rsc_exec", "", &monitor(443, 5000));
    sim.advance(4999);

    let process = sim.processes.values().next().unwrap();
    assert!(process.invocation.environment.iter().any(|(name, value)| name == "OCF_RESKEY_port" && value == "443"));
    assert_eq!(process.killed, None);
}

#[test]
fn unprivileged_clients_get_no_results() {
    let mut sim = Simulation::ready();
    sim.connect(OTHER, false);
    let resource = "lrmd_rsc_id=\"r\" lrmd_rsc_action=\"start\"><attributes pin=\"hidden\"/></lrmd_rsc>";
    sim.request(ONE, "lrmd_rsc_exec", "", resource);
    sim.exit("start", 0);

    let informed: Vec<_> = sim.received.iter().filter(|(_, text)| text.contains("hidden")).map(|(to, _)| *to).collect();
    assert_eq!(informed, [ONE]);
}
