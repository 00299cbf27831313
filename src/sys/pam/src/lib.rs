//! Authenticates users with PAM.
//!
//! Counterpart: `authenticate_user()` of `daemons/based/based_remote.c` (2.1.5). libpam.so.0 is loaded when it is first needed:
//! few clusters accept remote clients, and a host without PAM has none of its files. Layouts and numbers are those of
//! Linux-PAM's `security/_pam_types.h`, which its ABI keeps stable.

mod conversation;
mod library;

use conversation::{Conversation, PAM_SUCCESS};
use core_types::text::to_bytes;
use library::{Handle, PAM_USER};
use std::ffi::{CStr, CString, c_char, c_int};
use std::ptr::{null, null_mut};

pub use library::{Missing, Pam};

/// The reason why a user is refused, as the reference logs it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refused {
    /// The PAM service does not exist, or PAM does not work.
    #[error("Could not initialize PAM: {0}")]
    Start(PamError),
    /// The user does not exist or the password is wrong.
    #[error("Authentication failed for {0}: {1}")]
    Password(String, PamError),
    /// PAM can't report the authenticated user.
    #[error("Internal PAM error: {0}")]
    Internal(PamError),
    /// PAM reports no authenticated user.
    #[error("Unknown user authenticated.")]
    NoUser,
    /// PAM authenticated another user.
    #[error("User mismatch: {0} vs. {1}.")]
    UserMismatch(String, String),
    /// The user may not log in now.
    #[error("Access denied: {0}")]
    Account(PamError),
    /// An argument contains a NUL, so it can't be a C string.
    #[error("a NUL in the service, the user or the password")]
    ContainsNul,
}

/// An error of PAM.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{text} ({code})")]
pub struct PamError {
    text: String,
    /// PAM's number.
    pub code: c_int,
}

impl Pam {
    /// Checks a user's password, and that the user may log in, by the rules of a PAM service. This may take seconds, because
    /// PAM delays its reply to wrong passwords.
    ///
    /// # Errors
    /// The reason why the user is refused.
    pub fn authenticate(&self, service: &str, user: &str, password: &str) -> Result<(), Refused> {
        let text = |text: &str| CString::new(to_bytes(text)).map_err(|_| Refused::ContainsNul);
        let (service, name, password) = (text(service)?, text(user)?, text(password)?);
        let conversation = Conversation::with_password(&password);
        let mut transaction = Transaction { pam: self, handle: null_mut(), last: PAM_SUCCESS };
        // SAFETY: pam_start(3): strings, a conversation that outlives the transaction, and a place
        let code = unsafe { (self.start)(service.as_ptr(), name.as_ptr(), &conversation, &mut transaction.handle) };
        transaction.check(code).map_err(Refused::Start)?;
        // SAFETY: pam_authenticate(3): a transaction that was started
        let code = unsafe { (self.authenticate)(transaction.handle, 0) };
        transaction.check(code).map_err(|error| Refused::Password(user.to_owned(), error))?;
        let authenticated = transaction.user().map_err(Refused::Internal)?.ok_or(Refused::NoUser)?;
        if !authenticated.eq_ignore_ascii_case(user) {
            return Err(Refused::UserMismatch(authenticated, user.to_owned()));
        }
        // SAFETY: pam_acct_mgmt(3): a transaction that was started
        let code = unsafe { (self.acct_mgmt)(transaction.handle, 0) };
        transaction.check(code).map_err(Refused::Account)
    }
}

/// A PAM transaction, from pam_start(3) to pam_end(3).
struct Transaction<'a> {
    pam: &'a Pam,
    handle: *mut Handle,
    /// The last result. pam_end(3) passes it to PAM's modules.
    last: c_int,
}

impl Transaction<'_> {
    /// Records a PAM function's result for pam_end(3). Anything but `PAM_SUCCESS` gives an error with PAM's text.
    fn check(&mut self, code: c_int) -> Result<(), PamError> {
        self.last = code;
        if code == PAM_SUCCESS {
            return Ok(());
        }
        // SAFETY: pam_strerror(3): a transaction or null, and any number; a static string or null
        let text = unsafe { (self.pam.strerror)(self.handle, code) };
        // SAFETY: a string or null, by pam_strerror(3)
        Err(PamError { text: unsafe { text_of(text) }.unwrap_or_default(), code })
    }

    /// Returns the transaction's user, which modules may have changed; `None` if it has none.
    fn user(&mut self) -> Result<Option<String>, PamError> {
        let mut user = null();
        // SAFETY: pam_get_item(3): a transaction that was started, an item, and a place
        let code = unsafe { (self.pam.get_item)(self.handle, PAM_USER, &mut user) };
        self.check(code)?;
        // SAFETY: the item is null or a string, by pam_get_item(3)
        Ok(unsafe { text_of(user.cast()) })
    }
}

impl Drop for Transaction<'_> {
    fn drop(&mut self) {
        if !self.handle.is_null() {
            // SAFETY: pam_end(3): a transaction that was started and is not used after this
            unsafe { (self.pam.end)(self.handle, self.last) };
        }
    }
}

/// Copies a C string. Returns `None` for null.
///
/// # Safety
/// `text` must be null or a C string.
unsafe fn text_of(text: *const c_char) -> Option<String> {
    // SAFETY: the caller's contract, passed on
    (!text.is_null()).then(|| unsafe { CStr::from_ptr(text) }.to_string_lossy().into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_users_are_refused() {
        let pam = Pam::load().expect("each Linux system has PAM");
        // for a service without a file, PAM applies the rules for other services, which may refuse every login
        let refused = pam.authenticate("systole-no-such-service", "systole-no-such-user", "secret").unwrap_err();
        assert!(matches!(refused, Refused::Password(..) | Refused::Start(_)), "{refused}");
        assert!(!refused.to_string().contains("secret"));
    }

    #[test]
    fn arguments_with_a_nul_are_refused() {
        let pam = Pam::load().expect("each Linux system has PAM");
        for (service, user, password) in [("a\0", "b", "c"), ("a", "b\0", "c"), ("a", "b", "c\0")] {
            assert_eq!(pam.authenticate(service, user, password), Err(Refused::ContainsNul));
        }
    }
}
