//! What Heartbeat's daemon reads: both formats of messages, and whole nodes with hostile media, FIFO and socket.

use crate::records::{self, Writer};
use core_heartbeat_engine::config::{Config, parse_authkeys};
use core_heartbeat_engine::messaging::{ClientId, Credentials, Identity, Permitted};
use core_heartbeat_engine::resources::{Holding, Pair};
use core_heartbeat_engine::{Action, Engine, Input, Setup};
use core_heartbeat_messages::{
    Compression, Keys, Message, NodeName, TextStream, Value, api::Request, decode, encode, field, frame,
};
use core_types::Now;
use std::{rc::Rc, time::Duration};

const HA_CF: &str = "node n1 n2\nbcast e0\nserial /dev/ttyS0\nping gate\nstonith_host * null n1\nauto_failback";
const ROOT: Credentials = Credentials { pid: 9, uid: 0, gid: 0 };

/// The kinds of records. The number of each is the time before it, in milliseconds.
const SIGNED: u8 = 0;
const STRANGER: u8 = 1;
const FIFO: u8 = 2;
const FRAMED: u8 = 3;
const SOCKET: u8 = 4;
const EXIT: u8 = 5;

fn keys() -> Keys {
    parse_authkeys("authkeys", b"auth 1\n1 md5 secret\n").expect("valid keys")
}

/// Decodes a message. Whatever is accepted must pass each way unchanged.
pub fn message(input: &[u8]) {
    let keys = keys();
    assert!(keys.open(input).is_err(), "a packet is accepted without the key");
    let Ok(message) = decode(input) else { return };
    let message = message.without(field::AUTH);
    // the other format may be longer, and exceed the limit
    if encode(&message).len() > core_heartbeat_messages::MESSAGE_MAX {
        return;
    }
    assert_eq!(decode(&encode(&message)).as_ref(), Ok(&message));
    for packet in [keys.seal(&message)].into_iter().chain(keys.seal_as_text(&message)) {
        assert_eq!(keys.open(&packet).map(|opened| opened.without(field::AUTH)).as_ref(), Ok(&message));
    }
}

/// Returns messages in both formats, signed with another key.
pub fn message_seeds() -> Vec<Vec<u8>> {
    let other = parse_authkeys("authkeys", b"auth 1\n1 md5 other\n").expect("valid keys");
    let flat = Message::new("test")
        .with("text", "a\nb")
        .with_binary("bytes", [0, 1])
        .with_value("list", Value::List(vec![b"x".to_vec()]));
    let nested = flat.clone().with_value("inner", Value::Nested(flat.clone()));
    let all = [Compression::Zlib.pack(&flat), flat, nested];
    all.iter().flat_map(|message| other.seal_as_text(message).into_iter().chain([other.seal(message)])).collect()
}

fn start(mode: &str) -> Engine {
    let config = Rc::new(Config::parse("ha.cf", format!("{HA_CF} {mode}").as_bytes()).expect("a valid ha.cf"));
    let name = NodeName::new("n1");
    let setup = Setup {
        pair: Some(Pair::new(&config, &name, ["status", "ip-request"].map(str::to_owned).into(), Some(Holding::NONE))),
        config,
        keys: keys(),
        identity: Identity { name, uuid: [1; 16], generation: 1 },
        hosts: String::new(),
        ids: Some(core_heartbeat_engine::config::NodeIds::default()),
        has_crashed: false,
        rules: [("default".to_owned(), Permitted { users: vec![0], groups: Vec::new() })].into(),
        programs: Vec::new(),
    };
    Engine::new(setup, Now::default())
}

/// Runs a node with each protocol for resources. A stranger's packet must cause nothing but a log line.
pub fn node(input: &[u8]) {
    let keys = keys();
    for mut engine in ["on", "legacy"].map(start) {
        let (mut now, mut fifo, mut socket) = (Now::default(), TextStream::default(), frame::Decoder::default());
        for record in records::read(input) {
            let end = now.monotonic + Duration::from_millis(record.arg.into());
            while now.monotonic < end {
                now.monotonic = end.min(now.monotonic + Duration::from_millis(1400));
                engine.tick(now);
            }
            engine.tick(now);
            engine.take_actions();
            let link = if record.selector == 1 { "gate" } else { "e0" }.into();
            let from_client =
                |bytes: &[u8]| Some(Input::Client(ClientId(record.selector.into()), ROOT, decode(bytes).ok()?));
            let inputs = match record.kind {
                SIGNED => Vec::from_iter(decode(record.bytes).map(|message| Input::Packet(link, keys.seal(&message)))),
                STRANGER => vec![Input::Packet(link, record.bytes.to_vec())],
                FIFO => fifo.push(record.bytes).into_iter().map(Input::Fifo).collect(),
                FRAMED => Vec::from_iter(from_client(record.bytes)),
                SOCKET => {
                    socket.push(record.bytes);
                    std::iter::from_fn(|| from_client(socket.pop().ok()??)).collect()
                }
                _ => vec![Input::Groups(Vec::new()), Input::ScriptExit(true), Input::DeviceExit(record.selector == 0)],
            };
            inputs.into_iter().for_each(|input| engine.handle(input, now));
            let is_harmless = |action: &Action| matches!(action, Action::Log(..) | Action::End(_));
            assert!(record.kind != STRANGER || engine.take_actions().iter().all(is_harmless));
        }
    }
}

/// Returns the life of a peer, and the session of a client.
pub fn node_seeds() -> Vec<Vec<u8>> {
    let text = |fields: &str| format!(">>>\nt={}\n<<<\n", fields.replace(' ', "\n")).into_bytes();
    let mut peer = Writer::new().and(SIGNED, 1, 0, &text("NS_st st=ping src=gate"));
    for fields in [
        "status seq=1 st=active dt=1770",
        "repnodes seq=2 dest=n1 nodelist=n1",
        "resource seq=4 rsc_hold=all rtype=full isstable=1",
        "starting seq=3",
        "ask_resources seq=5 info=me rsc_hold=foreign",
        "resource seq=6 rsc_hold=local rtype=full isstable=0 info=standby",
        "ask_resources seq=7 info=done rsc_hold=foreign",
        "NS_rexmit dest=n1 firstseq=1 lastseq=9",
        "NS_ackmsg dest=n1 ackseq=3",
        "ip-request seq=9 ipaddr=a",
        "NS_nak_rexmit firstseq=8",
        "shutdone seq=ffffffffffffffff",
    ] {
        peer = peer.and(SIGNED, 0, 100, &text(&format!("{fields} src=n2 hg=5"))).and(EXIT, 0, 0, b"");
    }
    let node = || NodeName::new("n2");
    let requests = [
        Request::SignOn { uid: 0, gid: 0 },
        Request::SetFilter(0x3f),
        Request::Nodes,
        Request::Links(node()),
        Request::ClientStatus { node: node(), client: "a".to_owned() },
        Request::UuidOf(node()),
        Request::Resources,
    ];
    let client = requests
        .iter()
        .fold(Writer::new(), |client, request| client.and(FRAMED, 0, 0, &encode(&request.to_message("a", 9))));
    let client = client
        .and(SOCKET, 0, 0, &frame::wrap(&text("data dest=n2")).expect("a small message"))
        .and(FIFO, 0, 0, &text("ask_resources info=me"))
        .and(FIFO, 0, 0, &text("setsite node=n2 site=b"))
        .and(STRANGER, 0, 7000, &text("status src=n2 hg=9 seq=1 st=up"));
    vec![[&peer.0[..], &client.0].concat(), peer.0, client.0]
}
