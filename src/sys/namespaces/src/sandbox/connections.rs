//! Keeps a program from reaching daemons and other hosts.
//!
//! Agents must see the real interfaces and routes, so they stay in the host's network namespace, which also has the abstract
//! sockets of the cluster's daemons. A seccomp filter cannot read an address, so it passes these calls to a thread that does
//! (`seccomp_unotify(2)`).

use libc::{
    BPF_ABS, BPF_JEQ, BPF_JMP, BPF_LD, BPF_RET, BPF_W, SECCOMP_RET_ALLOW, SECCOMP_RET_ERRNO, SECCOMP_RET_KILL_PROCESS,
    SECCOMP_RET_USER_NOTIF, c_long, seccomp_data, seccomp_notif, seccomp_notif_resp, sock_filter, sock_fprog,
};
use nix::errno::Errno;
use std::{
    fs::File,
    io,
    mem::{self, offset_of},
    os::{
        fd::{AsRawFd, FromRawFd, OwnedFd},
        unix::{fs::FileExt, net::UnixDatagram},
    },
    path::Path,
    sync::Once,
    thread,
};

/// The sockets, or their directories, through which the C library looks up users and hosts.
pub(crate) const NAME_SERVICES: [&str; 6] = [
    "/run/nscd/socket",
    "/run/nslcd/socket",
    "/run/samba/winbindd/pipe",
    "/run/systemd/resolve/io.systemd.Resolve",
    "/run/systemd/userdb",
    "/var/lib/sss/pipes/nss",
];
/// The sockets that `su` and `logger` try, but do not need.
const OPTIONAL: [&str; 3] = ["/dev/log", "/run/systemd/journal", "/run/dbus/system_bus_socket"];
const DNS_PORT: u16 = 53;

/// The number of `socketcall(2)`, through which the C library may make the other calls. The other 64-bit architectures lack it.
const SOCKETCALL: Option<c_long> = cfg_select! {
    any(target_arch = "powerpc64", target_arch = "s390x", target_arch = "sparc64") => Some(libc::SYS_socketcall),
    _ => None,
};

/// The calls of [`RULES`] that `socketcall(2)` can make: its first argument (`linux/net.h`), the call, and its number of arguments.
const SUBCALLS: [(u32, c_long, usize); 5] = [
    (3, libc::SYS_connect, 3),
    (4, libc::SYS_listen, 2),
    (11, libc::SYS_sendto, 6),
    (16, libc::SYS_sendmsg, 3),
    (20, libc::SYS_sendmmsg, 4),
];

/// The system calls that are not simply allowed.
const RULES: [(c_long, u32); 6] = [
    (libc::SYS_connect, SECCOMP_RET_USER_NOTIF),
    (libc::SYS_sendto, SECCOMP_RET_USER_NOTIF),
    (libc::SYS_sendmsg, SECCOMP_RET_USER_NOTIF),
    (libc::SYS_sendmmsg, SECCOMP_RET_USER_NOTIF),
    // It succeeds without effect, because `nginx -t` would take the port from a real start.
    (libc::SYS_listen, SECCOMP_RET_ERRNO),
    (libc::SYS_io_uring_setup, SECCOMP_RET_ERRNO | libc::ENOSYS as u32),
];

