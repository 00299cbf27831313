//! Short ways to write requests. Unless a function takes a handle, it uses [`HANDLE`].

use core_ais_messages::{Handle, Name, Request, TIME_END, Time, Track, Updates, amf, ckpt, clm, evt, lck, msg};

/// The usual handle.
pub const HANDLE: Handle = 1;
/// Tracking of changes only.
pub const CHANGES: Track = Track { current_as_event: false, updates: Some(Updates::ChangedOnly) };
/// A checkpoint that only the service limits.
pub const ROOMY: ckpt::Attributes = ckpt::Attributes {
    flags: 1,
    size: 0,
    retention: TIME_END,
    max_sections: u32::MAX,
    max_section_size: u64::MAX,
    max_id_size: 64,
};
/// An exclusive lock that may wait.
pub const EXCLUSIVE: lck::Wish =
    lck::Wish { mode: lck::Mode::Exclusive, can_wait: true, outlives_holder: false, signal: 0 };

/// Returns a name.
pub fn name(text: &str) -> Name {
    Name::new(text).expect("a short name")
}

/// Opens a checkpoint for reading and writing.
pub fn open_checkpoint(text: &str, create: Option<ckpt::Attributes>) -> Request {
    let access = ckpt::Access { can_read: true, can_write: true };
    Request::Ckpt(ckpt::Request::Open { handle: HANDLE, name: name(text), create, access })
}

/// Changes the checkpoint.
pub fn update(update: ckpt::Update) -> Request {
    Request::Ckpt(ckpt::Request::Update(HANDLE, update))
}

/// Queries the checkpoint.
pub fn query(query: ckpt::Query) -> Request {
    Request::Ckpt(ckpt::Request::Query(HANDLE, query))
}

/// Creates a section that does not expire.
pub fn create_section(id: &str, data: impl Into<Vec<u8>>) -> Request {
    update(ckpt::Update::Create { id: id.into(), expiration: TIME_END, data: data.into() })
}

/// Replaces a section's data.
pub fn overwrite(id: &str, data: impl Into<Vec<u8>>) -> Request {
    update(ckpt::Update::Overwrite(id.into(), data.into()))
}

/// Reads a whole section.
pub fn read(id: &str) -> Request {
    query(ckpt::Query::Read(vec![ckpt::Read { id: id.into(), offset: 0, size: None }]))
}

/// Opens or creates a channel, with all rights.
pub fn open_channel(text: &str) -> Request {
    let access = evt::Access { can_publish: true, can_subscribe: true };
    Request::Evt(evt::Request::Open { handle: HANDLE, name: name(text), create: true, access })
}

/// Subscribes to the channel.
pub fn subscribe(subscription: u32, filters: Vec<evt::Filter>) -> Request {
    Request::Evt(evt::Request::Subscribe { handle: HANDLE, subscription, filters })
}

/// Publishes an event.
pub fn publish(data: impl Into<Vec<u8>>, patterns: Vec<Vec<u8>>, retention: Time) -> Request {
    Request::Evt(evt::Request::Publish(
        HANDLE,
        evt::Content { data: data.into(), patterns, retention, ..evt::Content::default() },
    ))
}

/// Opens or creates a lock resource.
pub fn open_resource(handle: Handle, text: &str) -> Request {
    Request::Lck(lck::Request::Open { handle, name: name(text), create: true })
}

/// Requests a lock.
pub fn lock(lock: lck::LockId, wish: lck::Wish) -> Request {
    Request::Lck(lck::Request::Lock { handle: HANDLE, lock, wish })
}

/// Releases a lock.
pub fn unlock(lock: lck::LockId) -> Request {
    Request::Lck(lck::Request::Unlock { handle: HANDLE, lock })
}

/// Opens or creates a queue with callbacks, whose areas have `size` bytes.
pub fn open_queue(handle: Handle, text: &str, size: usize, retention: Time) -> Request {
    let create = Some(msg::Attributes { is_persistent: false, sizes: [size as u64; msg::PRIORITIES], retention });
    Request::Msg(msg::Request::Open {
        handle,
        name: name(text),
        options: msg::Options { create, notifies: true, empties: false },
    })
}

/// Sends a message.
pub fn send(to: &str, data: impl Into<Vec<u8>>) -> Request {
    Request::Msg(msg::Request::Send {
        to: name(to),
        message: msg::Message { data: data.into(), ..msg::Message::default() },
    })
}

