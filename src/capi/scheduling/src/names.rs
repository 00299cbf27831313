//! The names of the numbered tasks and reactions of pacemaker 2.1.

use crate::lasting_text;
use core_status::Task;
use std::ffi::{c_char, c_uint};

/// The name of an invalid number.
const UNKNOWN: &str = "<unknown>";

/// `enum action_tasks`, after `no_action`.
static TASKS: [Task; 13] = [
    Task::Monitor,
    Task::Stop,
    Task::Stopped,
    Task::Start,
    Task::Started,
    Task::Notify,
    Task::Notified,
    Task::Promote,
    Task::Promoted,
    Task::Demote,
    Task::Demoted,
    Task::Shutdown,
    Task::Fence,
];

/// `enum action_fail_response`.
const REACTIONS: [&str; 10] = [
    "ignore",
    "recover",
    "migrate",
    "block",
    "stop",
    "standby",
    "fence",
    "restart-container",
    "reset-remote",
    "demote",
];

/// Returns the name of a task.
#[must_use]
pub fn task_name(task: c_uint) -> *const c_char {
    lasting_text(task.checked_sub(1).map_or("no_action", |index| TASKS.get(index as usize).map_or(UNKNOWN, Task::name)))
}

/// Returns the task with a name, or `no_action`. Ignores case.
#[must_use]
pub fn task_number(name: &str) -> c_uint {
    TASKS.iter().zip(1..).find(|(task, _)| task.name().eq_ignore_ascii_case(name)).map_or(0, |(_, number)| number)
}

/// Returns the name of a reaction to a failure.
#[must_use]
pub fn reaction_name(reaction: c_uint) -> *const c_char {
    lasting_text(REACTIONS.get(reaction as usize).unwrap_or(&UNKNOWN))
}
