//! What subscribers with access rules learn of a change, and what the log does.

use core_cib::{Cib, CibError, Follower, Schemas, Update, Upgraded};
use core_cib_manager::{Action, Channel, ClientId, ClientIdentity, Envelope, Host, Manager, Now, Setup, System};
use core_cib_model::values::DateTime;
use core_ipc::{Flags, TEXT_MAX, decode};
use core_types::Release;
use core_xml::{Document, Form, Limits};
use std::cell::Cell;
use test_doubles::AnySchema;

const ROOT: ClientId = ClientId(0);
/// Root, and users who may read all but parameters, everything, only the status, and nothing.
const USERS: [&str; 5] = ["root", "viewer", "auditor", "monitor", "stranger"];

/// All hidden values begin with `Zq`.
const CIB: &str = "<cib crm_feature_set='3.16.1' admin_epoch='0' epoch='1' num_updates='0' validate-with='none'><configuration>\
    <crm_config><cluster_property_set id='options'><nvpair id='acl' name='enable-acl' value='true'/></cluster_property_set>\
    </crm_config><resources><primitive id='db'><instance_attributes id='set'><nvpair id='x' name='password' value='Zq0'/>\
    </instance_attributes><meta_attributes id='meta'/></primitive></resources><acls>\
    <acl_role id='all'><acl_permission id='read' kind='read' xpath='/cib'/></acl_role>\
    <acl_role id='hide'><acl_permission id='deny' kind='deny' xpath='//instance_attributes'/></acl_role>\
    <acl_role id='state'><acl_permission id='look' kind='read' xpath='/cib/status'/></acl_role>\
    <acl_target id='viewer'><role id='all'/><role id='hide'/></acl_target><acl_target id='auditor'><role id='all'/></acl_target>\
    <acl_target id='monitor'><role id='state'/></acl_target></acls></configuration><status/></cib>";

fn parse(text: &str) -> Document {
    Document::parse(text, Limits::default()).expect("XML")
}

/// Returns the text of a CIB without the origin of its last change, which no patchset has.
fn text_of(cib: &Document) -> String {
    let mut document = cib.clone();
    document.remove_attributes(document.root(), |name| name == "cib-last-written" || name.starts_with("update-"));
    document.text(document.root(), Form::Compact)
}

/// A host that counts the questions about groups.
#[derive(Default)]
struct Directory(Cell<usize>);

impl Schemas for Directory {
    fn is_valid(&self, _: &Document) -> bool {
        true
    }

    fn allows_change_origin(&self, _: &str) -> bool {
        true
    }

    fn upgrade(&self, _: &Document, _: Option<&str>) -> Result<Option<Upgraded>, CibError> {
        Ok(None)
    }
}

impl Host for Directory {
    fn is_in_group(&self, user: &str, _: &str) -> bool {
        self.0.update(|count| count + 1);
        user == "monitor"
    }

    fn newer_schemas(&self, than: &str) -> Document {
        AnySchema.newer_schemas(than)
    }
}

/// A manager with one subscriber per user. Each keeps a copy of the CIB, as `crm_mon` does.
struct Audience {
    manager: Manager,
    copies: Vec<Follower>,
    /// All notifications of each user.
    received: Vec<String>,
    /// The users who had to ask for the whole CIB after the last change.
    lost: Vec<&'static str>,
    log: String,
    host: Directory,
}

impl Audience {
    fn new() -> Audience {
        let setup = Setup { host: "n1".into(), alone: true, user: "hacluster".to_owned(), release: Release::OLDEST };
        let manager = Manager::new(Cib::new(parse(CIB)).expect("a CIB"), None, setup, &DateTime::EPOCH);
        let mut audience = Audience {
            manager,
            copies: Vec::new(),
            received: Vec::new(),
            lost: Vec::new(),
            log: String::new(),
            host: Directory::default(),
        };
        for (id, user) in (0..).map(ClientId).zip(USERS) {
            let channel = Channel::Local { pid: 7, trusted: id == ROOT, buffer: 128 << 10 };
            audience
                .manager
                .connect(id, ClientIdentity { uuid: user.into(), user: user.into(), writer: true, channel });
            audience.send(
                id,
                "<cib_command cib_op='cib_notify' cib_notify_type='cib_diff_notify' cib_notify_activate='1'/>",
            );

            let mut copy = Follower::default();
            if let Some(cib) = audience.query(id) {
                copy.replace(cib);
            }
            audience.copies.push(copy);
            audience.received.push(String::new());
        }
        audience
    }

    fn send(&mut self, from: ClientId, text: &str) -> Vec<Action> {
        let system = System { now: Now::default(), local_time: DateTime::EPOCH, time_text: "now", host: &self.host };
        self.manager.receive(from, Envelope { id: 1, flags: Flags::CLIENT_RESPONSE }, parse(text), system);
        self.manager.take_actions()
    }

    fn query(&mut self, from: ClientId) -> Option<Document> {
        let actions = self.send(from, "<cib_command cib_op='cib_query' cib_callid='1' cib_callopt='4096'/>");
        let reply = actions.iter().find_map(|action| match action {
            Action::Reply(_, bytes) => Some(parse(&decode(bytes, TEXT_MAX).expect("a message").text)),
            _ => None,
        })?;
        let cib = reply.child(reply.child(reply.root(), Some("cib_calldata"))?, None)?;
        Some(reply.extract(cib))
    }

