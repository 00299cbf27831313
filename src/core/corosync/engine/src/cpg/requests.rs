//! Handles the requests of local clients.

use crate::cpg::clients::{Client, State};
use crate::cpg::exec::{Mcast, PartialMcast, message};
use crate::cpg::service::Cpg;
use crate::service::{Guarantee, Host, log, read_request, split_request};
use core_corosync_messages::cpg::ipc::*;
use core_corosync_messages::cpg::{GroupName, partial, reason};
use core_types::mar::{MessageSource, ResponseHeader};
use core_types::{ConnId, CsError};
use zerocopy::IntoBytes;

/// Maximum number of local members of groups. Their joinlists fit one sync easily.
const LOCAL_MAX: usize = 16_384;

impl Cpg {
    /// Handles a request and sends the reply. A multicast request has no reply; an invalid one is only logged.
    pub(crate) fn handle_request(&mut self, host: &mut dyn Host, conn: ConnId, id: i32, message: &[u8]) {
        if let Err(error) = self.try_request(host, conn, id, message) {
            match id {
                request::MCAST => log!(host, "CPG", Info, "invalid message of {} bytes dropped", message.len()),
                _ => host.respond_result(conn, 0, Err(error)),
            }
        }
    }

    /// Handles a request. Returns an error only if the request's own reply cannot contain it.
    fn try_request(&mut self, host: &mut dyn Host, conn: ConnId, id: i32, message: &[u8]) -> Result<(), CsError> {
        match id {
            request::JOIN => {
                let join = read_request(message)?;
                let result = self.handle_join(host, conn, &join);
                host.respond_result(conn, response::JOIN, result);
            }
            request::LEAVE => {
                let leave: LeaveRequest = read_request(message)?;
                let result = self.handle_leave(host, conn, &leave.group);
                host.respond_result(conn, response::LEAVE, result);
            }
            request::MCAST => self.handle_mcast(host, conn, message)?,
            request::PARTIAL_MCAST => self.handle_partial_mcast(host, conn, message)?,
            request::MEMBERSHIP => self.handle_membership_get(host, conn, message)?,
            request::LOCAL_GET => handle_local_get(host, conn),
            request::ITERATION_INITIALIZE => self.handle_iteration_initialize(host, conn, message)?,
            request::ITERATION_NEXT => self.handle_iteration_next(host, conn, message)?,
            request::ITERATION_FINALIZE => {
                let finalize: IterationRequest = read_request(message)?;
                let result = self.iterations.finish(conn, finalize.handle);
                host.respond_result(conn, response::ITERATION_FINALIZE, result);
            }
            request::FINALIZE => {
                log!(host, "CPG", Debug, "cpg finalize for conn={}", conn.0);
                self.client(conn)?.finalized = true;
                host.respond_result(conn, response::FINALIZE, Ok(()));
            }
            request::ZC_ALLOC => {
                let alloc: ZcAllocRequest = read_request(message)?;
                let process = self.client(conn)?.process;
                let result = self.buffers.alloc(conn, process, &alloc.path, alloc.map_size);
                host.respond_result(conn, 0, result);
            }
            request::ZC_FREE => {
                let free: ZcFreeRequest = read_request(message)?;
                self.buffers.free(conn, free.server_address);
                host.respond_result(conn, 0, Ok(()));
            }
            request::ZC_EXECUTE => {
                let execute: ZcExecuteRequest = read_request(message)?;
                let result = self.send_zero_copy(host, conn, execute.server_address);
                host.respond_result(conn, response::MCAST, result);
            }
            _ => return Err(CsError::InvalidParam),
        }
        Ok(())
    }

    /// Returns a connection's state, or the error `Library` if it is unknown.
    fn client(&mut self, conn: ConnId) -> Result<&mut Client, CsError> {
        self.clients.by_conn.get_mut(&conn).ok_or(CsError::Library)
    }

