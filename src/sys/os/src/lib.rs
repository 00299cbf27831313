//! Safe wrappers for what daemons need of the operating system besides sockets: memory locking, scheduling, readiness,
//! processes, users, names, addresses, syslog, writes that may block. Nothing is decided here.

mod crash;
mod links;
mod lock_file;
pub mod machine;
mod names;
mod print;
mod process;
mod ready;
mod schedule;
mod spool;
mod state_file;
mod syslog;
mod time;

pub use crash::{abort_on_panic, name_version_on_panic, on_crash};
pub use links::{LinkedTool, command_line, run_linked};
pub use lock_file::{LockError, LockFile};
pub use names::{Family, InterfaceAddress, group_id, interface_addresses, local_addresses, name_of};
pub use names::{is_listed_in_group, node_name, resolve, user_id, user_ids, user_name};
pub use print::{print, print_error, prompt_secret};
pub use process::{
    become_user, cpu_time, descriptor_limit, detach, effective_user, limit_malloc_retention, process_name,
    raise_malloc_retention, thread_time,
};
pub use process::{process_users, random, trim_heap, uptime, uuid, variable, write_pid_to};
pub use ready::notify_ready;
pub use schedule::{
    MemoryLockError, highest_rr_priority, lock_memory, move_to_root_cgroup, round_robin, set_group_priority,
};
pub use spool::Spool;
pub use state_file::{read_untrusted_file, store_file};
pub use syslog::Syslog;
pub use time::{LocalTime, format_time, local_time, local_time_at, log_time, text_of_time};
