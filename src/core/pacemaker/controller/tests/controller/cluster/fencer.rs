//! Fencers that answer when a test says so.

use super::{ALL, Cluster};
use core_agents::{ExecStatus, Outcome};
use core_cib_model::values::{FenceAction, NodeName};
use core_controller::NoResult;
use core_messages::fencer::{self, Event, FenceResult, Fencing, Notification, Report, Request};

impl Cluster {
    /// Returns the targets of the requests to fence a node so far.
    pub(crate) fn fencing_requests(&self) -> Vec<&str> {
        let requests = self.fencer_calls.iter().filter_map(|(.., call)| match &call.request {
            Request::Fence { target, .. } => Some(target.as_str()),
            _ => None,
        });
        requests.collect()
    }

    /// Answers a node's last call to its fencer.
    pub(crate) fn answer_fencer_call(&mut self, node: u32, result: &FenceResult) {
        self.end_fencer_call(node, Ok(result.clone()));
    }

    /// Ends a node's last call to its fencer.
    pub(crate) fn end_fencer_call(&mut self, node: u32, result: Result<FenceResult, NoResult>) {
        let (_, purpose, _) = self.fencer_calls.iter().rfind(|(caller, ..)| *caller == node).expect("a call");
        if let Some(purpose) = *purpose {
            self.with(node, |controller, now| controller.handle_fencer_result(purpose, result, now));
        }
        self.run_until_idle();
    }

    /// Notifies all controllers that a client on node 1 has rebooted a node, or has failed to. With `was_absent`, that began
    /// without node 3.
    pub(crate) fn report_fencing(&mut self, target: &str, client: &str, is_done: bool, was_absent: bool) {
        let (target, action) = (target.to_owned(), FenceAction::Reboot);
        let (origin, client_name) = (Some("n1".to_owned()), Some(client.to_owned()));
        let fencing = Fencing {
            target: target.into(),
            action,
            origin: origin.map(NodeName::from),
            client_name,
            ..Fencing::default()
        };
        let result = Outcome::new(i32::from(!is_done), ExecStatus::Done).into();
        let report = Report { fencing, delegate: None, merged: false, is_final: true, result };
        for node in ALL {
            let mut notification = fencer::fenced(&report);
            if was_absent {
                fencer::mark_absent(&mut notification);
            }
            if let Some(duration) = self.fencing_duration {
                fencer::set_duration(&mut notification, duration);
            }
            let Some(Notification::Event(_, details)) = Notification::of(&notification) else { panic!("no event") };
            self.with(node, |controller, now| controller.handle_fencer_notification(Event::Fence, &details, now));
        }
        self.run_until_idle();
    }
}
