//! Defines cmap's messages: clients' requests, replies and events (`ipc_cmap.h`).
//! Their layout is that of x86-64. Names end with a NUL; `length` only shows whether there is a name.

mod value;

pub use value::{Type, VALUE_MAX, Value};

use core_types::mar::{MarName, RequestHeader, ResponseHeader};
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout};

/// The name of the socket for clients.
pub const SERVICE: &str = "cmap";

/// A client's requests (`req_cmap_types`).
pub mod request {
    /// [`super::SetRequest`], then the value.
    pub const SET: i32 = 0;
    /// [`super::KeyRequest`].
    pub const DELETE: i32 = 1;
    /// [`super::GetRequest`].
    pub const GET: i32 = 2;
    /// [`super::AdjustRequest`].
    pub const ADJUST: i32 = 3;
    /// [`super::KeyRequest`]: a prefix, or length 0 for all keys.
    pub const ITER_INIT: i32 = 4;
    /// [`super::HandleRequest`].
    pub const ITER_NEXT: i32 = 5;
    /// [`super::HandleRequest`].
    pub const ITER_FINALIZE: i32 = 6;
    /// [`super::TrackRequest`].
    pub const TRACK_ADD: i32 = 7;
    /// [`super::HandleRequest`].
    pub const TRACK_DELETE: i32 = 8;
    /// [`super::SetMapRequest`].
    pub const SET_MAP: i32 = 9;
}

/// Replies and events (`res_cmap_types`). Up to [`TRACK_DELETE`](request::TRACK_DELETE), a reply has the number of its
/// request.
pub mod response {
    /// The event [`super::NotifyEvent`], then the new value and the old one.
    pub const NOTIFY: i32 = 9;
    /// The reply to [`super::request::SET_MAP`].
    pub const SET_MAP: i32 = 10;
}

/// The events that a tracker requests, and the type of an event (`CMAP_TRACK_*`).
pub mod track {
    /// A key was deleted.
    pub const DELETE: i32 = 1;
    /// A key's value changed.
    pub const MODIFY: i32 = 2;
    /// A key was added.
    pub const ADD: i32 = 4;
    /// Track all keys that start with the given name.
    pub const PREFIX: i32 = 8;
}

/// The map that a connection uses (`cmap_map_t`).
pub mod map {
    /// The configuration map.
    pub const ICMAP: i32 = 0;
    /// The statistics map.
    pub const STATS: i32 = 1;
}

/// Sets a key. `value_len` bytes of value follow.
#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct SetRequest {
    /// Common header.
    pub header: RequestHeader,
    /// The key.
    pub key: MarName,
    /// Length of the value in bytes. For a string, this may exclude the NUL.
    pub value_len: u64,
    /// The value's type (`cmap_value_types_t`).
    pub kind: u8,
    pad: [u8; 7],
}

impl SetRequest {
    /// Returns a request that the bytes of `value` follow.
    pub fn new(key: MarName, kind: u8, value: &[u8]) -> Self {
        let header = RequestHeader::new(request::SET, size_of::<Self>() + value.len());
        SetRequest { header, key, value_len: value.len() as u64, kind, pad: [0; 7] }
    }
}

/// A request that names a key or a prefix.
#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct KeyRequest {
    /// Common header.
    pub header: RequestHeader,
    /// The key.
    pub key: MarName,
}

/// Requests a key's value.
#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct GetRequest {
    /// Common header.
    pub header: RequestHeader,
    /// The key.
    pub key: MarName,
    /// Room for the value in bytes. 0 requests only the type and the length.
    pub value_len: u64,
}

/// The reply to a get. The value follows unless only its length was requested.
#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct GetResponse {
    /// Common header.
    pub header: ResponseHeader,
    /// Length of the value in bytes. For a string, this includes the NUL.
    pub value_len: u64,
    /// The value's type.
    pub kind: u8,
    pad: [u8; 7],
}

impl GetResponse {
    /// Returns a reply for a value of `length` bytes. The bytes of `value` follow.
    pub fn new(error: i32, kind: u8, length: usize, value: &[u8]) -> Self {
        let header = ResponseHeader::new(request::GET, size_of::<Self>() + value.len(), error);
        GetResponse { header, value_len: length as u64, kind, pad: [0; 7] }
    }
}

/// Adds to an integer key.
#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct AdjustRequest {
    /// Common header.
    pub header: RequestHeader,
    /// The key.
    pub key: MarName,
    /// The number to add.
    pub step: i32,
    pad: u32,
}

impl AdjustRequest {
    /// Returns a request.
    pub fn new(key: MarName, step: i32) -> Self {
        AdjustRequest { header: RequestHeader::new(request::ADJUST, size_of::<Self>()), key, step, pad: 0 }
    }
}

