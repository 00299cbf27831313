//! Reads the login of a client on another host.
//!
//! Replaces a part of `based_remote.c` (2.1.5). The daemon checks the password.

use core_messages::cib::COMMAND;
use core_messages::cib::login::{AUTHENTICATE, NAME, OPERATION, PASSWORD, USER};
use core_xml::{Document, Limits};
use std::fmt;

/// Maximum length of unauthenticated input in the log, in characters.
const LOGGED_INPUT_MAX: usize = 80;

/// The credentials that a client sends.
#[derive(Clone, PartialEq, Eq)]
pub struct Login {
    /// Name of the user.
    pub user: String,
    /// The user's password.
    pub password: String,
    /// Name of the client.
    pub name: Option<String>,
}

impl fmt::Debug for Login {
    /// Leaves out the password.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Login").field("user", &self.user).field("name", &self.name).finish_non_exhaustive()
    }
}

/// An error in a login.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LoginError {
    /// The message is not XML. Only line and column are reported, because the text may contain the password.
    #[error("invalid XML in the login at line {0}, column {1}")]
    Text(usize, usize),
    /// The message is another element.
    #[error("Wrong tag: {0}")]
    Tag(String),
    /// The message has another operation.
    #[error("Wrong operation: {0}")]
    Operation(String),
    /// The user or the password is missing.
    #[error("missing auth credentials")]
    Incomplete,
}

impl Login {
    /// Reads a client's first message.
    ///
    /// # Errors
    /// [`LoginError`] with the reason.
    pub fn read(text: &str) -> Result<Login, LoginError> {
        let login =
            Document::parse(text, Limits::default()).map_err(|error| LoginError::Text(error.line, error.column))?;
        let root = login.root();
        let tag = login.name(root).unwrap_or_default();
        if !tag.eq_ignore_ascii_case(COMMAND) {
            return Err(LoginError::Tag(sanitize_for_log(tag)));
        }
        let field = |name| login.attribute(root, name).map(str::to_owned);
        let operation = login.attribute(root, OPERATION).unwrap_or("(null)");
        if !operation.eq_ignore_ascii_case(AUTHENTICATE) {
            return Err(LoginError::Operation(sanitize_for_log(operation)));
        }
        match (field(USER), field(PASSWORD)) {
            (Some(user), Some(password)) => Ok(Login { user, password, name: field(NAME) }),
            _ => Err(LoginError::Incomplete),
        }
    }
}

/// Escapes unauthenticated input for the log and cuts it to 80 characters.
#[must_use]
pub fn sanitize_for_log(input: &str) -> String {
    input.escape_debug().take(LOGGED_INPUT_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_messages::cib::login;

    #[test]
    fn managers_read_what_clients_write() {
        let message = login("u", Some("secret"));
        let text = message.text(message.root(), core_xml::Form::Compact);
        assert_eq!(text, "<cib_command op=\"authenticate\" user=\"u\" password=\"secret\" hidden=\"password\"/>");
        let read = Login::read(&text);
        assert_eq!(read, Ok(Login { user: "u".to_owned(), password: "secret".to_owned(), name: None }));
    }

    #[test]
    fn a_login_needs_user_and_password_and_its_debug_text_hides_the_password() {
        let text = "<cib_command op='authenticate' user='u' password='secret' hidden='password' name='n'/>";
        let login = Login::read(text).unwrap();
        assert_eq!(login.user, "u");
        assert_eq!(login.password, "secret");
        assert_eq!(login.name.as_deref(), Some("n"));
        assert!(!format!("{login:?}").contains("secret"));
        for (text, reason) in [
            ("<a op='authenticate' user='u' password='p'/>", "Wrong tag: a"),
            ("<cib_command op='register' user='u' password='p'/>", "Wrong operation: register"),
            ("<cib_command user='u' password='p'/>", "Wrong operation: (null)"),
            ("<cib_command op='authenticate' user='u'/>", "missing auth credentials"),
            ("<cib_command op='authenticate' password='p'/>", "missing auth credentials"),
        ] {
            assert_eq!(Login::read(text).unwrap_err().to_string(), reason);
        }
    }

    #[test]
    fn log_messages_contain_no_password_and_no_line_breaks() {
        for text in ["no XML", "<cib_command password='x'><secret></cib_command>", "<cib_command secret secret/>"] {
            let error = Login::read(text).unwrap_err();
            assert!(matches!(error, LoginError::Text(..)) && !error.to_string().contains("secret"), "{error}");
        }
        let error = Login::read("<cib_command op='a&#10;b'/>").unwrap_err();
        assert_eq!(error.to_string(), "Wrong operation: a\\nb");
        assert_eq!(sanitize_for_log(&"é".repeat(1000)).chars().count(), LOGGED_INPUT_MAX);
    }
}
