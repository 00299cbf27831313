//! Messages of clients: replies, notifications and writes to disk.

use core_cib::{CallOptions, Cib, CibError};
use core_cib_manager::{Action, Channel, ClientId, ClientIdentity, Envelope, Manager, Now, Setup, System};
use core_cib_model::values::DateTime;
use core_ipc::{Flags, StreamDecoder, TEXT_MAX, decode};
use core_xml::{Document, Limits};
use std::time::Duration;
use test_doubles::AnySchema;

struct Table {
    manager: Manager,
    seconds: u64,
}

const ONE: ClientId = ClientId(1);
const OTHER: ClientId = ClientId(2);
const READER: ClientId = ClientId(3);
/// A client on another host.
const REMOTE: ClientId = ClientId(4);
const CLIENTS: [(ClientId, &str, bool); 3] = [(ONE, "root", true), (OTHER, "alice", true), (READER, "root", false)];
const RESPONSE: Flags = Flags::CLIENT_RESPONSE;

impl Table {
    fn new() -> Table {
        let setup = Setup {
            host: "localhost".into(),
            alone: true,
            user: "hacluster".to_owned(),
            release: core_types::Release::OLDEST,
        };
        let mut manager =
            Manager::new(Cib::empty("none", 0, core_types::Release::OLDEST), None, setup, &DateTime::EPOCH);
        for (id, user, writer) in CLIENTS {
            let identity = ClientIdentity {
                uuid: format!("uuid-{}", id.0),
                user: user.to_owned(),
                writer,
                channel: Channel::Local { pid: 7, trusted: user == "root", buffer: 128 << 10 },
            };
            manager.connect(id, identity);
        }
        let channel = Channel::Remote { name: None };
        manager.connect(
            REMOTE,
            ClientIdentity { uuid: "uuid-4".to_owned(), user: "bob".to_owned(), writer: true, channel },
        );
        Table { manager, seconds: 100 }
    }

    fn send(&mut self, from: ClientId, id: i32, flags: Flags, text: &str) -> Vec<Action> {
        let request = Document::parse(text, Limits::any_width()).unwrap();
        let now = Now::at(Duration::from_secs(self.seconds));
        self.manager.receive(
            from,
            Envelope { id, flags },
            request,
            System { now, local_time: DateTime::EPOCH, time_text: "now", host: &AnySchema },
        );
        self.manager.take_actions()
    }

    /// Sends a message from the client on another host.
    fn send_remotely(&mut self, text: &str) -> Vec<Action> {
        let request = Document::parse(text, Limits::default()).unwrap();
        let now = Now::at(Duration::from_secs(self.seconds));
        self.manager.receive_remote(
            REMOTE,
            request,
            System { now, local_time: DateTime::EPOCH, time_text: "now", host: &AnySchema },
        );
        self.manager.take_actions()
    }

    /// Sends a synchronous request as libcib does, and returns the reply.
    fn request(&mut self, from: ClientId, operation: &str, attributes: &str, data: &str) -> String {
        self.request_text(from, &command(operation, 4096, attributes, data))
    }

    /// Sends a request without data and returns the reply.
    fn request_with(&mut self, from: ClientId, operation: &str, options: u32, attributes: &str) -> String {
        self.request_text(from, &command(operation, options, attributes, ""))
    }

    fn request_text(&mut self, from: ClientId, text: &str) -> String {
        let actions = self.send(from, 9, RESPONSE, text);
        let replies = received(&actions, from);
        assert_eq!(replies.len(), 1, "{actions:?}");
        replies[0].clone()
    }
}

fn command(operation: &str, options: u32, attributes: &str, data: &str) -> String {
    format!(
        "<cib_command t=\"cib\" cib_op=\"{operation}\" cib_callid=\"5\" cib_callopt=\"{options}\" {attributes}>\
         <cib_calldata>{data}</cib_calldata></cib_command>"
    )
}

