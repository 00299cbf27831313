//! Requests, replies and events between the AIS libraries and `aisd`.
//!
//! Counterpart: `include/ipc_*.h` (openais 1.1.4). The format is Systole's own, because both ends are Systole's.
//!
//! # Sessions
//! Each `Initialize` opens a session: two connections to the stream socket [`SOCKET`], on which [`frame`]s travel. A stream
//! needs no pieces for large sections, and no shared memory for each handle. A connection starts with a [`Hello`], which
//! `aisd` answers with a [`Welcome`]. It sends the refusal of a user at once and closes, so read even if the write failed.
//! The end of either connection ends the session and closes its handles.
//!
//! # Calls
//! The first connection carries [`Call`]s and exactly one [`Answer`] for each. Answers come in any order, so one thread can
//! wait for a lock while others call. The library chooses the numbers of calls, handles and locks, and uses none twice in a
//! session. It checks pointers, flags and callbacks. `aisd` checks all else, including the access mode of a handle.
//!
//! `aisd` keeps the timeouts, and [`Error::Timeout`] from it means that no lock was granted and no message taken. A library
//! that has no answer [`limits::ANSWER_GRACE`] after the timeout ends the session, because the result is unknown. Only
//! requests for which [`Request::can_block`] holds may take longer than that without a timeout.
//!
//! # Events
//! Events wait in `aisd`, which orders them by priority, drops those of closed handles, and bounds them for slow subscribers.
//! The second connection, the bell, is the selection object: it holds one byte while events wait. `Dispatch` fetches them
//! with [`Request::NextEvent`], and reads the byte when the reply says so.
#![forbid(unsafe_code)]
#![expect(missing_docs, reason = "fields and constants that the specification names are not explained again")]

pub mod amf;
mod call;
pub mod ckpt;
pub mod clm;
mod common;
pub mod evt;
pub mod frame;
pub mod lck;
pub mod limits;
pub mod msg;

pub use call::{Answer, Call, Event, Hello, Mode, Outcome, Reply, Request, Role, SOCKET, VERSION, Welcome};
pub use common::{CallId, Change, Error, Handle, Name, SessionId, TIME_END, TIME_UNKNOWN, Time, Track, Updates};
