//! The connection to the local executor.

use crate::{machine::Machine, queues::Queue};
use pacemaker_client::executor::{AsyncClient, Command, Error};
use pacemaker_controld::{Input, executor_settings};
use std::time::Duration;
use sys_pacemaker_daemon::{exit, nearest_release};

/// Maximum number of attempts to connect.
const ATTEMPTS: u32 = 300;

/// A registered connection.
pub(crate) struct Executor(AsyncClient);

impl Executor {
    /// Connects and registers. Retries for about 30 seconds, because the executor may still be starting. Returns `None`
    /// if that fails.
    pub(crate) async fn connect(buffer: usize) -> Option<Executor> {
        let settings = executor_settings(nearest_release());
        for _ in 0..ATTEMPTS {
            match AsyncClient::connect_with(settings.clone(), buffer).await {
                Ok(client) => return Some(Executor(client)),
                Err(Error::Connection(_)) => tokio::time::sleep(Duration::from_millis(100)).await,
                Err(_) => return None,
            }
        }
        None
    }

    /// Sends requests in order and receives results, until the connection is lost. Returns the controller's exit code.
    pub(crate) async fn serve(&self, machine: &Machine, commands: &Queue<(u32, Command)>) -> u8 {
        let Executor(client) = self;
        let send = async {
            loop {
                let (number, command) = commands.next().await;
                let reply = client.call(&command).await.ok();
                machine.handle_input(Input::ExecutorReply(number, reply));
            }
        };
        let receive = async {
            while let Ok(event) = client.next_event().await {
                machine.handle_input(Input::ExecutorEvent(None, event));
            }
        };
        tokio::select! {
            () = receive => {}
            () = send => {}
        }

        let has_inheritance = client.greeting().has_inheritance;
        let mut code = exit::ERROR;
        machine.handle(|controller, _| code = controller.handle_executor_lost(has_inheritance));
        code
    }
}
