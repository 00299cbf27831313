//! Decides what is secret and who may see it. Upstream has no counterpart.
//!
//! There are two rules:
//!
//! 1. A **credential** ([`is_secret`]) is only for agents, and for users who may read it in the CIB. Texts that outlive a request
//!    or reach other people never have one: logs ([`shown`], [`hide_in_xml`], [`Secrets`]), the status page ([`Quoter`]) and
//!    reports ([`Redactor`]).
//! 2. A **restricted user** ([`is_restricted`]) gets parameters only from the CIB manager, which applies the ACLs. The other
//!    daemons send it none, and with ACLs it cannot enter the [`private_directories`].
//!
//! Left to others: evaluating ACLs (`core_cib::Access`), and the files of `cibsecret` (`core_agents`).
#![forbid(unsafe_code)]

mod known;
mod quote;
mod readers;
mod report;
mod rules;
mod text;
mod xml;

pub use known::Secrets;
pub use quote::{Quoter, hide_in_exit_reasons, mask};
pub use readers::{is_restricted, private_directories};
pub use report::{Redactor, cut_at_corosync_key};
pub use rules::{HIDDEN, is_secret, may_hold_secret, shown};
pub use text::{cut_at_values, hide_in_command};
pub use xml::hide_in_xml;