/// Returns what a client received: `reply ID flags text`, `event flags text`, or `remote text` on another host.
fn received(actions: &[Action], client: ClientId) -> Vec<String> {
    let texts = actions.iter().filter_map(|action| match action {
        Action::Reply(to, bytes) if *to == client => {
            let message = decode(bytes, TEXT_MAX).unwrap();
            Some(format!("reply {} {:x} {}", message.id, message.flags.bits(), message.text))
        }
        Action::Event(to, bytes) if *to == client => {
            let message = decode(bytes, TEXT_MAX).unwrap();
            Some(format!("event {:x} {}", message.flags.bits(), message.text))
        }
        Action::Remote(to, bytes) if *to == client => {
            let mut incoming = StreamDecoder::default();
            incoming.push(bytes);
            Some(format!("remote {}", incoming.next_text().unwrap().expect("a complete message")))
        }
        _ => None,
    });
    texts.collect()
}

fn writes(actions: &[Action]) -> usize {
    actions.iter().filter(|action| matches!(action, Action::Write(_))).count()
}

const PRIMITIVE: &str = "<primitive id=\"a\" class=\"ocf\" type=\"Dummy\"/>";

#[test]
fn a_client_registers_and_receives_its_id() {
    let mut table = Table::new();
    let hello = "<cib_command t=\"cib\" cib_op=\"register\" cib_clientname=\"cibadmin\" cib_callopt=\"4096\"/>";
    let actions = table.send(ONE, 3, RESPONSE, hello);
    let welcome = "<cib_common_callback_worker cib_op=\"register\" cib_clientid=\"uuid-1\"/>";
    assert_eq!(received(&actions, ONE), [format!("reply 3 20200 {welcome}")]);
    assert_eq!(table.manager.name_of(ONE), Some("cibadmin"));
    assert_eq!(table.send(OTHER, 4, Flags::empty(), hello).len(), 0);
}

#[test]
fn only_daemons_of_root_get_a_larger_event_queue() {
    let mut table = Table::new();
    let hello = "<cib_command cib_op=\"register\" cib_clientname=\"crmd\"/>";
    assert!(matches!(table.send(ONE, 1, RESPONSE, hello)[0], Action::QueueLimit(ONE, 500)));
    assert!(!matches!(table.send(OTHER, 1, RESPONSE, hello)[0], Action::QueueLimit(..)));
}

#[test]
fn synchronous_requests_get_a_reply_and_others_an_event() {
    let mut table = Table::new();
    let reply = table.request(ONE, "cib_query", "cib_section=\"resources\"", "");
    let expected = "reply 9 20000 <cib-reply t=\"cib\" cib_op=\"cib_query\" cib_callid=\"5\" cib_clientid=\"uuid-1\" \
                    cib_callopt=\"4096\" cib_rc=\"0\"><cib_calldata><resources/></cib_calldata></cib-reply>";
    assert_eq!(reply, expected);
    let actions = table.send(ONE, 10, Flags::empty(), &command("cib_query", 0, "cib_section=\"nodes\"", ""));
    assert!(received(&actions, ONE)[0].starts_with("event 30000 <cib-reply"), "{actions:?}");
    let actions = table.send(ONE, 10, Flags::empty(), &command("cib_query", 0x10, "", ""));
    assert!(received(&actions, ONE).is_empty());
}

#[test]
fn subscribers_are_notified_of_changes() {
    let mut table = Table::new();
    let subscribe = |on: u8, kind: &str| {
        format!("<cib-callback cib_op=\"cib_notify\" cib_notify_type=\"{kind}\" cib_notify_activate=\"{on}\"/>")
    };
    let ack = |status: u8| {
        format!("reply 1 20200 <ack function=\"cib_common_callback_worker\" line=\"199\" status=\"{status}\"/>")
    };
    let actions = table.send(OTHER, 1, RESPONSE, &subscribe(1, "cib_diff_notify"));
    assert_eq!(received(&actions, OTHER), [ack(0)]);
    let actions = table.send(OTHER, 1, RESPONSE, &subscribe(1, "no_such_notify"));
    assert_eq!(received(&actions, OTHER), [ack(2)]);

    let create = command("cib_create", 4096, "cib_section=\"resources\"", PRIMITIVE);
    let actions = table.send(ONE, 2, RESPONSE, &create);
    let events = received(&actions, OTHER);
    assert_eq!(events.len(), 1);
    let start = "event 10000 <notify t=\"cib_notify\" subt=\"cib_diff_notify\" cib_op=\"cib_create\" cib_rc=\"0\" \
                 cib_clientid=\"uuid-1\" cib_clientname=\"7\" cib_callid=\"5\" src=\"localhost\" cib_object_type=\"primitive\"><cib_generation><generation_tuple ";
    assert!(events[0].starts_with(start), "{}", events[0]);
    assert!(events[0].contains("<cib_update_result><diff format=\"2\" digest="), "{}", events[0]);
    assert_eq!(writes(&actions), 1);
    let order = actions.iter().position(|action| matches!(action, Action::Event(..)));
    assert!(
        order < actions.iter().position(|action| matches!(action, Action::Reply(..))),
        "the event must precede the reply"
    );

    table.send(OTHER, 1, RESPONSE, &subscribe(0, "cib_diff_notify"));
    let delete = command("cib_delete", 4096, "cib_section=\"resources\"", PRIMITIVE);
    assert!(received(&table.send(ONE, 2, RESPONSE, &delete), OTHER).is_empty());
}

