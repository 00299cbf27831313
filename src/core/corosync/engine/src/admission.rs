//! Decides whether a client's request is handled now (`corosync_sending_allowed`, `cs_ipcs_msg_process`).

use crate::service::{FlowControl, log};
use crate::{Engine, Shell};
use core_totem::Refused;
use core_types::mar::{RequestHeader, ResponseHeader};
use core_types::{ConnId, CsError, ServiceId};
use zerocopy::{FromBytes, IntoBytes};

/// The result of a client's request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Admission {
    /// The request was handled or answered.
    Handled,
    /// The request must be passed again once [`Engine::has_room`] returns true, before any other of this client.
    Later,
}

/// Maximum difference between the lengths of a service's multicast and the client's request, in bytes.
const MULTICAST_MARGIN: usize = 256;

/// The decision about a client's request.
enum Verdict {
    Handle,
    Refuse(CsError),
    /// Refuse without a reply: the client does not expect one, and would accept it as the reply to its next request.
    Drop(CsError),
    Later,
}

impl Engine {
    /// Handles a client's request from its ring buffer. Call [`Engine::run`] after a batch of them.
    pub fn client_request(&mut self, shell: &mut dyn Shell, conn: ConnId, message: &[u8]) -> Admission {
        let Some(&service) = self.state.connections.get(&conn) else { return Admission::Handled };
        let Some(header) = read_header(message) else {
            refuse_request(shell, conn, CsError::InvalidParam);
            return Admission::Handled;
        };
        match self.check_request(shell, conn, service, header.id, message.len()) {
            Verdict::Later => return Admission::Later,
            Verdict::Refuse(error) => refuse_request(shell, conn, error),
            Verdict::Drop(error) => {
                shell.refused(conn, error);
                let (id, size) = (header.id, message.len());
                log!(shell, "MAIN", Info, "*** invalid message! service:{} id:{id} size:{size}", service.name());
            }
            Verdict::Handle => {
                if service == ServiceId::Cmap {
                    self.state.counters.publish(&mut self.state.map);
                }
                self.with_service(shell, service, |service, local| {
                    service.request(local, conn, header.id as u32, message);
                });
                self.deliver_notifications(shell);
            }
        }
        Admission::Handled
    }

    /// Returns whether a postponed request can be handled now: no sync is running, and totem has room for the largest
    /// message.
    pub fn has_room(&self) -> bool {
        !self.state.syncing && self.state.totem.has_room_for(core_types::MESSAGE_SIZE_MAX + MULTICAST_MARGIN)
    }

    /// Decides whether a request of `size` bytes is handled, refused or postponed. This depends on its number and size,
    /// on quorum, and, if it needs a multicast, on a running sync and the room in totem's queue.
    fn check_request(
        &mut self,
        shell: &mut dyn Shell,
        conn: ConnId,
        id: ServiceId,
        request: i32,
        size: usize,
    ) -> Verdict {
        let Some(service) = &self.services[id as usize] else { return Verdict::Refuse(CsError::NotExist) };
        let kind = usize::try_from(request).ok().and_then(|request| service.requests().get(request));
        let Some(&flow_control) = kind else { return Verdict::Refuse(CsError::InvalidParam) };
        let space = self.state.totem.check_room(size + MULTICAST_MARGIN);
        match (&space, flow_control) {
            (Err(Refused::TooBig), FlowControl::Deferrable) => return Verdict::Drop(CsError::InvalidParam),
            (Err(Refused::TooBig), _) => return Verdict::Refuse(CsError::InvalidParam),
            (Ok(()) | Err(Refused::TryAgain), _) => {}
        }
        if !self.state.quorate && !service.serves_inquorate() {
            return Verdict::Refuse(CsError::TryAgain);
        }
        let room = !self.state.syncing && space.is_ok();
        match flow_control {
            FlowControl::NotRequired => Verdict::Handle,
            FlowControl::Required if room => Verdict::Handle,
            FlowControl::Required => Verdict::Refuse(CsError::TryAgain),
            FlowControl::Deferrable if room && shell.accepts_message(conn) => Verdict::Handle,
            FlowControl::Deferrable => Verdict::Later,
        }
    }
}

/// Returns a request's header, or `None` if the length in it is wrong.
fn read_header(message: &[u8]) -> Option<RequestHeader> {
    let (header, _) = RequestHeader::read_from_prefix(message).ok()?;
    (usize::try_from(header.size).ok()? == message.len()).then_some(header)
}

/// Reports a refused request to the shell, and replies to the client with only a header and the error.
fn refuse_request(shell: &mut dyn Shell, conn: ConnId, error: CsError) {
    shell.refused(conn, error);
    let header = ResponseHeader::new(0, size_of::<ResponseHeader>(), error as i32);
    shell.respond(conn, &[header.as_bytes()]);
}
