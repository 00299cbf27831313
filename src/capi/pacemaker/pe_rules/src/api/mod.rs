//! What libpe_rules and libpe_status both export (crm/pengine/{rules,rules_compat,common}.h).

#[cfg(not(pacemaker_3))]
pub(crate) mod names;
#[cfg(not(pacemaker_3))]
mod older_rules;
mod rules;
mod subject;
