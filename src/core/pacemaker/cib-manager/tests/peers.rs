//! Messages between one manager and its peers.

use core_cib::{CallOptions, Cib};
use core_cib_manager::{Action, Channel, ClientId, ClientIdentity, Envelope, Exit, Manager, Now, Setup, System};
use core_cib_model::values::DateTime;
use core_ipc::{Flags, TEXT_MAX, decode};
use core_types::Level;
use core_xml::{Document, Limits};
use std::time::Duration;
use test_doubles::AnySchema;

const CLIENT: ClientId = ClientId(1);
const NOW: Now = Now::at(Duration::from_secs(100));
const SYSTEM: System<'_> = System { now: NOW, local_time: DateTime::EPOCH, time_text: "now", host: &AnySchema };

fn parse(text: &str) -> Document {
    Document::parse(text, Limits::default()).unwrap()
}

/// Creates the manager of n1 with one client, `c-1`.
fn manager() -> Manager {
    manager_of(Cib::empty("none", 5, core_types::Release::OLDEST))
}

fn manager_of(cib: Cib) -> Manager {
    manager_in(cib, core_types::Release::OLDEST)
}

fn manager_in(cib: Cib, release: core_types::Release) -> Manager {
    let setup = Setup { host: "n1".into(), alone: false, user: "root".to_owned(), release };
    let mut manager = Manager::new(cib, None, setup, &DateTime::EPOCH);
    let identity = ClientIdentity {
        uuid: "c-1".to_owned(),
        user: "root".to_owned(),
        writer: true,
        channel: Channel::Local { pid: 1, trusted: true, buffer: 128 << 10 },
    };
    manager.connect(CLIENT, identity);
    manager
}

fn send_request(manager: &mut Manager, operation: &str, attributes: &str) {
    call(manager, operation, 7, 0, attributes);
}

/// Sends a client's call. Its message id equals the call's number.
fn call(manager: &mut Manager, operation: &str, number: i32, options: u32, attributes: &str) {
    let text = format!("<c t='cib' cib_op='{operation}' cib_callid='{number}' cib_callopt='{options}' {attributes}/>");
    manager.receive(CLIENT, Envelope { id: number, flags: Flags::empty() }, parse(&text), SYSTEM);
}

/// Returns the number and result of each call that the client received a reply to.
fn answered(manager: &mut Manager) -> Vec<(i32, i32)> {
    let answers = manager.take_actions().into_iter().filter_map(|action| {
        let bytes = match action {
            Action::Reply(_, bytes) => bytes,
            Action::Event(_, bytes) => bytes.to_vec(),
            _ => return None,
        };
        let message = decode(&bytes, TEXT_MAX).unwrap();
        let reply = parse(&message.text);
        let number = |name| reply.integer(reply.root(), name).unwrap();
        assert!(message.flags.contains(Flags::SERVER_EVENT) || message.id == number("cib_callid"));
        Some((number("cib_callid"), number("cib_rc")))
    });
    answers.collect()
}

/// Delivers the client's changes to their sender, as corosync does.
fn deliver(manager: &mut Manager, sent: &[String]) {
    for message in sent {
        manager.receive_from_peer("n1", parse(message.strip_prefix("all: ").expect("to all")), SYSTEM);
    }
}

fn at(seconds: u64) -> System<'static> {
    System {
        now: Now::at(Duration::from_secs(seconds)),
        local_time: DateTime::EPOCH,
        time_text: "now",
        host: &AnySchema,
    }
}

/// Returns the messages to peers and the client, and the way in which the manager ended.
fn output(manager: &mut Manager) -> Vec<String> {
    let texts = manager.take_actions().into_iter().filter_map(|action| match action {
        Action::Send(to, text) => Some(format!("{}: {text}", to.as_deref().unwrap_or("all"))),
        Action::Event(_, bytes) => Some(format!("client: {}", decode(&bytes, TEXT_MAX).unwrap().text)),
        Action::Exit(how) => Some(format!("{how:?}")),
        _ => None,
    });
    texts.collect()
}

fn receive_from_n2(manager: &mut Manager, text: &str) -> Vec<String> {
    manager.receive_from_peer("n2", parse(text), SYSTEM);
    output(manager)
}

