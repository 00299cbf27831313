//! A session's calls to aisd, and those whose result comes in a callback.

use crate::source::Source;
use crate::types::{SA_TIME_MAX, SaTimeT};
use ais_client::Client;
use capi_ffi::{Guard, Lock};
use core_ais_messages::{CallId, Error, Event, Mode, Reply, Request};
use core_types::CsError;
use std::collections::BTreeMap;
use std::os::fd::RawFd;

/// The code that passes the result of an asynchronous call to its callback.
type Completion = Box<dyn FnOnce(Result<Reply, CsError>) + Send>;

/// A connection to aisd.
pub struct Remote {
    client: Client,
    /// aisd limits their number.
    completions: Lock<BTreeMap<CallId, Completion>>,
}

impl Remote {
    /// Sends a request that has no result, and waits until it is carried out.
    pub fn run(&self, request: Request) -> Result<(), CsError> {
        self.call(request).map(drop)
    }

    /// Sends a request and waits for its reply.
    pub fn call(&self, request: Request) -> Result<Reply, CsError> {
        self.call_in(Mode::Wait, request)
    }

    /// Like [`Remote::call`], in another mode.
    pub fn call_in(&self, mode: Mode, request: Request) -> Result<Reply, CsError> {
        self.client.call(mode, request).map_err(convert_error)
    }

    /// Sends a request. Unless this fails, a later dispatch passes its result to `completion`.
    pub fn start(
        &self,
        request: Request,
        completion: impl FnOnce(Result<Reply, CsError>) + Send + 'static,
    ) -> Result<(), CsError> {
        let call = self.client.prepare(Mode::Callback, request);
        self.completions().insert(call.id, Box::new(completion));
        let answer = self.client.submit(&call);
        if answer.is_err() {
            self.completions().remove(&call.id);
        }
        answer.map(drop).map_err(convert_error)
    }

    fn completions(&self) -> Guard<'_, BTreeMap<CallId, Completion>> {
        self.completions.lock()
    }
}

impl Source for Remote {
    type Event = Event;

    fn open() -> Result<Remote, CsError> {
        Ok(Remote { client: Client::connect().map_err(convert_error)?, completions: Lock::default() })
    }

    fn fd(&self) -> RawFd {
        self.client.fd()
    }

    fn deliver_next(&self, deliver: impl FnOnce(Event)) -> Result<bool, CsError> {
        match self.client.next_event().map_err(convert_error)? {
            None => return Ok(false),
            Some(Event::Completed(answer)) => {
                let completion = self.completions().remove(&answer.id).ok_or(CsError::Library)?;
                completion(answer.outcome.map_err(convert_error));
            }
            Some(event) => deliver(event),
        }
        Ok(true)
    }

    fn close(&self) {
        let _ignored = self.run(Request::Finalize); // the end of the connection closes the handles, too, only later
        self.client.disconnect();
    }
}

/// Returns the error with the same number.
#[must_use]
pub fn convert_error(error: Error) -> CsError {
    CsError::check(error as i32).err().unwrap_or(CsError::Library)
}

/// Returns the mode for a caller's timeout. A negative one never ends.
#[must_use]
pub fn wait_for(timeout: SaTimeT) -> Mode {
    if (0..SA_TIME_MAX).contains(&timeout) { Mode::WaitFor(timeout) } else { Mode::Wait }
}

/// Returns the content of a reply of the expected kind. Leaves the function with `Library` for any other.
#[macro_export]
macro_rules! expect_reply {
    ($kind:ident, $reply:expr) => {
        match $reply {
            ::core_ais_messages::Reply::$kind(content) => content,
            _ => return Err(::core_types::CsError::Library),
        }
    };
}
