//! The events of the sessions.

use core_controller::{ConnectFailure, Controller, FencerPurpose, Greeting, NoResult, Now};
use core_xml::Document;
use pacemaker_client::{
    executor,
    fencer::{Details, FenceResult, Topic},
};
use sys_pacemaker_daemon::CibEvent;

/// What a session has for the controller.
#[derive(Debug)]
pub enum Input {
    /// An answer or a notification of the CIB manager.
    Cib(CibEvent),
    /// A request to the fencer has ended.
    FencerResult(FencerPurpose, Result<FenceResult, NoResult>),
    /// A notification of the fencer.
    FencerNotification(Topic, Box<Details>),
    /// The connection to the fencer has ended.
    FencerLost,
    /// The request to an executor with this number has ended. `None` if there was no reply.
    ExecutorReply(u32, Option<Document>),
    /// A notification of the executor on this remote node, or else of the local one.
    ExecutorEvent(Option<String>, executor::Event),
    /// An attempt to connect to this remote node has ended.
    RemoteConnected(String, Result<Greeting, ConnectFailure>),
    /// The connection to this remote node has ended.
    RemoteLost(String),
}

impl Input {
    /// Calls the controller's method for this input.
    pub fn pass_to(self, controller: &mut Controller, now: Now) {
        match self {
            Input::Cib(CibEvent::Answer(number, result)) => controller.handle_cib_reply(number, result, now),
            Input::Cib(CibEvent::Notification(message)) => controller.handle_cib_event(&message, now),
            Input::FencerResult(purpose, result) => controller.handle_fencer_result(purpose, result, now),
            Input::FencerNotification(topic, details) => controller.handle_fencer_notification(topic, &details, now),
            Input::FencerLost => controller.handle_fencer_lost(now),
            Input::ExecutorReply(number, reply) => controller.handle_executor_reply(number, reply.as_ref(), now),
            Input::ExecutorEvent(remote, event) => {
                controller.handle_executor_event(remote.as_deref(), event.notice().message(), now);
            }
            Input::RemoteConnected(node, result) => {
                let result = result.map(|greeting| controller.handle_remote_greeting(&node, greeting, now));
                controller.handle_remote_connected(&node, result, now);
            }
            Input::RemoteLost(node) => controller.handle_remote_lost(&node, now),
        }
    }
}