/// Creates a patch between two epochs.
fn patch(from: u32, to: u32) -> String {
    let version = |name, epoch| format!("<{name} admin_epoch='0' epoch='{epoch}' num_updates='0'/>");
    format!(
        "<x t='cib' cib_op='cib_apply_diff' cib_callopt='0'><cib_calldata><diff format='2'><version>{}{}</version>\
         <change operation='modify' path='/cib'><change-list><change-attr name='epoch' operation='set' value='{to}'/>\
         </change-list><change-result><cib epoch='{to}' num_updates='0' admin_epoch='0'/></change-result></change>\
         </diff></cib_calldata></x>",
        version("source", from),
        version("target", to)
    )
}

#[test]
fn after_a_missed_patch_the_cib_is_requested_again_if_no_reply_comes() {
    let mut manager = manager();
    let request = ["all: <sync-me t=\"cib\" cib_op=\"cib_sync_one\" cib_delegated_from=\"n1\"/>"];
    assert_eq!(receive_from_n2(&mut manager, &patch(8, 9)), request);
    for _ in 0..5 {
        assert!(receive_from_n2(&mut manager, &patch(5, 6)).is_empty());
    }
    assert_eq!(receive_from_n2(&mut manager, &patch(8, 9)), request, "the reply was lost");
    let newer = "<x t='cib' cib_op='cib_replace' cib_update='true'><cib_calldata>\
                 <cib admin_epoch='0' epoch='8' num_updates='0'><configuration/><status/></cib></cib_calldata></x>";
    assert!(receive_from_n2(&mut manager, newer).is_empty());
    assert!(receive_from_n2(&mut manager, &patch(8, 9)).is_empty());
    let cib = manager.cib().document();
    assert_eq!(cib.attribute(cib.root(), "epoch"), Some("9"));
}

#[test]
fn since_3_0_4_a_forced_cib_is_taken_despite_fewer_updates_but_not_with_a_lower_epoch() {
    let whole = |is_forced: bool, epoch: u32, updates: u32| {
        format!(
            "<copy t='cib' cib_op='cib_replace' original_cib_op='cib_sync' cib_update='true' cib_force_replace='{is_forced}'>\
             <cib_calldata><cib admin_epoch='0' epoch='{epoch}' num_updates='{updates}'><configuration/><status/></cib>\
             </cib_calldata></copy>"
        )
    };
    for (release, is_forced, epoch, updates) in
        [("3.0.4", true, 8, "3"), ("3.0.4", false, 8, "7"), ("3.0.4", true, 7, "7"), ("3.0.3", true, 8, "7")]
    {
        let mut manager = manager_in(Cib::empty("none", 5, core_types::Release::OLDEST), release.parse().unwrap());
        receive_from_n2(&mut manager, &whole(false, 8, 7));
        receive_from_n2(&mut manager, &whole(is_forced, epoch, 3));
        let cib = manager.cib().document();
        assert_eq!(cib.attribute(cib.root(), "num_updates"), Some(updates), "{release}, {is_forced}, {epoch}");
    }
}

#[test]
fn the_primary_s_repair_is_taken_despite_fewer_updates_unless_the_cib_has_changed_since_the_ping() {
    let whole = |answered: &str, epoch: u32, updates: u32| {
        format!(
            "<copy t='cib' cib_op='cib_replace' original_cib_op='{answered}' cib_update='true'><cib_calldata>\
             <cib admin_epoch='0' epoch='{epoch}' num_updates='{updates}'><configuration/><status/></cib>\
             </cib_calldata></copy>"
        )
    };
    let (ping, change) = ("<ping t='cib' cib_op='ping' cib_ping_id='1'/>".to_owned(), whole("cib_sync", 8, 16));
    for (messages, expected) in [
        (vec![ping.clone(), whole("ping", 8, 14)], "14"),
        (vec![ping.clone(), change, whole("ping", 8, 14)], "16"),
        (vec![ping.clone(), whole("ping", 7, 14)], "15"),
        (vec![ping, whole("cib_sync", 8, 14)], "15"),
    ] {
        let mut manager = manager();
        receive_from_n2(&mut manager, &whole("cib_sync", 8, 15));
        for message in &messages {
            receive_from_n2(&mut manager, message);
        }
        let cib = manager.cib().document();
        assert_eq!(cib.attribute(cib.root(), "num_updates"), Some(expected), "{messages:?}");
    }
}