#[test]
fn patches_carry_a_digest_once_a_minute() {
    let mut table = Table::new();
    table.send(
        OTHER,
        1,
        RESPONSE,
        "<c cib_op=\"cib_notify\" cib_notify_type=\"cib_diff_notify\" cib_notify_activate=\"1\"/>",
    );
    let mut bump = |seconds| {
        table.seconds = seconds;
        let actions = table.send(ONE, 2, RESPONSE, &command("cib_bump", 4096, "", ""));
        received(&actions, OTHER)[0].contains("digest=")
    };
    assert_eq!([bump(100), bump(101), bump(160), bump(161), bump(162)], [true, false, false, true, false]);
}

#[test]
fn replaced_sections_are_reported_if_changed_and_always_written() {
    let mut table = Table::new();
    table.send(
        OTHER,
        1,
        RESPONSE,
        "<c cib_op=\"cib_notify\" cib_notify_type=\"cib_refresh_notify\" cib_notify_activate=\"1\"/>",
    );
    let nodes = "<nodes><node id=\"1\" uname=\"one\"/></nodes>";
    let actions = table.send(ONE, 2, RESPONSE, &command("cib_replace", 4096, "cib_section=\"nodes\"", nodes));
    assert!(received(&actions, OTHER)[0].contains("cib_change_section=\"1\""), "{actions:?}");
    let actions = table.send(ONE, 2, RESPONSE, &command("cib_replace", 4096, "cib_section=\"nodes\"", nodes));
    assert_eq!(received(&actions, OTHER).len(), 0);
    assert_eq!(writes(&actions), 1);
    let actions = table.send(ONE, 2, RESPONSE, &command("cib_erase", 4096, "", ""));
    assert!(received(&actions, OTHER)[0].contains("cib_change_section=\"7\""), "{actions:?}");
}

#[test]
fn status_changes_are_made_in_place_and_not_written() {
    let mut table = Table::new();
    let state = "<node_state id=\"1\" uname=\"one\"/>";
    let text = command("cib_modify", 4096 | 8, "cib_section=\"status\"", state);
    let actions = table.send(ONE, 2, RESPONSE, &text);
    let options = 4096 | 8 | 0x4000;
    assert!(received(&actions, ONE)[0].contains(&format!("cib_callopt=\"{options}\" cib_rc=\"0\"")), "{actions:?}");
    assert_eq!(writes(&actions), 0);
}

#[test]
fn a_dry_run_changes_nothing() {
    let mut table = Table::new();
    let before = table.request(ONE, "cib_query", "", "");
    let text = command("cib_create", 4096 | 0x200, "cib_section=\"resources\"", PRIMITIVE);
    let actions = table.send(ONE, 9, RESPONSE, &text);
    assert!(received(&actions, ONE)[0].contains("cib_rc=\"0\""));
    assert_eq!(writes(&actions), 0);
    assert_eq!(table.request(ONE, "cib_query", "", ""), before);
}

