//! The login of a client on another host.

use super::{COMMAND, set_root_attributes};
use core_xml::Document;

/// The attribute of a login that says what it is.
pub const OPERATION: &str = "op";
/// The value of [`OPERATION`].
pub const AUTHENTICATE: &str = "authenticate";
/// The attribute with the user's name.
pub const USER: &str = "user";
/// The attribute with the user's password.
pub const PASSWORD: &str = "password";
/// The attribute with the client's name.
pub const NAME: &str = "name";

/// Creates a client's first message. The reply has its id ([`super::client_id`]).
#[must_use]
pub fn login(user: &str, password: Option<&str>) -> Document {
    let mut login = Document::new(COMMAND);
    // the attribute `hidden` names the one that logs must not show
    let hidden = ("hidden", Some(PASSWORD));
    set_root_attributes(
        &mut login,
        &[(OPERATION, Some(AUTHENTICATE)), (USER, Some(user)), (PASSWORD, password), hidden],
    );
    login
}
