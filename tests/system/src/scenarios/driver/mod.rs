//! Runs a scenario once on real daemons, and records its timeline. Leaves the comparison with upstream to `parity`.
//!
//! | file | part |
//! |---|---|
//! | `run` | carries out the steps |
//! | `calm`, `expect`, `commands` | the steps that wait, that check the timeline, and that call a tool |
//! | `shell` | the steps whose shell commands run on all members, or choose nodes |
//! | `watch` | follows the hosts' states, and passes what happens to the judge |
//! | `hosts`, `files` | the virtual hosts, and the stubs on them |
//! | `timeline`, `status`, `cib` | what the stubs and the tools report |

mod calm;
mod cib;
mod commands;
mod expect;
mod hosts;
mod run;
mod shell;
mod status;
pub(crate) mod timeline;
mod watch;

pub(crate) use hosts::{SBD_TIMEOUT, SCRIPTS, Stacks, build, configuration_of};
pub(crate) use run::{FILE, Purpose, run};
