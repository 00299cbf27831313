//! Clients on other hosts: logins and messages (`based_remote.c`).
//!
//! A client first sends its user name and password, and receives its id. Then it is handled like a local client, with three
//! differences: its messages arrive over a stream, have no flags, and cannot name another node.

use super::{Action, ClientId, Envelope, Manager, System, messages};
use core_ipc::{Flags, encode_remote};
use core_types::leading_digits;
use core_xml::Document;
use std::rc::Rc;
use std::time::Duration;

/// Timeout of a client's TLS handshake, and again of its login (`REMOTE_AUTH_TIMEOUT`).
pub const LOGIN_WITHIN: Duration = Duration::from_secs(10);
/// Maximum length of a login in bytes, including its terminator. The reference has no limit.
pub const LOGIN_MAX: usize = 16 << 10;
/// Attribute with a client's name in its messages.
const NAME: &str = "cn";

/// Attributes of the CIB's root that set ports, with whether the port uses TLS.
pub const PORTS: [(bool, &str); 2] = [(true, "remote-tls-port"), (false, "remote-clear-port")];

/// Parses a port (`pcmk__scan_port()`). Returns `None` for port 0.
///
/// # Errors
/// A message for the log if the text is no port.
pub fn port(text: &str) -> Result<Option<u16>, String> {
    let Some((digits, _)) = leading_digits(text) else {
        return Err(format!("Could not parse integer from '{text}' (using -1 instead): No digits found"));
    };
    match digits.parse::<u16>() {
        Ok(port) => Ok(Some(port).filter(|port| *port != 0)),
        Err(_) if digits.trim_start_matches(['-', '0']).is_empty() => Ok(None),
        Err(_) => Err(format!("Ignoring port specification '{text}' not in valid range (0-65535)")),
    }
}

impl Manager {
    /// Notifies a client of its successful login.
    pub fn welcome(&mut self, client: ClientId) {
        let Some(uuid) = self.clients.get(&client).map(|client| &client.identity.uuid) else { return };
        let welcome = messages::welcome(messages::LOGIN_RESULT, uuid);
        self.send_remote(&[client], &self.text_of(&welcome));
    }

    /// Handles a message from a client on another host. Replaces the attributes that identify its sender, and removes
    /// its target node. Ignores messages that are not commands.
    pub fn receive_remote(&mut self, from: ClientId, mut request: Document, system: System<'_>) {
        let root = request.root();
        let Some(client) = self.clients.get_mut(&from) else { return };
        if !request.name(root).is_some_and(|name| name.eq_ignore_ascii_case(messages::COMMAND)) {
            return;
        }
        let name = client.name.get_or_insert_with(|| {
            request.attribute(root, NAME).map_or_else(|| client.identity.uuid.clone(), str::to_owned)
        });
        // only nodes may set these attributes
        for name in [messages::ORIGIN, messages::HOST, messages::UPDATE, messages::ACL_USER] {
            request.remove_attribute(root, name);
        }
        let attributes = [
            (messages::TYPE, messages::NAME),
            (messages::CLIENT_ID, &client.identity.uuid),
            (messages::CLIENT_NAME, name),
            (messages::USER, &client.identity.user),
        ];
        attributes.iter().for_each(|(name, value)| request.set_attribute(root, name, value));
        for (name, value) in [(messages::CALL_ID, client.identity.uuid.as_str()), (messages::CALL_OPTIONS, "0")] {
            if request.attribute(root, name).is_none() {
                request.set_attribute(root, name, value);
            }
        }
        self.dispatch(from, Envelope { id: 0, flags: Flags::empty() }, request, system);
    }

    /// Sends a text to clients on other hosts.
    pub(super) fn send_remote(&mut self, to: &[ClientId], text: &str) {
        if to.is_empty() {
            return;
        }
        self.remote_messages += 1;
        let bytes: Rc<[u8]> = encode_remote(text, self.remote_messages).into();
        self.actions.extend(to.iter().map(|to| Action::Remote(*to, bytes.clone())));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ports_are_parsed_like_c_integers() {
        for (text, found) in
            [("1234", Some(1234)), ("0", None), ("-0", None), (" +7x", Some(7)), ("65535", Some(65535))]
        {
            assert_eq!(port(text), Ok(found), "{text}");
        }
        for text in ["65536", "-1", "99999999999999999999", "", "x1", "-"] {
            assert!(port(text).is_err(), "{text}");
        }
    }
}
