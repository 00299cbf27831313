//! This host's fence agents: programs `/usr/sbin/fence_*` and Linux-HA plugins.

use crate::client::EINVAL;
use crate::types::Stonith;
use capi_ffi::pacemaker::{Chain, KeyValue, entry, log};
use capi_ffi::{Handle, InOut, Text};
use core_messages::fencer::provider_namespace;
use std::ffi::{CStr, CString, c_char, c_int, c_uint};
use std::os::unix::ffi::OsStringExt;
use std::ptr::null;
use sys_agents::plugins;

/// The kind of an agent (`enum stonith_namespace`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u32)]
pub(crate) enum Namespace {
    Invalid = 0,
    Any = 1,
    /// Pacemaker itself.
    Internal = 2,
    /// A program.
    Program = 3,
    /// A Linux-HA plugin.
    Plugin = 4,
}

impl Namespace {
    const ALL: [Namespace; 5] =
        [Namespace::Invalid, Namespace::Any, Namespace::Internal, Namespace::Program, Namespace::Plugin];

    /// Converts a number. Unknown ones become [`Namespace::Invalid`].
    pub(crate) fn of(number: c_uint) -> Namespace {
        Namespace::ALL.into_iter().find(|namespace| *namespace as u32 == number).unwrap_or(Namespace::Invalid)
    }

    /// Returns the namespace with a name, or [`Namespace::Invalid`] for an unknown one. `None` stands for any.
    pub(crate) fn named(name: Option<&str>) -> Namespace {
        let Some(name) = name.filter(|name| *name != "any") else { return Namespace::Any };
        let is_named = |namespace: &Namespace| provider_namespace(name).is_some_and(|name| namespace.name() == name);
        Namespace::ALL.into_iter().find(is_named).unwrap_or(Namespace::Invalid)
    }

    /// Returns the namespace's name as a C string, such as `stonith-ng` or `heartbeat`.
    fn c_name(self) -> &'static CStr {
        match self {
            Namespace::Any => c"any",
            Namespace::Program => c"stonith-ng",
            Namespace::Internal => c"internal",
            Namespace::Plugin => c"heartbeat",
            Namespace::Invalid => c"unsupported",
        }
    }

    /// Returns the namespace's name in messages, such as `stonith-ng` or `heartbeat`.
    pub(crate) fn name(self) -> &'static str {
        self.c_name().to_str().unwrap_or_default()
    }

    /// Returns the namespace in which an agent exists. `name` only counts if it is `internal`. Returns
    /// [`Namespace::Invalid`] for an unknown agent.
    pub(crate) fn of_agent(agent: &str, name: Option<&str>) -> Namespace {
        if name == Some("internal") {
            return Namespace::Internal;
        }
        if sys_agents::fence_agent_exists(agent) {
            return Namespace::Program;
        }
        if plugins::exists(agent) {
            return Namespace::Plugin;
        }
        if cfg!(not(pacemaker_3)) {
            log!(Error, c"stonith_get_namespace", "Unknown fence agent: {agent}");
        }
        Namespace::Invalid
    }

    /// Does the same for the methods that run an agent, which ignore `name` in later releases.
    pub(crate) fn for_running(agent: &str, name: Option<&str>) -> Namespace {
        let is_ignored = pacemaker_client::nearest_release().has(core_types::Change::AgentNamespacesAreIgnored);
        Namespace::of_agent(agent, if is_ignored { None } else { name })
    }
}

/// Returns the names of the agents in a namespace: plugins, then programs.
fn names(namespace: Namespace) -> Vec<CString> {
    let is_wanted = |kind| namespace == kind || namespace == Namespace::Any;
    let mut names = if is_wanted(Namespace::Plugin) { plugins::names() } else { Vec::new() };
    if is_wanted(Namespace::Program) {
        names.extend(sys_agents::fence_agents().into_iter().filter_map(|name| CString::new(name.into_vec()).ok()));
    }
    names
}

/// Appends the names of this host's agents to a list. Returns their number.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn list_agents(
    _st: Handle<Stonith>,
    _options: c_int,
    namespace: Text,
    agents: InOut<Chain<KeyValue>>,
    _timeout: c_int,
) -> c_int {
    let Some(agents) = agents else { return -libc::EFAULT };
    let names = names(Namespace::named(namespace.decoded().as_deref()));
    agents.extend(names.iter().map(|name| KeyValue::new(Text::NULL, name.as_c_str())));
    c_int::try_from(names.len()).unwrap_or(c_int::MAX)
}

/// Returns whether an agent is in the list of this host's agents.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith_agent_exists(agent: Text, _timeout: c_int) -> bool {
    agent.to_c_string().is_some_and(|agent| names(Namespace::Any).contains(&agent))
}

/// Returns the namespace with a name.
#[entry(on_panic = Namespace::Invalid as c_uint)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith_text2namespace(name: Text) -> c_uint {
    Namespace::named(name.decoded().as_deref()) as c_uint
}

/// Returns a namespace's name.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith_namespace2text(namespace: c_uint) -> *const c_char {
    Namespace::of(namespace).c_name().as_ptr()
}

/// Returns the namespace in which an agent exists.
#[entry(on_panic = Namespace::Invalid as c_uint)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith_get_namespace(agent: Text, name: Text) -> c_uint {
    Namespace::of_agent(&agent.decoded().unwrap_or_default(), name.decoded().as_deref()) as c_uint
}

/// Returns the name of the namespace in which an agent exists.
#[entry(on_panic = null(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn get_stonith_provider(agent: Text, provider: Text) -> *const c_char {
    Namespace::of_agent(&agent.decoded().unwrap_or_default(), provider.decoded().as_deref()).c_name().as_ptr()
}