mod ioctls {
    #![allow(unreachable_pub, reason = "the macro only makes public functions")]
    nix::ioctl_readwrite!(receive, b'!', 0, libc::seccomp_notif);
    nix::ioctl_readwrite!(respond, b'!', 1, libc::seccomp_notif_resp);
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Access {
    Allowed,
    /// Refused, which is no reason for the program to fail.
    Ignored,
    Refused,
    /// It succeeds without effect.
    Pretended,
}

/// Restricts this thread and its future children.
pub(crate) fn restrict(report_refusal: fn()) -> io::Result<()> {
    let listener = install_filter()?;
    thread::Builder::new().spawn(move || supervise(&listener, report_refusal))?;

    // Before Linux 5.5, the supervisor cannot let a call continue. It then exits, and this one fails.
    let (sender, _receiver) = UnixDatagram::pair()?;
    nix::sys::socket::send(sender.as_raw_fd(), &[0], nix::sys::socket::MsgFlags::empty())?;
    Ok(())
}

/// Returns the kernel's `AUDIT_ARCH_*` for this program: its ELF machine, with flags for 64 bits and for the byte order.
fn architecture() -> io::Result<u32> {
    const IS_64_BIT: u32 = 1 << 31;
    const BYTE_ORDER: u32 = if cfg!(target_endian = "little") { 1 << 30 } else { 0 };

    let mut machine = [0; 2];
    File::open("/proc/self/exe")?.read_exact_at(&mut machine, offset_of!(libc::Elf64_Ehdr, e_machine) as u64)?;
    Ok(u32::from(u16::from_ne_bytes(machine)) | IS_64_BIT | BYTE_ORDER)
}

fn install_filter() -> io::Result<OwnedFd> {
    let statement = |code: u32, k| sock_filter { code: code as u16, jt: 0, jf: 0, k };
    let load = |offset: usize| statement(BPF_LD | BPF_W | BPF_ABS, offset as u32);
    let compare = |value| statement(BPF_JMP | BPF_JEQ, value);

    let mut code = vec![
        load(offset_of!(seccomp_data, arch)),
        sock_filter { jt: 1, ..compare(architecture()?) },
        statement(BPF_RET, SECCOMP_RET_KILL_PROCESS),
        load(offset_of!(seccomp_data, nr)),
    ];
    for (call, action) in RULES.into_iter().chain(SOCKETCALL.map(|call| (call, SECCOMP_RET_USER_NOTIF))) {
        code.extend([sock_filter { jf: 1, ..compare(call as u32) }, statement(BPF_RET, action)]);
    }
    code.push(statement(BPF_RET, SECCOMP_RET_ALLOW));

    let program = sock_fprog { len: code.len() as u16, filter: code.as_mut_ptr() };
    let flags = libc::SECCOMP_FILTER_FLAG_NEW_LISTENER;
    // SAFETY: seccomp(2) copies the program, which has `len` instructions.
    let result = unsafe { libc::syscall(libc::SYS_seccomp, libc::SECCOMP_SET_MODE_FILTER, flags, &raw const program) };
    // SAFETY: with this flag, the result is a new descriptor.
    Ok(unsafe { OwnedFd::from_raw_fd(Errno::result(result)? as i32) })
}

/// Answers the filter's questions. If this returns, all filtered calls fail.
fn supervise(listener: &OwnedFd, report_refusal: fn()) {
    let first_refusal = Once::new();
    let answer = || {
        // SAFETY: the structure has only integers, and the kernel requires them to be zero.
        let mut call: seccomp_notif = unsafe { mem::zeroed() };
        // SAFETY: this request fills a `seccomp_notif`.
        unsafe { ioctls::receive(listener.as_raw_fd(), &raw mut call) }?;

        let access = judge_call(&call, SOCKETCALL).unwrap_or(Access::Refused);
        if access == Access::Refused {
            first_refusal.call_once(report_refusal);
        }
        let mut response = seccomp_notif_resp { id: call.id, val: 0, error: 0, flags: 0 };
        match access {
            Access::Allowed => response.flags = libc::SECCOMP_USER_NOTIF_FLAG_CONTINUE as u32,
            // Clients would retry after ECONNREFUSED.
            Access::Ignored | Access::Refused => response.error = -libc::EACCES,
            Access::Pretended => {}
        }
        // SAFETY: this request reads a `seccomp_notif_resp`.
        unsafe { ioctls::respond(listener.as_raw_fd(), &raw mut response) }
    };

    // ENOENT means that a signal has interrupted the caller.
    while matches!(answer(), Ok(_) | Err(Errno::EINTR | Errno::ENOENT)) {}
}

/// Decides about a call that the filter has passed on. `socketcall` is the number of that call, if there is one.
fn judge_call(call: &seccomp_notif, socketcall: Option<c_long>) -> io::Result<Access> {
    let memory = File::open(format!("/proc/{}/mem", call.pid))?;
    let mut number = c_long::from(call.data.nr);
    let mut arguments = call.data.args;

    if Some(number) == socketcall {
        let found = SUBCALLS.into_iter().find(|(subcall, ..)| *subcall == arguments[0] as u32);
        let Some((_, direct, count)) = found else { return Ok(Access::Allowed) };
        let mut words = [[0; 8]; 6];
        memory.read_exact_at(words[..count].as_flattened_mut(), arguments[1])?;
        number = direct;
        arguments = words.map(u64::from_ne_bytes);
    }

    if number == libc::SYS_listen {
        return Ok(Access::Pretended);
    }
    read_address(&memory, number, arguments).map(|address| judge(&address))
}

/// Returns the destination of a call. It is empty for a socket that is connected already.
fn read_address(memory: &File, number: c_long, arguments: [u64; 6]) -> io::Result<Vec<u8>> {
    let (pointer, length) = match number {
        libc::SYS_connect => (arguments[1], arguments[2] as u32),
        libc::SYS_sendto => (arguments[4], arguments[5] as u32),
        _ => {
            // A `msghdr` begins with the address and its length.
            let (mut pointer, mut length) = ([0; 8], [0; 4]);
            memory.read_exact_at(&mut pointer, arguments[1])?;
            memory.read_exact_at(&mut length, arguments[1].saturating_add(8))?;
            (u64::from_ne_bytes(pointer), u32::from_ne_bytes(length))
        }
    };
    if pointer == 0 {
        return Ok(Vec::new());
    }

    let mut address = vec![0; size_of::<libc::sockaddr_storage>().min(length as usize)];
    memory.read_exact_at(&mut address, pointer)?;
    Ok(address)
}

fn judge(address: &[u8]) -> Access {
    let is_zero = |range: std::ops::Range<usize>| {
        address.get(range).is_some_and(|bytes: &[u8]| bytes.iter().all(|byte| *byte == 0))
    };
    let Some((family, rest)) = address.split_first_chunk() else { return Access::Allowed };
    match i32::from(u16::from_ne_bytes(*family)) {
        // Without CAP_NET_ADMIN, netlink only answers queries.
        libc::AF_UNSPEC | libc::AF_NETLINK => Access::Allowed,
        // To sort its results, the resolver connects to wildcard addresses, and to port 0.
        libc::AF_INET if is_zero(4..8) => Access::Ignored,
        libc::AF_INET6 if is_zero(8..24) => Access::Ignored,
        libc::AF_INET | libc::AF_INET6 => match rest.first_chunk().map(|port| u16::from_be_bytes(*port)) {
            Some(0 | DNS_PORT) => Access::Allowed,
            _ => Access::Refused,
        },
        libc::AF_UNIX => {
            let name = rest.split(|byte| *byte == 0).next().unwrap_or_default();
            let path = String::from_utf8_lossy(name).replace("/var/run/", "/run/");
            let is_in = |list: &[&str]| list.iter().any(|known| Path::new(&path).starts_with(known));
            if is_in(&NAME_SERVICES) {
                Access::Allowed
            } else if is_in(&OPTIONAL) {
                Access::Ignored
            } else {
                Access::Refused
            }
        }
        _ => Access::Refused,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use nix::sys::socket::{SockaddrIn, SockaddrLike};

    /// Judges a `socketcall(2)` as if this process had made it.
    fn judge_subcall(subcall: u64, arguments: &[u64]) -> Access {
        const NUMBER: i32 = 102;
        let args = [subcall, arguments.as_ptr().expose_provenance() as u64, 0, 0, 0, 0];
        let data = seccomp_data { nr: NUMBER, arch: 0, instruction_pointer: 0, args };
        judge_call(&seccomp_notif { id: 0, pid: std::process::id(), flags: 0, data }, Some(NUMBER.into())).unwrap()
    }

    #[test]
    fn calls_through_socketcall_are_judged_like_direct_ones() {
        for (port, expected) in [(DNS_PORT, Access::Allowed), (80, Access::Refused)] {
            let address = SockaddrIn::new(192, 0, 2, 1, port);
            let pointer = address.as_ptr().expose_provenance() as u64;
            let length = u64::from(address.len());
            assert_eq!(judge_subcall(3, &[5, pointer, length]), expected, "connect");
            assert_eq!(judge_subcall(11, &[5, 0, 0, 0, pointer, length]), expected, "sendto");
        }
        assert_eq!(judge_subcall(4, &[5, 1]), Access::Pretended, "listen");
        assert_eq!(judge_subcall(1, &[2, 1, 0]), Access::Allowed, "socket");
    }
}
