//! Clients on remote nodes that are connected to this node's daemons. Each has an IPC connection of its own.

use crate::{
    machine::Machine,
    queues::{Queue, Worker},
};
use core_controller::SessionRequest;
use core_ipc::Flags;
use core_messages::{controller::NACK, executor::ProxyMessage};
use core_types::Level;
use core_xml::Document;
use std::{
    cell::{Cell, RefCell},
    collections::BTreeMap,
    rc::Rc,
};
use sys_pacemaker_daemon::Connection;

/// The clients of a remote node, by session. Each has a task that passes its requests on.
#[derive(Default)]
pub(crate) struct Sessions(RefCell<BTreeMap<String, Worker<SessionRequest>>>);

impl Sessions {
    /// Connects a client on a node to a daemon's socket. `send` sends a message to that node.
    pub(crate) fn open(
        &self,
        machine: &Rc<Machine>,
        node: String,
        session: String,
        socket: &'static str,
        send: impl Fn(Document) + 'static,
    ) {
        let worker = Worker::start(|requests| serve(machine.clone(), node, session.clone(), socket, requests, send));
        self.0.borrow_mut().insert(session, worker);
    }

    /// Passes a client's request on to its daemon.
    pub(crate) fn pass_on(&self, request: SessionRequest) {
        if let Some(session) = self.0.borrow().get(&request.session) {
            session.push(request);
        }
    }

    /// Ends a client's connection.
    pub(crate) fn close(&self, session: &str) {
        self.0.borrow_mut().remove(session);
    }
}

/// Passes messages on between a client and a daemon until the daemon ends the connection.
async fn serve(
    machine: Rc<Machine>,
    node: String,
    session: String,
    socket: &'static str,
    requests: Rc<Queue<SessionRequest>>,
    send: impl Fn(Document),
) {
    if let Ok(connection) = Connection::connect(socket, machine.buffer).await {
        let last = Cell::new(0);
        let send = |message: ProxyMessage<'_>| send(message.document());
        let pass_on = async {
            loop {
                let SessionRequest { id, flags, message, .. } = requests.next().await;
                last.set(id);
                let flags = Flags::from_bits_retain(flags) | Flags::PROXIED;
                if let Err(error) = connection.send_with(id, &message, flags).await {
                    let text = format!("Could not relay request {id} from {node} to {socket}: {error}");
                    machine.log(Level::Error, "remote_proxy_cb", &text);
                    // the client must not wait for a reply
                    send(ProxyMessage::Response { session: Some(&session), id, payload: &NACK.document() });
                }
            }
        };
        let relay = connection.listen_with_flags(|flags, message| {
            let session = Some(session.as_str());
            send(if flags.contains(Flags::PROXIED_RELAY_RESPONSE) {
                ProxyMessage::Response { session, id: last.get(), payload: &message }
            } else {
                ProxyMessage::Event { session, payload: &message }
            });
        });
        tokio::select! {
            () = pass_on => {}
            () = relay => {}
        }
    }
    machine.handle(|controller, now| controller.handle_session_ended(&session, now));
}
