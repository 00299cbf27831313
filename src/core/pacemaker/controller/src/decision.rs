//! What the parts decide. The controller carries it out, or passes it to the part that it concerns.

use crate::{
    cause::AttributeChange,
    cib::Call,
    graph::{FencingOrder, Maintenance},
    interface::Action,
    message::Message,
    operation::Operation,
    remote_nodes::RemoteState,
    report::Report,
    state::State,
    timers::Timer,
};
use core_cib_model::values::NodeName;
use core_messages::cib::Command;
use core_scheduler_base::graph::Action as GraphAction;
use core_xml::Document;
use std::time::Duration;

/// The decisions of a step. A part can only add to them.
#[derive(Debug, Default)]
pub(crate) struct Decisions(Vec<Decision>);

impl Decisions {
    /// Adds a decision after the earlier ones.
    pub(crate) fn push(&mut self, decision: Decision) {
        self.0.push(decision);
    }

    /// Returns the decisions in the order in which they were made.
    pub(crate) fn into_list(self) -> Vec<Decision> {
        self.0
    }
}

/// A result of a part's step. `input` is the reference's name of the reason for a new state, for the log.
#[derive(Debug)]
pub(crate) enum Decision {
    /// Pass an action to the daemon.
    Act(Action),
    /// Send a message to the node in its header, or to all. One for this node only is handled at the end of the input.
    Send(Message),
    /// Route a new message like that of a local client. A recipient in this controller gets it at once.
    Route(Message),
    /// Do the same with a message that has its reference: a reply, or the request of a client on a remote node.
    Forward(Document),
    /// Send a request to the CIB manager. The call says which part gets the answer.
    CallCib(Call, Command),
    /// Ignore the answers to earlier requests to send the newest CIB to all nodes.
    AbandonSynchronization,
    /// Make a timer expire after this delay.
    StartTimer(Timer, Duration),
    /// Stop a timer.
    StopTimer(Timer),
    /// Stop all timers of the pending operation with this number.
    StopConnectionTimers(u32),
    /// Change the controller's state.
    EnterState { state: State, input: &'static str },

    /// Forget the DC, and announce this node.
    LookForLeader { input: &'static str },
    /// Start an election.
    CallElection { input: &'static str },
    /// Take up the work of a DC, because this node has won the election.
    BeginDcWork,
    /// Give up the DC role, if this node has it.
    ReleaseLeadership,
    /// Drop the transition and all that the DC waits for, because this node has given up that role.
    EndDcWork,
    /// Leave the DC role to another node, because this daemon does not answer.
    StepDown { daemon: &'static str },

    /// Carry out a decision about a join.
    Join(JoinDecision),
    /// Send this node's load even if it has not changed.
    RepeatLoadReport,

    /// Notify the parts that the controller on the node with this name has joined the group.
    AddController(NodeName),
    /// Notify the parts that it has left the group.
    RemoveController(NodeName),
    /// Record the loss of the node with this id, as the DC.
    DeclareLost(u32),

    /// Request a transition, as the DC.
    RequestPlan { input: &'static str },
    /// Request a transition after `transition-delay`.
    PlanAfterDelay,
    /// Do the same for a change of the CIB, unless the CIB that is being read will have it.
    PlanAfterChange,
    /// Decide what a changed node attribute means for the plan and the transition.
    WeighAttribute(AttributeChange),
    /// Wait for the next event, as the DC.
    BecomeIdle,
    /// Make the next plan wait until the CIB has a node's attribute. `None` stands for any value.
    AwaitAttribute { node: String, name: String, value: Option<String> },
    /// Abort the running transition with the highest priority. `next` follows it.
    Abort { next: Next, reason: &'static str },
    /// End the transition's action with this number.
    FinishAction { number: i64, has_failed: bool },
    /// Fail the running actions on the node with this id in the CIB.
    FailActions { node: String, reason: &'static str },

    /// Replace the operations under way on some nodes with those that this member reports, as the DC.
    ReplaceInFlight { member: String, reports: Vec<Report> },
    /// Forget the operations under way on the node with this name.
    ForgetInFlight(NodeName),
    /// Record that nothing runs on the node with this name any more, because it was fenced.
    RecordFencing(NodeName),

    /// Carry out a decision about fencing.
    Fencing(FencingDecision),

    /// Report to the DC that an operation was not attempted.
    RefuseOperation { operation: Operation, reason: &'static str },
    /// Refuse all operations that still wait, because their DC is gone.
    RefuseWaitingOperations,

    /// Carry out a decision about remote nodes.
    Remote(RemoteDecision),

    /// Tell the local executor that this node's shutdown has begun.
    TellExecutorOfStop,
    /// Send the shutdown request again, if this controller is to stop and that is due.
    RepeatStopRequest,
    /// Stop this node's resources and then pacemaker, which is not started again.
    StopPermanently,
    /// End this controller in an orderly way.
    FinishStop,
    /// End this controller at once with this exit code.
    Exit(u8),
}

/// A decision about a join.
#[derive(Debug)]
pub(crate) enum JoinDecision {
    /// Start a new join round, as the DC.
    Start { input: &'static str },
    /// Send offers to the active nodes that have none.
    SendOffers,
    /// Start the next phase of the join if no answer is missing.
    Continue,
    /// Start a new round if the node with this name was sending its CIB to all.
    RestartIfSourceLost(NodeName),
    /// Have the node with this id join again if its join would overwrite its new result.
    RepeatIfOutdated(u32),
    /// Ask the DC to join again if it may be waiting for a fencing that has ended.
    RepeatRequest,
    /// Go on to the first transition, because all nodes have joined.
    Finish,
    /// Confirm the join that this node was accepted in.
    Confirm,
    /// Forget a join that this node has not confirmed yet.
    WithdrawConfirmation,
}

impl From<JoinDecision> for Decision {
    fn from(decision: JoinDecision) -> Decision {
        Decision::Join(decision)
    }
}

/// A decision about fencing.
#[derive(Debug)]
pub(crate) enum FencingDecision {
    /// Begin a fencing action of the transition. `order` is `None` if the action is incomplete.
    Request { action: GraphAction, order: Option<FencingOrder> },
    /// Fail the fencing requests that were not sent yet.
    WithdrawRequests,
    /// Forget which former DCs were fenced, because this node has joined another DC.
    ForgetFencedLeaders,
    /// Check the watchdogs of this node and its remote nodes again.
    ReviewWatchdogs,
}

impl From<FencingDecision> for Decision {
    fn from(decision: FencingDecision) -> Decision {
        Decision::Fencing(decision)
    }
}

/// A decision about remote nodes.
#[derive(Debug)]
pub(crate) enum RemoteDecision {
    /// Carry out the pending operation with this number, which is one on the connection to a remote node.
    RunOnConnection(u32),
    /// Complete the connection for the pending operation with this number, with what its executor has said about its resources.
    FinishConnecting { number: u32, reply: Option<Document> },
    /// End the check of a connection for the pending monitor with this number.
    FinishPoke { number: u32, has_answered: bool },
    /// Fail the connection to the remote node with this name, because the node was fenced.
    FailConnection(String),
    /// Tell a remote node whether the cluster relies on its watchdog.
    CheckWatchdog { node: String, is_listed: bool },
    /// Forget the sessions of the clients on the remote node with this name.
    CloseSessions(String),
    /// Store whether a remote node is up, and notify the DC.
    Report(RemoteState),
    /// Record the guest with this name as fenced.
    RecordFencedGuest(String),
    /// Store which remote nodes enter or leave maintenance mode.
    SetMaintenance(Vec<Maintenance>),
}

impl From<RemoteDecision> for Decision {
    fn from(decision: RemoteDecision) -> Decision {
        Decision::Remote(decision)
    }
}

/// What follows a transition. Later ones override earlier ones.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Next {
    /// Nothing.
    #[default]
    Idle,
    /// Nothing until the next event, although the transition failed: another try would fail, too.
    Wait,
    /// Another transition.
    Plan,
    /// An election, after which all nodes join again.
    Election,
    /// The end of this controller.
    Stop,
}
