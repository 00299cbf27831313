//! The two pipes between a child and its parent, and their protocol.

use core_types::CsError;
use std::fs::File;
use std::io::{Read, Write};

/// A command from the child to its parent. Each one is a byte; [`Command::DataStore`] and [`Command::WarnSignal`] have arguments.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub(crate) enum Command {
    Start = 0,
    Stop = 1,
    HealthCheck = 2,
    /// Followed by the length as a `usize`, and the data.
    DataStore = 3,
    /// Followed by the signal as an `i32`.
    WarnSignal = 4,
    MarkFailed = 5,
}

impl Command {
    /// Returns the command with this code, or `None` for an unknown one.
    pub(crate) fn from_byte(byte: u8) -> Option<Command> {
        use Command::{DataStore, HealthCheck, MarkFailed, Start, Stop, WarnSignal};
        [Start, Stop, HealthCheck, DataStore, WarnSignal, MarkFailed].into_iter().find(|&command| command as u8 == byte)
    }
}

/// The child's ends of the pipes.
pub(crate) struct Parent {
    pub(crate) commands: File,
    pub(crate) replies: File,
}

impl Parent {
    /// Sends a command that has no reply.
    pub(crate) fn send(&self, command: Command) -> Result<(), CsError> {
        write(&self.commands, &[command as u8])
    }

    /// Sends a command with its arguments and waits for the reply. The caller must hold `crate::state::take_turn`, so that only
    /// one request is pending.
    pub(crate) fn request(&self, command: Command, arguments: &[&[u8]]) -> Result<(), CsError> {
        self.send(command)?;
        arguments.iter().try_for_each(|bytes| write(&self.commands, bytes))?;
        let mut code = [0; 4];
        read(&self.replies, &mut code)?;
        CsError::check(i32::from_ne_bytes(code))
    }
}

/// The parent's ends of the pipes.
pub(crate) struct Child {
    pub(crate) commands: File,
    pub(crate) replies: File,
}

impl Child {
    /// Replies to a command with a `cs_error_t`.
    pub(crate) fn reply(&self, result: Result<(), CsError>) {
        let _ignored = write(&self.replies, &CsError::code(result).to_ne_bytes()); // the next read detects the child's end
    }

    /// Waits for the next command and returns its byte. Returns `None` if the child has closed the pipe.
    pub(crate) fn read_command(&self) -> Result<Option<u8>, CsError> {
        let mut byte = [0];
        loop {
            match (&self.commands).read(&mut byte) {
                Ok(0) => return Ok(None),
                Ok(_) => return Ok(Some(byte[0])),
                Err(error) if error.kind() == std::io::ErrorKind::Interrupted => {}
                Err(_) => return Err(CsError::Library),
            }
        }
    }
}

/// Creates both pipes for a new child. Returns the child's ends, then the parent's.
pub(crate) fn create_pipes() -> Result<(Parent, Child), CsError> {
    let pipe = || nix::unistd::pipe().map_err(|_| CsError::Library);
    let (commands_read, commands_write) = pipe()?;
    let (replies_read, replies_write) = pipe()?;
    Ok((
        Parent { commands: commands_write.into(), replies: replies_read.into() },
        Child { commands: commands_read.into(), replies: replies_write.into() },
    ))
}

/// Writes all bytes to a pipe. Every failure is `CS_ERR_LIBRARY`.
pub(crate) fn write(mut pipe: &File, bytes: &[u8]) -> Result<(), CsError> {
    pipe.write_all(bytes).map_err(|_| CsError::Library)
}

/// Reads from a pipe until the buffer is full. Every failure, including the pipe's end, is `CS_ERR_LIBRARY`.
pub(crate) fn read(mut pipe: &File, bytes: &mut [u8]) -> Result<(), CsError> {
    pipe.read_exact(bytes).map_err(|_| CsError::Library)
}
