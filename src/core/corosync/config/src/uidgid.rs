//! Reads `uidgid` sections, which list the users and groups that may connect. They are in corosync.conf and in the
//! files of `uidgid.d`.

use crate::language::{Item, Sink};
use crate::map::Map;
use crate::number;
use crate::store::store;
use crate::system_info::SystemInfo;

/// `(uid_t) -1`, which is no valid user or group id.
const INVALID_ID: u32 = u32::MAX;

/// Sets the key that allows a user or group to connect. The value is a number or a name. Fails for unknown names and
/// for keys other than `uid` and `gid`.
pub(crate) fn allow_user_or_group(item: &Item<'_>, system: &dyn SystemInfo, map: &mut Map) -> Result<(), String> {
    let name = String::from_utf8_lossy(item.value);
    let number = number::signed(item.value).and_then(|id| u32::try_from(id).ok()).filter(|&id| id != INVALID_ID);
    let (kind, call, file) = match item.key {
        "uid" => ("user", "getpwnam_r", "passwd"),
        "gid" => ("group", "getgrnam_r", "group"),
        _ => return Err("uidgid: Only uid and gid are allowed items".into()),
    };
    let id = match number {
        Some(id) => id,
        None => {
            let found = if kind == "user" { system.user_id(&name) } else { system.group_id(&name) };
            let missing = || format!("The '{name}' {kind} is not found in /etc/{file}, please read the documentation.");
            found.map_err(|reason| format!("{call}(): {reason}"))?.ok_or_else(missing)?
        }
    };
    store(map, &format!("uidgid.config.{}.{id}", item.key), 1u8)
}

/// A file of `uidgid.d`.
pub(crate) struct Uidgid<'a> {
    pub(crate) map: &'a mut Map,
    pub(crate) system: &'a dyn SystemInfo,
}

impl Sink for Uidgid<'_> {
    type State = ();

    fn open(&mut self, path: &str, _line: usize, (): ()) -> Result<(), String> {
        match path {
            "uidgid" => Ok(()),
            _ => Err("uidgid: Can't add subsection different than uidgid".into()),
        }
    }

    fn item(&mut self, item: &Item<'_>, (): ()) -> Result<(), String> {
        match item.path {
            "uidgid.uid" | "uidgid.gid" => allow_user_or_group(item, self.system, self.map),
            _ => Err("uidgid: Only uid and gid are allowed items".into()),
        }
    }

    fn close(&mut self, (): ()) -> Result<(), String> {
        Ok(())
    }
}