#[test]
fn failed_requests_return_the_reason_and_change_nothing() {
    let mut table = Table::new();
    table.request(ONE, "cib_create", "cib_section=\"resources\"", PRIMITIVE);
    let before = table.request(ONE, "cib_query", "", "");
    let reply = table.request(ONE, "cib_create", "cib_section=\"resources\"", PRIMITIVE);
    assert!(reply.contains("cib_rc=\"-17\"><cib_calldata><failed><failed_update id=\"a\""), "{reply}");
    for (operation, rc) in [("cib_delete_alt", -22), ("cib_sync", -107), ("cib_upgrade", -211), ("cib_replace", -22)] {
        let reply = table.request(ONE, operation, "", "");
        assert!(reply.contains(&format!("cib_rc=\"{rc}\"")), "{operation}: {reply}");
    }
    assert_eq!(table.request(ONE, "cib_query", "", ""), before);
}

#[test]
fn readers_are_refused_privileged_operations() {
    let mut table = Table::new();
    let before = table.request(ONE, "cib_query", "", "");
    for operation in ["cib_create", "cib_modify", "cib_replace", "cib_delete", "cib_bump", "cib_erase", "cib_upgrade"] {
        let reply = table.request(READER, operation, "cib_section='resources'", PRIMITIVE);
        assert!(reply.contains("cib_rc=\"-13\""), "{reply}");
    }
    assert_eq!(table.request(ONE, "cib_query", "", ""), before);

    for operation in ["cib_master", "cib_slave", "cib_ismaster", "cib_sync"] {
        assert!(table.request(READER, operation, "", "").contains("cib_rc=\"-13\""), "{operation}");
    }
    assert!(table.request(ONE, "cib_ismaster", "", "").contains("cib_rc=\"0\""));
    table.request(ONE, "cib_slave", "", "");
    assert!(table.request(ONE, "cib_ismaster", "", "").contains("cib_rc=\"-1\""));
}

#[test]
fn a_ping_returns_digest_and_version() {
    let mut table = Table::new();
    let reply = table.request(READER, "ping", "cib_ping_id=\"3\"", "");
    assert!(reply.contains("<cib_calldata><ping_response crm_feature_set=\"3.16.1\" digest=\""), "{reply}");
    assert!(reply.contains("cib_ping_id=\"3\"><cib_calldata><cib crm_feature_set"), "{reply}");
}

#[test]
fn access_rules_apply_to_other_users_than_root_who_cannot_impersonate() {
    let mut table = Table::new();
    let property =
        "<cluster_property_set id=\"s\"><nvpair id=\"n\" name=\"enable-acl\" value=\"true\"/></cluster_property_set>";
    table.request(ONE, "cib_create", "cib_section=\"crm_config\"", property);
    let rules = "<acls><acl_role id=\"r\"><acl_permission id=\"p\" kind=\"read\" reference=\"s\"/></acl_role>\
                 <acl_target id=\"alice\"><role id=\"r\"/></acl_target></acls>";
    table.request(ONE, "cib_modify", "cib_section=\"acls\"", rules);
    let reply = table.request(OTHER, "cib_query", "", "");
    assert!(reply.contains("nvpair id=\"n\"") && !reply.contains("acl_role"), "{reply}");
    let reply = table.request(OTHER, "cib_create", "cib_section=\"resources\" cib_user=\"root\"", PRIMITIVE);
    assert!(reply.contains("cib_rc=\"-13\""), "{reply}");
    let delegated = table.request(ONE, "cib_create", "cib_section=\"resources\" cib_user=\"alice\"", PRIMITIVE);
    assert!(delegated.contains("cib_rc=\"-13\""), "{delegated}");
    assert!(table.request(ONE, "cib_create", "cib_section=\"resources\"", PRIMITIVE).contains("cib_rc=\"0\""));
}

