//! Defines votequorum's messages with clients (`ipc_votequorum.h`).
//! Their layout is that of x86-64. Private fields are C padding: written as zero, never read.

pub mod extra_info;
pub mod ipc;

/// The name of the socket for clients.
pub const SERVICE: &str = "votequorum";

/// The node id that stands for the quorum device (`VOTEQUORUM_QDEVICE_NODEID`).
pub const QDEVICE_NODEID: u32 = 0;

/// The default of `quorum.device.sync_timeout`, in milliseconds (`VOTEQUORUM_QDEVICE_DEFAULT_SYNC_TIMEOUT`).
pub const QDEVICE_SYNC_TIMEOUT: u32 = 30_000;

/// Size of a quorum device's name in bytes, including its NUL (`VOTEQUORUM_QDEVICE_MAX_NAME_LEN`).
pub const QDEVICE_NAME_MAX: usize = 255;

/// Maximum length of a quorum device's extra information, in bytes (`VOTEQUORUM_QDEVICE_EXTRA_NODEINFO_MAXSIZE`).
pub const EXTRA_INFO_MAX: usize = 4096;

/// A quorum device's name in its fixed field.
pub type NameField = [u8; QDEVICE_NAME_MAX];

/// Returns a name as a fixed field, or `None` if it is too long.
pub fn encode_name(name: &[u8]) -> Option<NameField> {
    let mut field = [0; QDEVICE_NAME_MAX];
    (name.len() < field.len()).then(|| field[..name.len()].copy_from_slice(name))?;
    Some(field)
}

/// Returns the name in a field without its NUL, or `None` if there is no NUL.
pub fn decode_name(field: &NameField) -> Option<&[u8]> {
    field.iter().position(|&byte| byte == 0).map(|end| &field[..end])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_need_room_for_their_nul() {
        assert_eq!(decode_name(&encode_name(&[b'x'; 254]).unwrap()), Some(&[b'x'; 254][..]));
        assert_eq!(encode_name(&[b'x'; 255]), None);
        assert_eq!(decode_name(&[b'x'; 255]), None);
    }
}
