//! Runs the service on a fake host and sends requests as clients do.

use core_corosync_config::map::Value;
use core_corosync_engine::cmap::Cmap;
use core_corosync_engine::cmap::exec::MULTICAST;
use core_corosync_engine::service::{Guarantee, Peer, Service};
use core_corosync_messages::cmap::*;
use core_types::mar::{MarName, RequestHeader, ResponseHeader};
use core_types::{ConnId, CsError, Nanos, ServiceId};
use test_doubles::FakeHost;
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout};

pub(crate) struct TestService {
    pub(crate) cmap: Cmap,
    pub(crate) host: FakeHost,
}

pub(crate) const A: ConnId = ConnId(1);
pub(crate) const B: ConnId = ConnId(2);

/// The client, the tracker's instance, the event type, the key, the new value and the old value.
pub(crate) type Event = (ConnId, u64, i32, String, Option<Value>, Option<Value>);

pub(crate) type Checked<T> = Result<T, CsError>;

pub(crate) fn name(key: &str) -> MarName {
    MarName::new(key.as_bytes()).unwrap()
}

fn header(id: i32, size: usize) -> RequestHeader {
    RequestHeader::new(id, size)
}

impl TestService {
    pub(crate) fn new() -> TestService {
        let mut service = TestService { cmap: Cmap::new(), host: FakeHost::new(ServiceId::Cmap, &[Guarantee::Agreed]) };
        for conn in [A, B] {
            service.cmap.connected(&mut service.host, conn, Peer { pid: 1, uid: 0, gid: 0 });
        }
        service
    }

    /// Sends a request and returns its reply.
    pub(crate) fn send_raw(&mut self, conn: ConnId, id: i32, message: &[u8]) -> Vec<u8> {
        self.cmap.request(&mut self.host, conn, id as u32, message);
        assert_eq!(self.host.replies.len(), 1, "replies to one request");
        let (_, reply) = self.host.replies.pop_front().unwrap();
        let (head, _) = ResponseHeader::read_from_prefix(&reply).unwrap();
        assert_eq!(head.id, if id == request::SET_MAP { response::SET_MAP } else { id });
        reply
    }

    fn call<T: FromBytes + KnownLayout + Immutable>(&mut self, conn: ConnId, id: i32, message: &[u8]) -> Checked<T> {
        let reply = self.send_raw(conn, id, message);
        CsError::check(ResponseHeader::read_from_prefix(&reply).unwrap().0.error)?;
        Ok(T::read_from_prefix(&reply).unwrap().0)
    }

    pub(crate) fn set(&mut self, conn: ConnId, key: &str, kind: u8, value: &[u8]) -> Checked<()> {
        let head = SetRequest::new(name(key), kind, value);
        self.call::<ResponseHeader>(conn, request::SET, &[head.as_bytes(), value].concat()).map(|_| ())
    }

    pub(crate) fn delete(&mut self, conn: ConnId, key: &str) -> Checked<()> {
        let message = KeyRequest { header: header(request::DELETE, size_of::<KeyRequest>()), key: name(key) };
        self.call::<ResponseHeader>(conn, request::DELETE, message.as_bytes()).map(|_| ())
    }

    pub(crate) fn adjust(&mut self, conn: ConnId, key: &str, step: i32) -> Checked<()> {
        let message = AdjustRequest::new(name(key), step);
        self.call::<ResponseHeader>(conn, request::ADJUST, message.as_bytes()).map(|_| ())
    }

    /// Returns the value's type, length and bytes.
    pub(crate) fn get(&mut self, conn: ConnId, key: &str, room: u64) -> Checked<(u8, u64, Vec<u8>)> {
        let header = header(request::GET, size_of::<GetRequest>());
        let message = GetRequest { header, key: name(key), value_len: room };
        let reply = self.send_raw(conn, request::GET, message.as_bytes());
        let (head, value) = GetResponse::read_from_prefix(&reply).unwrap();
        CsError::check(head.header.error).map(|()| (head.kind, head.value_len, value.to_vec()))
    }

    pub(crate) fn iterate(&mut self, conn: ConnId, prefix: &str) -> Checked<u64> {
        let message = KeyRequest { header: header(request::ITER_INIT, size_of::<KeyRequest>()), key: name(prefix) };
        self.call::<HandleResponse>(conn, request::ITER_INIT, message.as_bytes()).map(|reply| reply.handle)
    }

    fn handle<T: FromBytes + KnownLayout + Immutable>(&mut self, conn: ConnId, id: i32, handle: u64) -> Checked<T> {
        self.call(conn, id, HandleRequest { header: header(id, size_of::<HandleRequest>()), handle }.as_bytes())
    }

    /// Returns the next key with the type and length of its value.
    pub(crate) fn next(&mut self, conn: ConnId, iterator: u64) -> Checked<(String, u8, u64)> {
        let reply: IterNextResponse = self.handle(conn, request::ITER_NEXT, iterator)?;
        Ok((String::from_utf8(reply.key.get().unwrap().to_vec()).unwrap(), reply.kind, reply.value_len))
    }

    pub(crate) fn iter_finalize(&mut self, conn: ConnId, iterator: u64) -> Checked<()> {
        self.handle::<ResponseHeader>(conn, request::ITER_FINALIZE, iterator).map(|_| ())
    }

    pub(crate) fn track(&mut self, conn: ConnId, key: &str, track_type: i32, instance: u64) -> Checked<u64> {
        let message = TrackRequest::new(name(key), track_type, instance);
        self.call::<HandleResponse>(conn, request::TRACK_ADD, message.as_bytes()).map(|reply| reply.handle)
    }

    pub(crate) fn untrack(&mut self, conn: ConnId, tracker: u64) -> Checked<u64> {
        self.handle::<HandleResponse>(conn, request::TRACK_DELETE, tracker).map(|reply| reply.handle)
    }

    pub(crate) fn set_map(&mut self, conn: ConnId, map: i32) -> Checked<()> {
        let message = SetMapRequest::new(map);
        self.call::<ResponseHeader>(conn, request::SET_MAP, message.as_bytes()).map(|_| ())
    }

    /// Reports pending map changes to the service, as the engine does.
    pub(crate) fn deliver_map_changes(&mut self) {
        self.host.deliver_map_changes(&mut self.cmap);
    }

    pub(crate) fn multicast(&mut self) -> Vec<u8> {
        let (id, message) = self.host.sent.pop_front().expect("a multicast");
        assert_eq!(id, MULTICAST);
        assert_eq!(self.host.sent.len(), 0);
        message
    }

    /// Removes the service's timer, if it is armed, and returns its time.
    pub(crate) fn take_timer(&mut self) -> Option<Nanos> {
        assert!(self.host.timers.len() <= 1);
        self.host.timers.pop_first().map(|(_, at)| at)
    }

    pub(crate) fn events(&mut self) -> Vec<Event> {
        std::mem::take(&mut self.host.events).into_iter().map(|(conn, message)| decode(conn, &message)).collect()
    }
}

fn decode(conn: ConnId, message: &[u8]) -> Event {
    let (event, values) = NotifyEvent::read_from_prefix(message).unwrap();
    assert_eq!(event.header.id, response::NOTIFY);
    assert_eq!(event.header.size as usize, message.len());
    let (new, old) = values.split_at(event.new_len as usize);
    assert_eq!(old.len(), event.old_len as usize);
    let value = |kind, bytes| (kind != 0).then(|| Value::from_client(kind, bytes).unwrap());
    let key = String::from_utf8(event.key.get().unwrap().to_vec()).unwrap();
    (conn, event.instance, event.event, key, value(event.new_kind, new), value(event.old_kind, old))
}
