//! A serial line with eight bits, no parity and hardware flow control.

use nix::sys::termios::{self, BaudRate, ControlFlags, FlushArg, InputFlags, SetArg};
use std::fs::File;
use std::io::{self, Read, Write};
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::fs::OpenOptionsExt;

/// An open line.
#[derive(Debug)]
pub struct SerialLine(File);

impl SerialLine {
    /// Opens and locks a device.
    ///
    /// # Errors
    /// It is missing, in use or no terminal, or the speed is unknown.
    pub fn open(device: &str, baud: u32) -> io::Result<SerialLine> {
        let speed = match baud {
            9600 => BaudRate::B9600,
            19_200 => BaudRate::B19200,
            38_400 => BaudRate::B38400,
            57_600 => BaudRate::B57600,
            115_200 => BaudRate::B115200,
            230_400 => BaudRate::B230400,
            460_800 => BaudRate::B460800,
            _ => return Err(io::Error::other(format!("the speed {baud} is not supported"))),
        };
        let file =
            File::options().read(true).write(true).custom_flags(libc::O_NOCTTY | libc::O_NONBLOCK).open(device)?;
        file.try_lock().map_err(|_| io::ErrorKind::ResourceBusy)?;
        let mut settings = termios::tcgetattr(&file)?;
        termios::cfmakeraw(&mut settings);
        termios::cfsetspeed(&mut settings, speed)?;
        settings.input_flags = InputFlags::IGNBRK | InputFlags::IGNCR;
        settings.control_flags |= ControlFlags::CREAD | ControlFlags::CLOCAL | ControlFlags::CRTSCTS;
        termios::tcsetattr(&file, SetArg::TCSANOW, &settings)?;
        termios::tcflush(&file, FlushArg::TCIOFLUSH)?;
        Ok(SerialLine(file))
    }

    /// Hands a few bytes to the driver.
    ///
    /// # Errors
    /// The other end does not read. What the driver still holds is then discarded, because it would arrive too late.
    pub fn send(&self, bytes: &[u8]) -> io::Result<()> {
        (&self.0).write_all(bytes).inspect_err(|_| self.discard_output())
    }

    fn discard_output(&self) {
        let _ignored = termios::tcflush(&self.0, FlushArg::TCOFLUSH); // it fails if the device is gone, and its output with it
    }

    /// Receives bytes into `buffer`.
    ///
    /// # Errors
    /// `WouldBlock` if there are none; another one if the device is gone.
    pub fn receive<'a>(&self, buffer: &'a mut [u8]) -> io::Result<&'a [u8]> {
        match (&self.0).read(buffer)? {
            0 => Err(io::ErrorKind::NotConnected.into()),
            length => Ok(&buffer[..length]),
        }
    }
}

impl AsFd for SerialLine {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}

impl Drop for SerialLine {
    /// Without this, closing a line whose other end does not read takes 30 s.
    fn drop(&mut self) {
        self.discard_output();
    }
}