    /// Changes the CIB as root. Checks that each copy then equals what its user gets from a query.
    fn change(&mut self, operation: &str, section: &str, data: &str) {
        let request = format!(
            "<cib_command cib_op='cib_{operation}' cib_callid='1' cib_callopt='4096' cib_section='{section}'>\
             <cib_calldata>{data}</cib_calldata></cib_command>"
        );
        let actions = self.send(ROOT, &request);
        self.log.extend(actions.iter().filter_map(|action| match action {
            Action::Log(line) => Some(line.text.as_str()),
            _ => None,
        }));

        self.lost.clear();
        for (index, id) in (0..).map(ClientId).take(USERS.len()).enumerate() {
            let readable = self.query(id);
            for action in &actions {
                if let Action::Event(to, bytes) = action
                    && *to == id
                {
                    let text = decode(bytes, TEXT_MAX).expect("a message").text;
                    self.received[index] += &text;
                    if self.copies[index].follow(&parse(&text)) == Update::Lost {
                        self.lost.push(USERS[index]);
                        self.copies[index].replace(readable.clone().expect("something to read"));
                    }
                }
            }
            if let Some(copy) = self.copies[index].cib() {
                assert_eq!(Some(text_of(copy)), readable.as_ref().map(text_of), "{}: {data}", USERS[index]);
            }
        }
    }

    /// Returns the users whose notifications had a text.
    fn informed_of(&self, text: &str) -> Vec<&'static str> {
        USERS.into_iter().zip(&self.received).filter(|(_, all)| all.contains(text)).map(|(user, _)| user).collect()
    }
}

#[test]
fn each_subscriber_follows_exactly_what_it_may_read() {
    let mut audience = Audience::new();
    let set = |id: &str| {
        format!("<instance_attributes id='{id}'><nvpair id='{id}-a' name='a' value='Zq'/></instance_attributes>")
    };
    for (operation, section, data) in [
        ("modify", "resources", "<nvpair id='x' value='Zq1'/>".to_owned()),
        ("create", "resources", format!("<primitive id='web'>{}<operations id='o'/></primitive>", set("w"))),
        ("create", "status", "<node_state id='1' uname='n1'/>".to_owned()),
        ("modify", "status", format!("<node_state id='1'>{}</node_state>", set("t"))),
        ("modify", "status", "<node_state id='1' crmd='online'/>".to_owned()),
        ("replace", "resources", format!("<resources><primitive id='web'>{}</primitive></resources>", set("v"))),
    ] {
        audience.change(operation, section, &data);
        assert!(audience.lost.iter().all(|user| *user == "monitor"), "{:?}: {data}", audience.lost);
    }

    assert_eq!(audience.informed_of("Zq1"), ["root", "auditor"]);
    assert!(!audience.informed_of("Zq").contains(&"viewer"));
    assert_eq!(audience.informed_of("online"), ["root", "viewer", "auditor", "monitor"]);
    assert!(!audience.informed_of("notify").contains(&"stranger"));
}

#[test]
fn copies_follow_changes_of_the_rules() {
    let mut audience = Audience::new();
    audience.change("modify", "acls", "<acl_permission id='deny' xpath='//meta_attributes'/>");
    audience.change("modify", "acls", "<acl_target id='auditor'><role id='hide'/></acl_target>");
    audience.change("modify", "crm_config", "<nvpair id='acl' value='false'/>");
    audience.change("modify", "resources", "<meta_attributes id='meta' score='1'/>");
    audience.change("modify", "crm_config", "<nvpair id='acl' value='true'/>");
    audience.change("modify", "resources", "<meta_attributes id='meta' score='Zq2'/>");
    assert_eq!(audience.informed_of("Zq2"), ["root"]);
}

#[test]
fn the_log_has_no_password() {
    let mut audience = Audience::new();
    audience.change("modify", "resources", "<nvpair id='x' value='Zq1'/>");

    // The second creation fails, and its data is logged.
    for _ in 0..2 {
        audience.change(
            "create",
            "resources",
            "<primitive id='b'><nvpair id='y' name='passwd' value='Zq2'/></primitive>",
        );
    }
    assert!(audience.log.contains("@value=****"), "{}", audience.log);
    assert!(!audience.log.contains("Zq"), "{}", audience.log);
}

#[test]
fn a_change_does_not_wait_for_the_groups_of_watchers() {
    let mut audience = Audience::new();
    audience.change("create", "acls", "<acl_group id='staff'><role id='all'/></acl_group>");

    let asked = audience.host.0.get();
    let request = "<cib_command cib_op='cib_create' cib_callid='1' cib_callopt='4096' cib_section='status'>\
        <cib_calldata><node_state id='1'/></cib_calldata></cib_command>";
    let actions = audience.send(ROOT, request);
    assert!(actions.iter().any(|action| matches!(action, Action::Event(ClientId(3), _))));
    assert_eq!(audience.host.0.get(), asked);
}