#[test]
fn an_unknown_operation_is_refused_with_a_reply() {
    let mut table = Table::new();
    let refused = |options: u32| {
        format!(
            "<cib-reply t=\"cib\" cib_op=\"cib_dance\" cib_callid=\"5\" cib_clientid=\"uuid-1\" \
             cib_callopt=\"{options}\" cib_rc=\"-22\"/>"
        )
    };
    let actions = table.send(ONE, 4, RESPONSE, &command("cib_dance", 4096, "", ""));
    assert_eq!(received(&actions, ONE), [format!("reply 4 20000 {}", refused(4096))]);
    let actions = table.send(ONE, 4, Flags::empty(), &command("cib_dance", 0, "", ""));
    assert_eq!(received(&actions, ONE), [format!("event 30000 {}", refused(0))]);
    let actions = table.send_remotely(&command("cib_dance", 4096, "", ""));
    assert!(received(&actions, REMOTE)[0].contains("cib_rc=\"-22\""), "{actions:?}");
    table.manager.refuse(ONE, Some(Envelope { id: 6, flags: RESPONSE }));
    let nack = "reply 6 20200 <nack function=\"cib_common_callback\" line=\"221\" status=\"76\"/>";
    assert_eq!(received(&table.manager.take_actions(), ONE), [nack]);
}

#[test]
fn synchronous_requests_always_get_a_reply() {
    let mut table = Table::new();
    // a client that waits for a reply but discards it gets one without data
    for operation in ["cib_query", "cib_bump"] {
        let reply = table.request_with(ONE, operation, 4096 | 0x10, "");
        assert!(reply.starts_with("reply 9 ") && reply.ends_with("cib_rc=\"0\"/>"), "{reply}");
    }
    // without a cluster, every node name refers to this node
    for operation in ["cib_query", "cib_bump"] {
        let reply = table.request_with(ONE, operation, 4096, "cib_host=\"n2\"");
        assert!(reply.contains("cib_rc=\"0\""), "{reply}");
    }
}

#[test]
fn replies_longer_than_the_client_s_buffer_become_errors() {
    let mut table = Table::new();
    // random hexadecimal digits, which compression reduces only to half their size
    let mut seed = 1_u64;
    let mut next = || {
        seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        format!("{seed:016x}")
    };
    let text: String = (0..20_000).map(|_| next()).collect();
    let property = format!("<cluster_property_set id=\"s\"><nvpair id=\"n\" value=\"{text}\"/></cluster_property_set>");
    table.request(ONE, "cib_create", "cib_section=\"crm_config\"", &property);
    let reply = table.request(ONE, "cib_query", "", "");
    assert!(reply.starts_with("reply 9 ") && reply.ends_with("cib_rc=\"-90\"/>"), "{}", &reply[..200]);
}

#[test]
fn a_broken_cib_is_returned_and_not_changed() {
    let setup = Setup { host: "h".into(), alone: true, user: "root".to_owned(), release: core_types::Release::OLDEST };
    let manager = Manager::new(
        Cib::empty("none", 0, core_types::Release::OLDEST),
        Some(CibError::Schema),
        setup,
        &DateTime::EPOCH,
    );
    let mut table = Table { manager, seconds: 0 };
    let identity = ClientIdentity {
        uuid: "u".to_owned(),
        user: "root".to_owned(),
        writer: true,
        channel: Channel::Local { pid: 1, trusted: true, buffer: 128 << 10 },
    };
    table.manager.connect(ONE, identity);
    let reply = table.request(ONE, "cib_bump", "", "");
    assert!(reply.contains("cib_rc=\"-203\"><cib_calldata><cib ") && reply.contains("epoch=\"0\""), "{reply}");
}

#[test]
fn remote_clients_receive_replies_and_events_over_their_stream() {
    let mut table = Table::new();
    table.manager.welcome(REMOTE);
    let welcome = "remote <cib_result cib_op=\"register\" cib_clientid=\"uuid-4\"/>";
    assert_eq!(received(&table.manager.take_actions(), REMOTE), [welcome]);
    // registrations and subscriptions get no reply
    let hello = "<cib_command cib_op=\"register\" cib_callopt=\"4096\"/>";
    assert!(received(&table.send_remotely(hello), REMOTE).is_empty());
    let subscribe =
        "<cib_command cib_op=\"cib_notify\" cib_notify_type=\"cib_diff_notify\" cib_notify_activate=\"1\"/>";
    assert!(received(&table.send_remotely(subscribe), REMOTE).is_empty());
    for options in [0, 4096] {
        let actions = table.send_remotely(&command("cib_query", options, "cib_section=\"resources\"", ""));
        let reply = received(&actions, REMOTE).remove(0);
        assert!(reply.starts_with("remote <cib-reply t=\"cib\" cib_op=\"cib_query\" cib_callid=\"5\""), "{reply}");
        assert!(reply.ends_with("cib_rc=\"0\"><cib_calldata><resources/></cib_calldata></cib-reply>"), "{reply}");
    }
    let events = received(&table.send(ONE, 2, RESPONSE, &command("cib_bump", 4096, "", "")), REMOTE);
    assert!(events.len() == 1 && events[0].starts_with("remote <notify t=\"cib_notify\""), "{events:?}");
    table.manager.disconnect(REMOTE);
    assert!(received(&table.send(ONE, 3, RESPONSE, &command("cib_bump", 4096, "", "")), REMOTE).is_empty());
}

