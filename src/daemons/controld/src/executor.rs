//! The connection to the local executor.

use crate::{machine::Machine, queues::Queue};
use core_messages::executor::{self, Command, Welcome};
use core_xml::Document;
use std::{cell::Cell, time::Duration};
use sys_pacemaker_daemon::{CALL_TIMEOUT, Connection, exit};

/// Maximum number of attempts to connect.
const ATTEMPTS: u32 = 300;

/// A connection with the id that the executor assigned to it.
pub(crate) struct Executor {
    connection: Connection,
    token: String,
    /// Whether the executor's successor waits for the agents that it leaves running.
    has_inheritance: bool,
    last_message: Cell<i32>,
}

impl Executor {
    /// Connects and registers. Retries for about 30 seconds, because the executor may still be starting. Returns `None`
    /// if that fails.
    pub(crate) async fn connect(buffer: usize) -> Option<Executor> {
        let mut hello = executor::registration(Some("crmd"), false, sys_pacemaker_daemon::release());
        executor::mark_inheritance(&mut hello);
        for _ in 0..ATTEMPTS {
            if let Ok((connection, reply)) = Connection::open(executor::NAME, buffer, &hello).await {
                let Welcome { client, has_inheritance, .. } = Welcome::of(&reply);
                return Some(Executor {
                    connection,
                    token: client?.to_owned(),
                    has_inheritance,
                    last_message: Cell::new(1),
                });
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        None
    }

    /// Sends a request and waits for its reply, at most for its timeout plus [`CALL_TIMEOUT`]. Returns `None`
    /// without one.
    async fn call(&self, command: &Command) -> Option<Document> {
        let id = self.last_message.get().wrapping_add(1);
        self.last_message.set(id);
        let limit = Duration::from_millis(command.timeout().unsigned_abs().into()) + CALL_TIMEOUT;
        self.connection.call(id, &command.document(&self.token), limit).await.ok()
    }

    /// Sends requests in order and receives results, until the connection is lost. Returns the controller's exit code.
    pub(crate) async fn serve(&self, machine: &Machine, commands: &Queue<(u32, Command)>) -> u8 {
        let send = async {
            loop {
                let (number, command) = commands.next().await;
                let reply = self.call(&command).await;
                machine.handle(|controller, now| controller.handle_executor_reply(number, reply.as_ref(), now));
            }
        };
        let receive = self
            .connection
            .listen(|notice| machine.handle(|controller, now| controller.handle_executor_event(None, &notice, now)));
        tokio::select! {
            () = receive => {}
            () = send => {}
        }
        let mut code = exit::ERROR;
        machine.handle(|controller, _| code = controller.handle_executor_lost(self.has_inheritance));
        code
    }
}