    /// Multicasts that a client joins a group; the join completes on delivery. Returns `Exist` if the connection or the
    /// process has joined already, and `Busy`, on which libcpg repeats the request, while a leave of theirs is under way.
    /// Returns `TryAgain` if totem is full or the process id is still listed in the group.
    fn handle_join(&mut self, host: &mut dyn Host, conn: ConnId, join: &JoinRequest) -> Result<(), CsError> {
        let mut others =
            self.clients.by_conn.values().filter(|client| !client.finalized && client.state != State::Unjoined);
        if let Some(other) = others.find(|client| client.pid == join.pid && client.group.is(&join.group)) {
            return Err(if other.awaits_leave() { CsError::Busy } else { CsError::Exist });
        }
        // a process with this id has ended, but its leave message was not delivered yet
        if self.processes.contains(host.nodeid(), join.pid, &join.group) {
            return Err(CsError::TryAgain);
        }
        join.group.get().ok_or(CsError::NameTooLong)?;
        let members = self.clients.by_conn.values().filter(|client| client.is_member()).count();
        let client = self.client(conn)?;
        match client.state {
            State::Leaving if client.awaits_leave() => return Err(CsError::Busy),
            State::Joining | State::Joined | State::Leaving => return Err(CsError::Exist),
            State::Unjoined if members >= LOCAL_MAX => return Err(CsError::NoResources),
            State::Unjoined => {}
        }
        Cpg::send_join_or_leave(host, message::PROCJOIN, join.pid, &join.group, reason::JOIN)?;
        client.state = State::Joining;
        client.pid = join.pid;
        client.group = join.group;
        client.wants_totem_conf = join.flags & FLAG_INITIAL_TOTEM_CONF != 0;
        Ok(())
    }

    /// Announces that the client's process leaves a group: its own, or one that the same process joined with another
    /// connection. If the request names any other group, sends no message. As in the reference, the client cannot leave its
    /// own group with another request then.
    fn handle_leave(&mut self, host: &mut dyn Host, conn: ConnId, group: &GroupName) -> Result<(), CsError> {
        log!(host, "CPG", Debug, "got leave request on {}", conn.0);
        let (process, pid) = self.client(conn).map(|client| (client.process.pid, client.pid))?;
        let mut clients = self.clients.by_conn.values();
        let is_same = |client: &Client| (client.process.pid, client.pid) == (process, pid);
        let has_joined = clients.any(|client| is_same(client) && client.is_member() && client.group.is(group));
        let client = self.client(conn)?;
        match client.state {
            State::Unjoined | State::Leaving => return Err(CsError::NotExist),
            State::Joining => return Err(CsError::Busy),
            State::Joined => {}
        }
        if has_joined {
            Cpg::send_join_or_leave(host, message::PROCLEAVE, client.pid, group, reason::LEAVE)?;
        }
        client.state = State::Leaving;
        client.is_still_listed = !client.group.is(group);
        Ok(())
    }

    /// Multicasts a client's message to its group, without a reply. Logs and drops it if the client is not a member.
    /// Disconnects the client if totem has no room. Returns an error only for an invalid request.
    fn handle_mcast(&mut self, host: &mut dyn Host, conn: ConnId, message: &[u8]) -> Result<(), CsError> {
        let (mcast, rest): (McastRequest, _) = split_request(message)?;
        let payload = rest.get(..mcast.msglen as usize).ok_or(CsError::InvalidParam)?;
        let client = self.client(conn)?;
        if !client.is_member() {
            log_send_error(host, conn, client, CsError::NotExist);
        } else if send_message(host, conn, client, payload).is_err() {
            // the client got CS_OK for this message: a closed connection is better than an unnoticed loss
            log!(host, "CPG", Error, "no room for a message of {} bytes, connection {} closed", payload.len(), conn.0);
            host.disconnect(conn);
        }
        Ok(())
    }

    /// Multicasts a fragment of a client's large message, and replies with the result. That is `Interrupt` if the
    /// group's membership has changed since the first fragment. Returns an error, without a reply, only for a malformed
    /// request or an unknown connection.
    fn handle_partial_mcast(&mut self, host: &mut dyn Host, conn: ConnId, message: &[u8]) -> Result<(), CsError> {
        let (request, rest): (PartialMcastRequest, _) = split_request(message)?;
        let payload = rest.get(..request.fraglen as usize).ok_or(CsError::InvalidParam)?;
        let client = self.client(conn)?;
        if request.part == partial::FIRST {
            client.fragments_since = client.changes;
        }
        let mut fragments = client.fragments;
        let result = if client.changes != client.fragments_since {
            Err(CsError::Interrupt)
        } else if !client.is_member() {
            Err(CsError::NotExist)
        } else if !fragments.accept(request.part, request.msglen, request.fraglen) {
            Err(CsError::InvalidParam)
        } else {
            send_fragment(host, conn, client, &request, payload)
        };
        if result.is_ok() {
            client.fragments = fragments;
        }
        if let Err(error @ (CsError::Interrupt | CsError::NotExist)) = result {
            log_send_error(host, conn, client, error);
        }
        host.respond_result(conn, response::PARTIAL_SEND, result);
        Ok(())
    }

