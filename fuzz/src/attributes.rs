//! Target for the messages that the attribute daemon receives from clients, other nodes and the CIB manager.

use crate::{
    edit::check,
    records::{self, Writer},
};
use core_attributes::{Action, Attributes, Recovered, values_in};
use core_peers::Host;
use core_types::Now;
use core_xml::{Document, Limits};
use std::{collections::VecDeque, time::Duration};

/// Maximum size of a message in bytes, so that an input takes little time.
const MESSAGE_MAX: usize = 8 << 10;
/// Maximum number of the daemon's own messages that are delivered after each input.
const DELIVERIES_MAX: usize = 50;

/// Where a message comes from: the selector of a record.
mod source {
    pub(super) const CLIENT: u8 = 0;
    pub(super) const PEER: u8 = 1;
    pub(super) const STATUS: u8 = 2;
    pub(super) const CIB: u8 = 3;
    pub(super) const COUNT: u8 = 4;
}

fn host(node: u32) -> Host {
    Host { node, name: format!("n{node}").into() }
}

/// Sends messages to the daemon of node n1. The member n2 joins and leaves: `arg` is the number of members. Checks that each message
/// of the daemon can be read.
pub fn attributes(input: &[u8]) {
    let mut daemon = Attributes::new(host(1), core_types::Release::OLDEST);
    daemon.start(None, Now::default());
    let mut members = 1;
    for (seconds, record) in (0..).zip(records::read(input)) {
        let Ok(text) = std::str::from_utf8(&record.bytes[..record.bytes.len().min(MESSAGE_MAX)]) else { continue };
        let Ok(message) = Document::parse(text, Limits { depth: 32, ..Limits::default() }) else { continue };
        let now = Now { cpu_time: Duration::from_millis(seconds), ..Now::at(Duration::from_secs(seconds)) };
        let count = 1 + u32::from(record.arg % 2);
        if count != members {
            members = count;
            daemon.handle_members(&(1..=count).map(host).collect::<Vec<_>>(), now);
        }
        match record.selector % source::COUNT {
            source::CLIENT => {
                let trial = daemon.access_check("alice", &message).map(|command| command.document(1, ""));
                trial.iter().for_each(check);
                if let Some(core_attributes::Reply::Now(reply)) = daemon.handle_request("alice", &message) {
                    check(&reply);
                }
            }
            source::PEER => daemon.handle_peer("n2", &message, now),
            source::STATUS => daemon.handle_status(Some(&message), Some(&message), now),
            _ => {
                daemon.handle_cib_notification(&message, now);
                let recovered = values_in(&message, message.root(), "n1");
                if core_pacemaker_daemon::alerts::is_relevant(&message) {
                    daemon.start(Some(Recovered::Cib(recovered)), now);
                }
            }
        }
        daemon.tick(now);
        deliver(&mut daemon, now);
    }
}

/// Delivers the daemon's messages to itself, and confirms its changes of the CIB.
fn deliver(daemon: &mut Attributes, now: Now) {
    let mut actions: VecDeque<Action> = daemon.take_actions().into();
    for _ in 0..DELIVERIES_MAX {
        match actions.pop_front() {
            None => return,
            Some(Action::Send(to, message)) => {
                check(&message);
                if to.is_none_or(|to| to == "n1") {
                    daemon.handle_peer("n1", &message, now);
                }
            }
            Some(Action::Write(command)) => {
                check(&command.document(1, ""));
                daemon.handle_write_result(Ok(()), now);
            }
            Some(Action::ReadStatus) => daemon.handle_status(None, None, now),
            Some(_) => {}
        }
        actions.extend(daemon.take_actions());
    }
}

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let value = "<v attr_name='a' attr_host='n1' attr_value='2' attr_dampening='5'/>";
    let all = [
        (source::CLIENT, 0, "<m task='update' attr_name='a' attr_value='value++'/>".to_owned()),
        (source::CLIENT, 0, "<m task='update-both' attr_name='a' attr_value='1' attr_dampening='2s'/>".to_owned()),
        (source::CLIENT, 1, "<m task='update'><op attr_name='a'/><op attr_name='b' attr_value='1'/></m>".to_owned()),
        (source::CLIENT, 1, "<m task='update' attr_regex='^a' attr_value='3'/>".to_owned()),
        (source::CLIENT, 1, "<m task='clear-failure' attr_resource='r' attr_clear_operation='o'/>".to_owned()),
        (source::CLIENT, 1, "<m task='query' attr_name='a' attr_host='localhost'/>".to_owned()),
        (source::CLIENT, 1, "<m task='refresh'/>".to_owned()),
        (source::CLIENT, 1, "<m task='peer-remove' attr_host_id='2'/>".to_owned()),
        (source::PEER, 1, format!("<m task='sync-response' attr_writer='3' attr_revisions='r=2'>{value}</m>")),
        (source::PEER, 1, format!("<m task='sync-response' attr_is_recovered='1'>{}</m>", value.replace("n1", "n2"))),
        (source::PEER, 1, "<m task='sync'/>".to_owned()),
        (
            source::PEER,
            1,
            "<m version='3.16.1' crm_task='vote' election-owner='2' election-id='1' election-age-sec='0' \
             election-age-nano-sec='1'/>"
                .to_owned(),
        ),
        (source::PEER, 1, "<m version='3.16.1' crm_task='no-vote' election-owner='1' election-id='1'/>".to_owned()),
        (
            source::STATUS,
            0,
            "<xpath-query><node_state id='1' uname='n1' crmd='online'/><transient_attributes id='1'>\
             <instance_attributes id='status-1'><nvpair id='status-1-a' name='a' value='1'/></instance_attributes>\
             </transient_attributes></xpath-query>"
                .to_owned(),
        ),
        (
            source::CIB,
            0,
            "<notify subt='cib_diff_notify'><cib_update_result><diff format='2'><change operation='delete' \
             path='/cib/status/node_state[@id=&apos;1&apos;]/transient_attributes'/></diff></cib_update_result></notify>"
                .to_owned(),
        ),
    ];
    let stream =
        all.iter().fold(Writer::new(), |stream, (selector, arg, text)| stream.and(1, *selector, *arg, text.as_bytes()));
    vec![stream.0]
}
