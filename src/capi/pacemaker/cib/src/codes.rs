//! The result codes of the library's functions, which are negative.

use std::ffi::c_int;

pub(crate) const EINVAL: c_int = -libc::EINVAL;
pub(crate) const ENOTCONN: c_int = -libc::ENOTCONN;
pub(crate) const EPROTO: c_int = -libc::EPROTO;
pub(crate) const ECOMM: c_int = -libc::ECOMM;
pub(crate) const ENOMSG: c_int = -libc::ENOMSG;
pub(crate) const ENXIO: c_int = -libc::ENXIO;
pub(crate) const UNSUPPORTED: c_int = -libc::EPROTONOSUPPORT;
