//! Rules, which restrict parts of a configuration to certain times, nodes, agents or operations, and sets of values with rules.
//!
//! Replaces `lib/pengine/rules.c` (2.1.5). A [`Context`] says what rules are evaluated for. Expressions about anything that it
//! does not know are false, as in the reference.

mod context;
mod expression;
pub mod limits;
mod permission;
mod role;
mod rule;
mod sets;
mod spec;
mod strict;

pub use context::{Agent, Context, Location, expand_captures};
pub use expression::Timing;
pub use permission::{permission_kind, permission_xpath};
pub use role::Role;
pub use rule::{referenced, rules_hold};
pub use sets::{FIRST_OPTION_SET, effective_values, sets_among, sets_in};
pub use strict::is_valid_rule;