/// Takes a message.
pub fn get() -> Request {
    Request::Msg(msg::Request::Get { handle: HANDLE, room: None })
}

/// Concerns a queue group.
pub fn group(text: &str, request: msg::GroupRequest) -> Request {
    Request::Msg(msg::Request::Group(name(text), request))
}

/// Concerns a component.
pub fn component(text: &str, operation: amf::Operation) -> Request {
    Request::Amf(amf::Request::Component(name(text), operation))
}

/// Defines a component of the CSI `csi`, with this period and timeout of health checks.
pub fn define(text: &str, attribute: String, time: Time) -> Request {
    let attributes = vec![("key".to_owned(), attribute)];
    let definition =
        amf::Definition { csi: name("csi"), attributes, healthcheck_period: time, healthcheck_timeout: time };
    component(text, amf::Operation::Define(definition))
}

/// Returns a sensible sequence of requests for each service. Their objects are called `x`, and last for `time`.
pub fn tours(time: Time) -> [Vec<Request>; 5] {
    let message = msg::Message::default;
    let cluster = |request| Request::Amf(amf::Request::Cluster(request));
    let checkpoints = vec![
        open_checkpoint(
            "x",
            Some(ckpt::Attributes { retention: time, max_sections: 4, max_section_size: 99, ..ROOMY }),
        ),
        create_section("s", "data"),
        update(ckpt::Update::Create { id: Vec::new(), expiration: time, data: Vec::new() }),
        update(ckpt::Update::Write(vec![ckpt::Write { id: "s".into(), offset: 9, data: "more".into() }])),
        overwrite("s", "new"),
        read("s"),
        query(ckpt::Query::Sections { chosen: ckpt::Chosen::Any, after: None }),
        update(ckpt::Update::SetExpiration("s".into(), time)),
        update(ckpt::Update::Delete("s".into())),
        Request::Ckpt(ckpt::Request::Unlink(name("x"))),
    ];
    let events = vec![
        open_channel("x"),
        publish("data", vec!["pattern".into()], time),
        subscribe(1, vec![evt::Filter::Prefix("pat".into())]),
        Request::Evt(evt::Request::Unsubscribe { handle: HANDLE, subscription: 1 }),
        Request::Evt(evt::Request::ClearRetention(HANDLE, 1 << 32 | 1)),
        Request::Evt(evt::Request::Unlink(name("x"))),
    ];
    let locks = vec![
        open_resource(HANDLE, "x"),
        lock(1, lck::Wish { outlives_holder: true, ..EXCLUSIVE }),
        lock(2, lck::Wish { mode: lck::Mode::Shared, ..EXCLUSIVE }),
        Request::Lck(lck::Request::Purge(HANDLE)),
        unlock(1),
    ];
    let queues = vec![
        open_queue(HANDLE, "x", 20, time),
        group("g", msg::GroupRequest::Create(msg::Policy::LocalBestQueue)),
        group("g", msg::GroupRequest::Track(CHANGES)),
        group("g", msg::GroupRequest::Insert(name("x"))),
        send("g", "data"),
        Request::Msg(msg::Request::SendReceive { to: name("x"), message: message(), room: Some(9) }),
        get(),
        Request::Msg(msg::Request::Reply { sender: 1 << 32 | 1, message: message() }),
        Request::Msg(msg::Request::Cancel(HANDLE)),
        Request::Msg(msg::Request::Unlink(name("x"))),
    ];
    let components = vec![
        Request::Clm(clm::Request::Track(CHANGES)),
        define("x", String::new(), time),
        cluster(amf::ClusterRequest::Track(name("csi"), CHANGES)),
        component("x", amf::Operation::Register),
        component("x", amf::Operation::Command(amf::Command::Assign(amf::HaState::Active))),
        Request::Amf(amf::Request::Response { invocation: 1, is_ok: true }),
        component("x", amf::Operation::StartHealthcheck { key: name("k"), invoker: amf::Invoker::Framework }),
        component("x", amf::Operation::WatchProcess { pid: 9, depth: 0, errors: 7 }),
        cluster(amf::ClusterRequest::ReportError(name("x"))),
        component("x", amf::Operation::Monitor),
        component("x", amf::Operation::Forget),
    ];
    [checkpoints, events, locks, queues, components]
        .map(|tour| [tour, vec![Request::NextEvent, Request::Finalize]].concat())
}