#[test]
fn remote_clients_cannot_pose_as_nodes_or_other_users() {
    let mut table = Table::new();
    // attributes with the node, the sender and the client's id are ignored
    let attributes = "cib_host=\"elsewhere\" src=\"elsewhere\" cib_update=\"true\" cib_clientid=\"uuid-1\"";
    let actions = table.send_remotely(&command("cib_query", 4096, attributes, ""));
    assert_eq!(received(&actions, REMOTE).len(), 1);
    assert_eq!(received(&actions, ONE).len(), 0);
    let actions = table.send_remotely("<cib_command cib_op=\"cib_query\"/>");
    assert!(received(&actions, REMOTE)[0].contains("cib_callid=\"uuid-4\" cib_clientid=\"uuid-4\" cib_callopt=\"0\""));
    assert!(table.send_remotely("<cib-command cib_op=\"cib_query\" cib_callopt=\"0\"/>").is_empty());

    let property =
        "<cluster_property_set id=\"s\"><nvpair id=\"n\" name=\"enable-acl\" value=\"true\"/></cluster_property_set>";
    table.request(ONE, "cib_create", "cib_section=\"crm_config\"", property);
    let attributes = "cib_section=\"resources\" cib_user=\"root\" acl_target=\"root\"";
    let actions = table.send_remotely(&command("cib_create", 4096, attributes, PRIMITIVE));
    assert!(received(&actions, REMOTE)[0].contains("cib_rc=\"-13\""), "{actions:?}");
}

fn transaction(parts: &[String]) -> String {
    format!("<cib_transaction>{}</cib_transaction>", parts.concat())
}

#[test]
fn a_deletion_fails_if_its_xpath_is_invalid_but_not_if_it_finds_nothing() {
    let mut table = Table::new();
    let options = (CallOptions::XPATH | CallOptions::SYNC_CALL).bits();

    for (xpath, rc) in [("//no-such", 0), ("//[", -22), ("/cib[count(1)]", -22)] {
        let deletion = command("cib_delete", options, &format!("cib_section='{xpath}'"), "");
        let alone = table.request_text(ONE, &deletion);
        let wrapped = table.request(ONE, "cib_commit_transact", "", &transaction(&[deletion]));

        for reply in [&alone, &wrapped] {
            assert!(reply.contains(&format!("cib_rc=\"{rc}\"")), "{xpath}: {reply}");
        }
        // a transaction's reply has a reason only if it was refused before it was forwarded
        assert_eq!(wrapped.contains("of the XPath"), xpath == "//[", "{wrapped}");
    }
}

#[test]
fn a_transaction_is_performed_completely_or_not_at_all() {
    let mut table = Table::new();
    let part = |operation, section, data| command(operation, 1024, &format!("cib_section=\"{section}\""), data);
    let node = part("cib_create", "nodes", "<node id=\"1\" uname=\"n1\"/>");
    let option = part("cib_create", "crm_config", "<cluster_property_set id=\"a\"/>");
    let before = table.manager.cib().document().clone();
    let text = |cib: &Document| cib.text(cib.root(), core_xml::Form::Compact);
    for (refused, rc) in [
        (part("cib_delete", "nodes", "<node id=\"9\"/>"), 0),
        (node.clone(), -17),
        (part("cib_query", "", ""), -95),
        (part("cib_upgrade", "", ""), -95),
        (part("cib_commit_transact", "", ""), -95),
        (command("cib_bump", 1024, "cib_host=\"localhost\"", ""), -95),
        (part("unknown", "", ""), -22),
    ] {
        let mut table = Table::new();
        let reply = table.request(ONE, "cib_commit_transact", "", &transaction(&[node.clone(), refused.clone()]));
        assert!(reply.contains(&format!("cib_rc=\"{rc}\"")), "{refused}: {reply}");
        assert_eq!(text(table.manager.cib().document()) == text(&before), rc != 0, "{refused}");
    }
    let reply = table.request(ONE, "cib_commit_transact", "", &transaction(&[node, option]));
    assert!(reply.contains("cib_rc=\"0\""), "{reply}");
    let cib = table.manager.cib().document();
    assert!(text(cib).contains("uname=\"n1\"") && text(cib).contains("id=\"a\""), "{}", text(cib));
    // each part counts as a change, and so does the transaction
    assert_eq!(cib.attribute(cib.root(), "epoch"), Some("3"));
    let reply = table.request(ONE, "cib_commit_transact", "", "<cib/>");
    assert!(reply.contains("cib_rc=\"-22\""), "{reply}");
}