#[test]
fn the_primary_requests_no_cib() {
    let mut manager = manager();
    send_request(&mut manager, "cib_master", "");
    output(&mut manager);
    assert!(receive_from_n2(&mut manager, &patch(8, 9)).is_empty());
}

#[test]
fn the_cib_is_sent_to_the_requesting_peer_and_not_to_the_node_itself() {
    let mut manager = manager();
    let answer = receive_from_n2(&mut manager, "<sync-me t='cib' cib_op='cib_sync_one' cib_delegated_from='n2'/>");
    assert!(answer.len() == 1 && answer[0].starts_with("n2: <copy "), "{answer:?}");
    for attributes in [
        "cib_isreplyto=\"n2\" cib_op=\"cib_replace\" original_cib_op=\"cib_sync_one\" cib_update=\"true\"",
        "cib_delegated_from=\"n2\"",
        "<cib_calldata><cib ",
    ] {
        assert!(answer[0].contains(attributes), "{attributes}: {answer:?}");
    }
    manager.receive_from_peer("n1", parse("<sync-me t='cib' cib_op='cib_sync_one' cib_delegated_from='n1'/>"), SYSTEM);
    assert!(output(&mut manager).is_empty());
}

#[test]
fn the_primary_decides_upgrades_and_reports_refusals() {
    let request = "<x t='cib' cib_op='cib_upgrade' cib_callid='3' cib_callopt='0' cib_clientid='c-2' \
                   cib_delegated_from='n2'/>";
    let mut manager = manager();
    assert!(receive_from_n2(&mut manager, request).is_empty(), "only the primary handles it");
    send_request(&mut manager, "cib_master", "");
    output(&mut manager);
    assert_eq!(
        receive_from_n2(&mut manager, request),
        [
            "n2: <cib_process_upgrade_server t=\"cib\" cib_op=\"cib_upgrade\" cib_isreplyto=\"n2\" cib_upgrade_rc=\"-211\" \
          cib_delegated_from=\"n2\" cib_clientid=\"c-2\" cib_callopt=\"0\" cib_callid=\"3\"/>"
        ]
    );
    let refused = "<x t='cib' cib_op='cib_upgrade' cib_isreplyto='n1' cib_upgrade_rc='-211' cib_clientid='c-1' \
                   cib_callid='7' cib_callopt='0'/>";
    let output = receive_from_n2(&mut manager, refused);
    assert!(
        output.len() == 1 && output[0].starts_with("client: ") && output[0].contains("cib_rc=\"-211\""),
        "{output:?}"
    );
}

#[test]
fn reply_attributes_in_client_requests_are_removed() {
    let mut manager = manager();
    send_request(&mut manager, "cib_bump", "cib_isreplyto='n2' cib_delegated_from='n2'");
    let sent = output(&mut manager);
    assert!(sent.len() == 1 && sent[0].starts_with("all: "), "{sent:?}");
    assert!(sent[0].contains("cib_delegated_from=\"n1\"") && !sent[0].contains("cib_isreplyto"), "{sent:?}");
}

#[test]
fn queries_for_a_peer_are_forwarded_and_their_replies_returned() {
    let mut manager = manager();
    send_request(&mut manager, "cib_query", "cib_host='n2'");
    let sent = output(&mut manager);
    assert!(sent.len() == 1 && sent[0].starts_with("n2: ") && sent[0].contains("cib_clientid=\"c-1\""), "{sent:?}");
    let reply = "<cib-reply t='cib' cib_op='cib_query' cib_callid='7' cib_clientid='c-1' cib_callopt='0' cib_rc='0' \
                 cib_isreplyto='n1'/>";
    let output = receive_from_n2(&mut manager, reply);
    assert!(output.len() == 1 && output[0].starts_with("client: <cib-reply "), "{output:?}");
    assert!(receive_from_n2(&mut manager, &reply.replace("'c-1'", "'c-9'")).is_empty());
}

