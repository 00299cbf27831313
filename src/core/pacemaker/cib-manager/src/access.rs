//! Selects a request's access rules, and refuses what only Systole refuses before other nodes learn of it.

use super::{Caller, Manager, System, context::RequestContext};
use core_cib::{Access, CallOptions, CibError, Failure, Operation, Options};

impl Manager {
    /// Returns whether the CIB enables access rules.
    #[must_use]
    pub fn has_access_rules(&self) -> bool {
        self.options.access_rules
    }

    /// Reads the options again if they depend on the time.
    pub(super) fn refresh_options(&mut self, system: System<'_>) {
        if self.options.vary {
            self.options = Options::of(self.cib.document(), &system.local_time);
        }
    }

    /// Returns the access rules of a request's user; `None` if none apply.
    pub(super) fn access(&self, context: &RequestContext<'_>) -> Option<Access> {
        self.access_of(context.user, &|group| context.system.host.is_in_group(context.user, group))
    }

    /// Returns the access rules of a user; `None` if none apply.
    pub(super) fn access_of(&self, user: &str, is_in_group: &dyn Fn(&str) -> bool) -> Option<Access> {
        let needed = self.options.access_rules && Access::is_needed_by(user);
        needed.then(|| Access::of(self.cib.document(), user, is_in_group))
    }

    /// Returns whether the sender may use privileged operations. Peers always may, because their messages do not name
    /// the client's endpoint.
    pub(super) fn is_privileged(&self, from: Option<Caller>) -> bool {
        from.is_none_or(|caller| self.clients.get(&caller.client).is_some_and(|client| client.identity.writer))
    }

    /// Checks a local client's request before it is forwarded. Afterwards, upstream's nodes would perform it despite a refusal.
    pub(super) fn admit(&mut self, context: &RequestContext<'_>, from: Option<Caller>) -> Result<(), Failure> {
        let is_dry_run = context.operation.modifies() && context.options.contains(CallOptions::DRY_RUN);
        if context.operation.is_privileged() && !is_dry_run && !self.is_privileged(from) {
            return Err(CibError::Denied.into());
        }

        self.refresh_options(context.system);
        if self.access(context).is_some_and(|access| access.is_locked_out(self.cib.document())) {
            return Err(CibError::Denied.into());
        }

        self.cib.admit(&context.change_request(None), self.setup.release)?;
        if context.operation == Operation::CommitTransaction {
            self.admit_transaction(context)?;
        }
        Ok(())
    }
}