    /// Multicasts the message in a client's zero-copy buffer to its group. Returns `NotExist` if the client is not a
    /// member.
    fn send_zero_copy(&mut self, host: &mut dyn Host, conn: ConnId, buffer: u64) -> Result<(), CsError> {
        let client = self.clients.by_conn.get(&conn).filter(|client| client.is_member()).ok_or(CsError::NotExist)?;
        let payload = self.buffers.read_message(conn, buffer)?;
        send_message(host, conn, client, payload)
    }

    /// Replies with the first [`MEMBERS_MAX`] members of the requested group.
    fn handle_membership_get(&mut self, host: &mut dyn Host, conn: ConnId, message: &[u8]) -> Result<(), CsError> {
        let request: MembershipRequest = read_request(message)?;
        let members = self.processes.members(&request.group).map(|process| process.address(0));
        let reply = MembershipResponse::new(members.take(MEMBERS_MAX));
        host.respond(conn, &[reply.as_bytes()]);
        Ok(())
    }

    /// Starts an iteration, and replies with its handle or the error.
    fn handle_iteration_initialize(
        &mut self,
        host: &mut dyn Host,
        conn: ConnId,
        message: &[u8],
    ) -> Result<(), CsError> {
        log!(host, "CPG", Debug, "cpg iteration initialize");
        let request: IterationInitializeRequest = read_request(message)?;
        let handle = self.iterations.start(conn, &self.processes, request.kind, &request.group);
        let size = size_of::<IterationInitializeResponse>();
        let header = ResponseHeader::new(response::ITERATION_INITIALIZE, size, CsError::code(handle));
        let reply = IterationInitializeResponse { header, handle: handle.unwrap_or(0) };
        host.respond(conn, &[reply.as_bytes()]);
        Ok(())
    }

    /// Replies with an iteration's next item, or with `NoSections` after the last one.
    fn handle_iteration_next(&mut self, host: &mut dyn Host, conn: ConnId, message: &[u8]) -> Result<(), CsError> {
        log!(host, "CPG", Debug, "cpg iteration next");
        let request: IterationRequest = read_request(message)?;
        let item = self.iterations.next(conn, request.handle);
        let size = size_of::<IterationNextResponse>();
        let header = ResponseHeader::new(response::ITERATION_NEXT, size, CsError::code(item));
        let reply = match item {
            Ok(item) => IterationNextResponse { header, group: item.group, nodeid: item.node.0, pid: item.pid },
            Err(_) => IterationNextResponse { header, group: GroupName::default(), nodeid: 0, pid: 0 },
        };
        host.respond(conn, &[reply.as_bytes()]);
        Ok(())
    }
}

/// Logs that a client cannot multicast to its group, with its state and the error's number.
fn log_send_error(host: &mut dyn Host, conn: ConnId, client: &Client, error: CsError) {
    let (group, state, error) = (client.group, client.state as u8, error as i32);
    log!(host, "CPG", Error, "*** {} can't mcast to group {group} state:{state}, error:{error}", conn.0);
}

/// Replies with this node's id.
fn handle_local_get(host: &mut dyn Host, conn: ConnId) {
    let reply = LocalGetResponse::new(host.nodeid().0);
    host.respond(conn, &[reply.as_bytes()]);
}

/// Multicasts a client's message to its group. Returns `TryAgain` if totem has no room.
fn send_message(host: &mut dyn Host, conn: ConnId, client: &Client, payload: &[u8]) -> Result<(), CsError> {
    let source = MessageSource::new(host.nodeid().0, conn.0);
    let mcast = Mcast::new(client.group, client.pid, source, payload.len() as u32);
    host.multicast(message::MCAST, Guarantee::Agreed, &[mcast.as_bytes(), payload])
}

/// Multicasts a fragment of a client's large message to its group. Returns `TryAgain` if totem has no room.
fn send_fragment(
    host: &mut dyn Host,
    conn: ConnId,
    client: &Client,
    request: &PartialMcastRequest,
    payload: &[u8],
) -> Result<(), CsError> {
    let source = MessageSource::new(host.nodeid().0, conn.0);
    let PartialMcastRequest { msglen, fraglen, part, .. } = *request;
    let mcast = PartialMcast::new(client.group, client.pid, source, msglen, fraglen, part);
    host.multicast(message::PARTIAL_MCAST, Guarantee::Agreed, &[mcast.as_bytes(), payload])
}