/// A request for an iterator or a tracker.
#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct HandleRequest {
    /// Common header.
    pub header: RequestHeader,
    /// The daemon's handle of the iterator or tracker.
    pub handle: u64,
}

/// A reply with a handle: the daemon's handle of a new iterator or tracker, or the client's handle of a deleted
/// tracker.
#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct HandleResponse {
    /// Common header.
    pub header: ResponseHeader,
    /// The handle, or 0 after an error.
    pub handle: u64,
}

/// The next key of an iteration.
#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct IterNextResponse {
    /// Common header.
    pub header: ResponseHeader,
    /// The key. It does not end with a NUL if it is 256 bytes long.
    pub key: MarName,
    /// Length of the value in bytes.
    pub value_len: u64,
    /// The value's type.
    pub kind: u8,
    pad: [u8; 7],
}

impl IterNextResponse {
    /// Returns a reply with a key and the type and length of its value.
    pub fn new(error: i32, key: MarName, kind: u8, length: usize) -> Self {
        let header = ResponseHeader::new(request::ITER_NEXT, size_of::<Self>(), error);
        IterNextResponse { header, key, value_len: length as u64, kind, pad: [0; 7] }
    }
}

/// Adds a tracker.
#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct TrackRequest {
    /// Common header.
    pub header: RequestHeader,
    /// The key or prefix. Length 0 means all keys.
    pub key: MarName,
    /// The requested events: bits of [`track`].
    pub track_type: i32,
    pad: u32,
    /// The handle that the client chose. Events contain it.
    pub instance: u64,
}

impl TrackRequest {
    /// Returns a request.
    pub fn new(key: MarName, track_type: i32, instance: u64) -> Self {
        let header = RequestHeader::new(request::TRACK_ADD, size_of::<Self>());
        TrackRequest { header, key, track_type, pad: 0, instance }
    }
}

/// Notifies a client of a change. The new value and then the old one follow.
#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct NotifyEvent {
    /// Common header.
    pub header: ResponseHeader,
    /// The handle that the client chose for the tracker.
    pub instance: u64,
    /// The key that changed.
    pub key: MarName,
    /// The type of the event: one bit of [`track`].
    pub event: i32,
    pad0: u32,
    /// The new value's type, or 0 if there is no value.
    pub new_kind: u8,
    pad1: [u8; 7],
    /// The old value's type, or 0 if there is no value.
    pub old_kind: u8,
    pad2: [u8; 7],
    /// Length of the new value in bytes.
    pub new_len: u64,
    /// Length of the old value in bytes.
    pub old_len: u64,
}

impl NotifyEvent {
    /// Returns the start of an event. `new` and `old` are each a type and bytes; the caller appends these bytes.
    pub fn new(instance: u64, key: MarName, event: i32, new: (u8, &[u8]), old: (u8, &[u8])) -> Self {
        NotifyEvent {
            header: ResponseHeader::new(response::NOTIFY, size_of::<Self>() + new.1.len() + old.1.len(), 1),
            instance,
            key,
            event,
            pad0: 0,
            new_kind: new.0,
            pad1: [0; 7],
            old_kind: old.0,
            pad2: [0; 7],
            new_len: new.1.len() as u64,
            old_len: old.1.len() as u64,
        }
    }
}

/// Selects the map that a connection uses.
#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct SetMapRequest {
    /// Common header.
    pub header: RequestHeader,
    /// One of [`map`].
    pub map: i32,
    pad: u32,
}

impl SetMapRequest {
    /// Returns a request.
    pub fn new(map: i32) -> Self {
        SetMapRequest { header: RequestHeader::new(request::SET_MAP, size_of::<Self>()), map, pad: 0 }
    }
}

/// Returns a name's bytes up to its first NUL. Like the reference, ignores `length`.
pub fn bytes_before_nul(name: &MarName) -> &[u8] {
    let end = name.value.iter().position(|&byte| byte == 0).unwrap_or(name.value.len());
    &name.value[..end]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn layouts_match_the_reference() {
        assert_eq!(size_of::<SetRequest>(), 296);
        assert_eq!(size_of::<KeyRequest>(), 280);
        assert_eq!(size_of::<GetRequest>(), 288);
        assert_eq!(size_of::<GetResponse>(), 40);
        assert_eq!(size_of::<AdjustRequest>(), 288);
        assert_eq!(size_of::<HandleRequest>(), 24);
        assert_eq!(size_of::<HandleResponse>(), 32);
        assert_eq!(size_of::<IterNextResponse>(), 304);
        assert_eq!(size_of::<TrackRequest>(), 296);
        assert_eq!(size_of::<NotifyEvent>(), 336);
        assert_eq!(std::mem::offset_of!(NotifyEvent, event), 296);
        assert_eq!(size_of::<SetMapRequest>(), 24);
    }
}
