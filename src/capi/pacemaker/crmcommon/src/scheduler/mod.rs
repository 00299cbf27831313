//! What pacemaker 2.1.8 has moved here from libpe_rules and libpe_status: roles, rules, and functions that read the scheduler's
//! structures.

#[cfg(pacemaker_3)]
mod lifetime;
mod objects;
mod rules;