#[test]
fn a_shutdown_ends_with_an_acknowledgement_the_last_peer_or_a_timeout() {
    const LEAVING: &str = "all: <exit-notification t=\"cib\" cib_op=\"cib_shutdown_req\"/>";
    const ANSWER: &str = "<cib-reply t='cib' cib_op='cib_shutdown_req' cib_rc='0' cib_isreplyto='n1'/>";
    let leaving = || {
        let mut manager = manager();
        manager.shut_down(3, NOW);
        assert_eq!(output(&mut manager), [LEAVING]);
        manager
    };
    assert_eq!(receive_from_n2(&mut leaving(), ANSWER), [format!("{:?}", Exit::Done)]);
    let mut last = leaving();
    last.finish_shutdown_if_alone(2);
    assert!(output(&mut last).is_empty());
    last.finish_shutdown_if_alone(1);
    assert_eq!(output(&mut last), ["Done"]);
    let mut unacknowledged = leaving();
    let deadline = unacknowledged.deadline().unwrap();
    unacknowledged.tick(at(deadline - 1));
    assert!(output(&mut unacknowledged).is_empty());
    unacknowledged.tick(at(deadline));
    assert_eq!(output(&mut unacknowledged), ["Unanswered"]);
    let mut staying = manager();
    assert!(receive_from_n2(&mut staying, ANSWER).is_empty(), "there was no shutdown, and replies get no reply");
    let reply = receive_from_n2(&mut staying, "<exit-notification t='cib' cib_op='cib_shutdown_req'/>");
    assert!(reply.len() == 1 && reply[0].starts_with("n2: ") && reply[0].contains("cib_isreplyto=\"n2\""));
    staying.shut_down(1, NOW);
    assert_eq!(output(&mut staying), ["Done"]);
}

#[test]
fn queries_are_answered_after_earlier_changes_of_their_client() {
    let mut manager = manager();
    call(&mut manager, "cib_bump", 1, 0, "");
    call(&mut manager, "cib_bump", 2, 0, "");
    let sent = output(&mut manager);
    call(&mut manager, "cib_query", 3, 0, "");
    call(&mut manager, "cib_bump", 4, 0, "");
    assert!(answered(&mut manager).is_empty());
    // a client that blocks until it has its reply gets it immediately
    call(&mut manager, "cib_query", 5, 4096, "");
    assert_eq!(answered(&mut manager), [(5, 0)]);
    deliver(&mut manager, &sent[..1]);
    assert_eq!(answered(&mut manager), [(1, 0)]);
    deliver(&mut manager, &sent[1..]);
    assert_eq!(answered(&mut manager), [(2, 0), (3, 0)], "queries do not wait for later changes");
}

#[test]
fn a_query_waits_for_two_seconds_at_most() {
    let mut manager = manager();
    call(&mut manager, "cib_bump", 1, 0, "");
    call(&mut manager, "cib_query", 2, 0, "");
    answered(&mut manager);
    assert_eq!(manager.deadline(), Some(NOW.monotonic.as_secs() + 2));
    manager.tick(at(NOW.monotonic.as_secs() + 1));
    assert!(answered(&mut manager).is_empty());
    manager.tick(at(NOW.monotonic.as_secs() + 2));
    assert_eq!(answered(&mut manager), [(2, 0)]);
}

#[test]
fn queries_do_not_wait_for_changes_of_a_peer_s_cib_only() {
    let mut manager = manager();
    call(&mut manager, "cib_bump", 1, 0, "cib_host='n2'");
    call(&mut manager, "cib_query", 2, 0, "");
    assert_eq!(answered(&mut manager), [(2, 0)]);
}

#[test]
fn a_change_that_waits_long_for_corosync_gets_its_real_result() {
    for options in [0, 4096] {
        let mut manager = manager();
        call(&mut manager, "cib_bump", 1, options, "");
        let sent = output(&mut manager);
        manager.tick(at(NOW.monotonic.as_secs() + 600));
        assert_eq!(answered(&mut manager), []);

        deliver(&mut manager, &sent);
        assert_eq!(answered(&mut manager), [(1, 0)]);
    }
}

#[test]
fn replies_to_simultaneous_changes_carry_their_request_ids() {
    let mut manager = manager();
    call(&mut manager, "cib_bump", 1, 4096, "");
    call(&mut manager, "cib_bump", 2, 4096, "");
    let sent = output(&mut manager);
    deliver(&mut manager, &sent);
    assert_eq!(answered(&mut manager), [(1, 0), (2, 0)]);
}