#[test]
fn newer_schemas_are_returned() {
    let reply = Table::new().request(READER, "cib_schemas", "", "<schema version=\"pacemaker-3.1\"/>");
    assert!(reply.contains("<cib_calldata><schemas newer-than=\"pacemaker-3.1\"/></cib_calldata>"), "{reply}");
    let reply = Table::new().request(READER, "cib_schemas", "", "");
    assert!(reply.contains("cib_rc=\"-22\""), "{reply}");
}

#[test]
fn a_request_with_too_many_attributes_gets_an_error() {
    let attributes: String = (0..60_000).map(|number| format!(" a{number}=''")).collect();
    let reply = Table::new().request(ONE, "cib_modify", "", &format!("<status{attributes}/>"));
    assert!(reply.contains(&format!("cib_rc=\"{}\"", CibError::TooLong.rc())), "{reply}");
}

fn clone_max(count: usize) -> String {
    format!("<nvpair id='max' name='clone-max' value='{count}'/>")
}

/// Returns rules that refer to each other to this depth.
fn rule_chain(depth: usize) -> String {
    let link = |index| format!("<rule id='r{index}'><rule id-ref='r{}'/></rule>", index + 1);
    format!("{}<rule id='r{depth}'/>", (1..depth).map(link).collect::<String>())
}

#[test]
fn a_change_just_beyond_a_limit_is_refused_with_that_limit() {
    let check = |limit: usize, content: &dyn Fn(usize) -> String| {
        let mut table = Table::new();
        let mut create = |count| {
            table.request(ONE, "cib_create", "cib_section='resources'", &format!("<x id='x'>{}</x>", content(count)))
        };
        let refusal = create(limit + 1);
        assert!(refusal.contains("cib_rc=\"-22\""), "{refusal}");
        assert!(refusal.contains(&format!("of {limit}")), "{refusal}");

        // This would fail if the refused element had been created.
        let reply = create(limit);
        assert!(reply.contains("cib_rc=\"0\""), "{reply}");
    };
    let nested = |depth| format!("{}a{}", "(".repeat(depth), ")".repeat(depth));

    check(10_000, &clone_max);
    check(256, &rule_chain);
    check(1000, &|count| format!("<podman replicas='{count}'/>"));
    check(65_535, &|count| format!("<nodes>{}</nodes>", "<node/>".repeat(count)));
    check(100, &|depth| format!("<rsc_location rsc-pattern='{}'/>", nested(depth)));
    check(100, &|depth| format!("<fencing-level target-pattern='{}'/>", nested(depth)));
    check(100, &|count| format!("<fencing-level devices='{}'/>", vec!["d"; count].join(",")));
    check(16_384, &|length| format!("<fencing-level target='{}'/>", "n".repeat(length)));
    check(128, &|depth| format!("<acl_permission kind='read' xpath='{}'/>", nested(depth - 1)));
}

