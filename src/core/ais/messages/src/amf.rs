//! The availability management framework (`saAmf.h`), and the requests of the resource agent `amf`.
//!
//! Pacemaker decides on recovery, so no request carries a recommendation.

use crate::common::{Name, Time, Track};
use borsh::{BorshDeserialize, BorshSerialize};

/// The environment variable with a component's name.
pub const NAME_VARIABLE: &str = "SA_AMF_COMPONENT_NAME";

/// A request about components.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Request {
    /// Concerns a component of the caller's node.
    Component(Name, Operation),
    Response {
        invocation: u64,
        is_ok: bool,
    },
    QuiescingComplete {
        invocation: u64,
        is_ok: bool,
    },
    Cluster(ClusterRequest),
}

/// A request that may concern components of any node.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum ClusterRequest {
    /// Replies with `HaState`.
    HaState {
        component: Name,
        csi: Name,
    },
    /// Replies with the `ProtectionGroup` of a CSI.
    Track(Name, Track),
    TrackStop(Name),
    ReportError(Name),
    ClearError(Name),
}

/// A request about one local component. `errors` are the bits of `SaAmfPmErrorsT`.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Operation {
    Register,
    Unregister,
    WatchProcess {
        pid: u64,
        depth: i32,
        errors: u32,
    },
    UnwatchProcess {
        scope: Scope,
        errors: u32,
    },
    StartHealthcheck {
        key: Name,
        invoker: Invoker,
    },
    ConfirmHealthcheck {
        key: Name,
        is_ok: bool,
    },
    StopHealthcheck {
        key: Name,
    },
    /// For the agent: announces the component, which may then register.
    Define(Definition),
    /// For the agent: waits for the registration, calls the component, and waits for its response.
    Command(Command),
    /// For the agent: replies with `Health`.
    Monitor,
    /// For the agent: removes the definition.
    Forget,
}

/// The processes that are no longer watched.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Scope {
    Process(u64),
    WithDescendants(u64),
    All,
}

/// The side that starts each health check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Invoker {
    Framework,
    Component,
}

/// A component's configuration.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Definition {
    pub csi: Name,
    pub attributes: Vec<(String, String)>,
    pub healthcheck_period: Time,
    pub healthcheck_timeout: Time,
}

/// A step that the agent requests of a component.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Command {
    Assign(HaState),
    Remove,
    Terminate,
}

/// A component's condition.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Health {
    pub state: Option<HaState>,
    pub failure: Option<String>,
}

/// `SaAmfHAStateT`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
pub enum HaState {
    Active = 1,
    Standby = 2,
    Quiesced = 3,
    Quiescing = 4,
}

/// `SaAmfCSITransitionDescriptorT`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
pub enum Transition {
    NewAssign = 1,
    Quiesced = 2,
    NotQuiesced = 3,
    StillActive = 4,
}

/// A member of a protection group.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Member {
    pub component: Name,
    pub state: HaState,
    pub rank: u32,
}

/// A callback that a component answers with `saAmfResponse`.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Callback {
    Healthcheck {
        key: Name,
    },
    Terminate,
    SetCsi(Assignment),
    /// Has the flag `SA_AMF_CSI_TARGET_ONE`.
    RemoveCsi(Name),
}

/// The arguments of the CSI set callback.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Assignment {
    pub csi: Name,
    pub state: HaState,
    /// `SA_AMF_CSI_ADD_ONE` if true, else `SA_AMF_CSI_TARGET_ONE`.
    pub is_new: bool,
    pub attributes: Vec<(String, String)>,
    /// The component that is or was active. Empty if there was none.
    pub active: Name,
    /// For the active state.
    pub transition: Transition,
    /// For the standby state.
    pub rank: u32,
}