#[test]
fn unknown_operations_from_peers_are_refused_by_the_named_node() {
    let mut manager = manager();
    let request = "<x t='cib' cib_op='cib_dance' cib_callid='3' cib_callopt='0' cib_clientid='c-2' cib_host='n1'/>";
    let output = receive_from_n2(&mut manager, request);
    assert!(output.len() == 1 && output[0].starts_with("n2: <cib-reply "), "{output:?}");
    assert!(output[0].contains("cib_rc=\"-22\" cib_isreplyto=\"n2\""), "{output:?}");
    assert!(receive_from_n2(&mut manager, &request.replace("cib_host='n1'", "")).is_empty(), "each host would answer");
    assert!(receive_from_n2(&mut manager, &output[0]["n2: ".len()..]).is_empty(), "a reply gets no reply");
}

#[test]
fn routine_messages_of_peers_cause_no_warning() {
    let mut manager = manager();
    manager.shut_down(3, NOW);
    let acknowledgement = "<cib-reply t='cib' cib_op='cib_shutdown_req' cib_rc='0' cib_isreplyto='n1'/>";
    let older_cib = "<x t='cib' cib_op='cib_replace' cib_update='true'><cib_calldata>\
                     <cib admin_epoch='0' epoch='1' num_updates='0'/></cib_calldata></x>";
    let conditional = format!(
        "<x t='cib' cib_op='cib_modify' cib_callopt='{}' cib_section='//node_state[@in_ccm]'><cib_calldata>\
         <node_state id='1'/></cib_calldata></x>",
        CallOptions::XPATH.bits()
    );
    for message in [older_cib, &conditional, acknowledgement, acknowledgement] {
        manager.receive_from_peer("n2", parse(message), SYSTEM);
        let is_warning =
            |action: &Action| matches!(action, Action::Log(line) if line.level as u8 <= Level::Warning as u8);
        let actions = manager.take_actions();
        assert!(!actions.iter().any(is_warning), "{actions:?}");
    }
}

#[test]
fn only_tools_wait_for_the_compression_of_a_long_reply() {
    for (name, waits) in [("cibadmin", true), ("crmd", false)] {
        let mut cib = Cib::empty("none", 5, core_types::Release::OLDEST).into_document();
        cib.set_attribute(cib.root(), "note", &"x".repeat(1 << 20));
        let mut manager = manager_of(Cib::new(cib).unwrap());
        let options = CallOptions::SYNC_CALL | CallOptions::SCOPE_LOCAL;
        call(&mut manager, "cib_query", 7, options.bits(), &format!("cib_clientname='{name}'"));
        let actions = manager.take_actions();
        assert_eq!(actions.iter().any(|action| matches!(action, Action::Compress(_))), waits, "{name}");
        assert_eq!(actions.iter().any(|action| matches!(action, Action::Reply(..))), !waits, "{name}");
    }
}

/// Creates a manager whose user `alice` may write everything, and has a `deny` rule that upstream skips.
fn manager_with_invalid_denial() -> Manager {
    let cib = "<cib validate-with='none' admin_epoch='0' epoch='5' num_updates='0'><configuration><crm_config>\
        <cluster_property_set id='s'><nvpair id='n' name='enable-acl' value='true'/></cluster_property_set></crm_config>\
        <acls><acl_role id='r'><acl_permission id='all' kind='write' xpath='/cib'/>\
        <acl_permission id='typo' kind='deny' xpath='/cib/configuration/acls/'/></acl_role>\
        <acl_target id='alice'><role id='r'/></acl_target></acls></configuration><status/></cib>";
    manager_of(Cib::new(parse(cib)).unwrap())
}

#[test]
fn a_change_that_an_invalid_rule_denies_reaches_no_peer() {
    let mut manager = manager_with_invalid_denial();
    send_request(&mut manager, "cib_bump", "cib_user='alice'");

    let sent = output(&mut manager);
    assert_eq!(sent.len(), 1, "{sent:?}");
    assert!(sent[0].contains("cib_rc=\"-13\""), "{sent:?}");
}

#[test]
fn a_change_that_upstream_has_admitted_is_performed_despite_an_invalid_rule() {
    let mut manager = manager_with_invalid_denial();
    receive_from_n2(&mut manager, "<x t='cib' cib_op='cib_bump' cib_user='alice' cib_delegated_from='n2'/>");

    send_request(&mut manager, "cib_query", "");
    let reply = output(&mut manager).concat();
    assert!(reply.contains(" epoch=\"6\""), "{reply}");
}