#[test]
fn a_violation_is_found_together_with_the_stored_cib_and_in_a_transaction() {
    let mut table = Table::new();
    let section = "cib_section='resources'";
    table.request(ONE, "cib_create", section, &format!("<x>{}{}</x>", clone_max(2), rule_chain(2)));

    let value = "<nvpair id='max' value='10001'/>";
    let transaction = format!("<cib_transaction>{}</cib_transaction>", command("cib_modify", 0, section, value));
    for (operation, data, reason) in [
        ("cib_modify", value, "limit of 10000"),
        ("cib_commit_transact", &transaction, "limit of 10000"),
        ("cib_replace", "<rule id='r2'><rule id-ref='r1'/></rule>", "cycle"),
    ] {
        let reply = table.request(ONE, operation, section, data);
        assert!(reply.contains(reason), "{reply}");
    }
}

#[test]
fn a_violation_from_a_peer_is_stored_and_blocks_no_other_change() {
    let mut table = Table::new();
    let section = "cib_section='resources'";
    let request = Document::parse(&command("cib_create", 0, section, &clone_max(10_001)), Limits::default()).unwrap();
    let system =
        System { now: Now::at(Duration::ZERO), local_time: DateTime::EPOCH, time_text: "now", host: &AnySchema };
    table.manager.receive_from_peer("upstream", request, system);
    assert!(table.request(ONE, "cib_query", section, "").contains("10001"));

    let reply =
        table.request(ONE, "cib_replace", section, &format!("<resources>{}{PRIMITIVE}</resources>", clone_max(10_001)));
    assert!(reply.contains("cib_rc=\"0\""), "{reply}");
}

#[test]
fn an_xpath_beyond_a_limit_does_not_count_as_no_match() {
    let deep = format!("{}/cib{}", "(".repeat(128), ")".repeat(128));
    for (operation, xpath, expected) in [
        ("cib_delete", "//missing", "cib_rc=\"0\""),
        ("cib_delete", &deep, "limit of 128"),
        ("cib_query", &deep, "limit of 128"),
    ] {
        let reply = Table::new().request_with(ONE, operation, 4096 | 2, &format!("cib_section='{xpath}'"));
        assert!(reply.contains(expected), "{reply}");
    }
}

#[test]
fn daemons_get_the_patchset_without_the_copy_of_the_request() {
    let mut table = Table::new();
    for (client, name) in [(READER, "crmd"), (OTHER, "crm_mon")] {
        let kind = "cib_notify_type='cib_diff_notify' cib_notify_activate='1'";
        table.send(client, 1, RESPONSE, &format!("<c cib_op='cib_notify' cib_clientname='{name}' {kind}/>"));
    }

    let actions = table.send(ONE, 2, RESPONSE, &command("cib_create", 4096, "cib_section='resources'", PRIMITIVE));
    let [daemon, tool] = [READER, OTHER].map(|client| received(&actions, client).concat());
    let copy = format!("<cib_update>{PRIMITIVE}</cib_update>");
    assert!(tool.contains(&copy), "{tool}");
    assert_eq!(daemon, tool.replace(&copy, ""));
}

#[test]
fn an_option_that_a_modification_creates_applies_at_once() {
    let mut table = Table::new();
    let option = "<cluster_property_set id='s'><nvpair id='o' name='enable-acl' value='true'/></cluster_property_set>";
    table.request_text(ONE, &command("cib_modify", 4096 | 8, "cib_section='crm_config'", option));
    assert!(table.request(OTHER, "cib_query", "", "").contains("cib_rc=\"-13\""));
}

#[test]
fn a_subscriber_that_takes_parts_gets_a_notification_that_is_too_long_for_another() {
    let mut table = Table::new();
    let subscribe = "<c cib_op=\"cib_notify\" cib_notify_type=\"cib_diff_notify\" cib_notify_activate=\"1\"/>";
    table.send(OTHER, 1, RESPONSE | Flags::TAKES_PARTS, subscribe);
    table.send(READER, 1, RESPONSE, subscribe);

    // hardly compressible
    let noise: Vec<String> = (0..30_000_u64).map(|n| n.wrapping_mul(0x9e37_79b9_7f4a_7c15).to_string()).collect();
    let primitive = format!("<primitive id='a' class='ocf' type='Dummy' description='{}'/>", noise.concat());
    let actions = table.send(ONE, 2, RESPONSE, &command("cib_create", 4096, "cib_section=\"resources\"", &primitive));
    assert_eq!(received(&actions, OTHER).len(), 1);
    assert_eq!(received(&actions, READER).len(), 0);
}
