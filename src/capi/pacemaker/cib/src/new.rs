//! Functions that create and free connections to the CIB.

use crate::connection::{Connection, Variant};
use crate::disk::log_lines;
use crate::file::FileCib;
use crate::native::Native;
use crate::remote::RemoteCib;
use crate::types::{Cib, variant::UNDEFINED};
use crate::{methods, notifications, replies};
use capi_ffi::pacemaker::{entry, malloc_bytes};
use capi_ffi::{Handle, Text};
use core_types::paths;
use glib_sys::{GFALSE, gboolean};
use pacemaker_client::cib::Address;
use std::ffi::{CStr, OsStr, c_char, c_int};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::ptr::null_mut;
use std::rc::Rc;

/// Creates a disconnected `cib_t`. As upstream does, also removes all reply callbacks of the process.
fn new_connection(variant: Option<Box<dyn Variant>>) -> Rc<Connection> {
    replies::remove_all();

    let kind = variant.as_ref().map_or(UNDEFINED, |variant| variant.kind());
    Connection::create(variant, methods::table(kind), methods::perform)
}

fn create(variant: impl Variant) -> *mut Cib {
    new_connection(Some(Box::new(variant))).as_ptr()
}

/// Creates the `cib_t` that the environment selects: a shadow CIB, a file, another host's manager, or by default this host's
/// manager.
pub(crate) fn from_environment() -> Rc<Connection> {
    let mut lines = Vec::new();
    let file = sys_cib::selected_file(&mut lines).filter(pacemaker_client::settings::is_set);
    log_lines(&lines, c"cib_utils.c");

    let variant: Box<dyn Variant> = if let Some(path) = file {
        Box::new(FileCib::new(path))
    } else if let Some(address) = Address::from_environment() {
        Box::new(RemoteCib::new(address))
    } else {
        Box::new(Native::default())
    };
    new_connection(Some(variant))
}

/// Returns the path of a shadow CIB.
fn shadow_file(name: &CStr) -> PathBuf {
    let mut lines = Vec::new();
    let path = sys_cib::shadow_file(OsStr::from_bytes(name.to_bytes()), Path::new(paths::CIB), &mut lines);
    log_lines(&lines, c"cib_utils.c");
    path
}

/// Removes a connection's callbacks for events, and the callbacks for the calls of all connections.
fn remove_callbacks(cib: Option<&Connection>) {
    if let Some(cib) = cib {
        notifications::remove_all(cib);
    }
    replies::remove_all();
}

/// Removes all callbacks, signs off and frees a connection.
pub(crate) fn delete(cib: Option<Rc<Connection>>) {
    remove_callbacks(cib.as_deref());
    if let Some(cib) = cib {
        cib.free();
    }
}

/// Creates a connection to the CIB that the environment selects.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_new() -> *mut Cib {
    from_environment().as_ptr()
}

/// Like `cib_new()`, but ignores `CIB_shadow`. For pacemaker 2.1, removes it from the environment.
///
/// # Safety
/// No other thread uses the environment.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_new_no_shadow() -> *mut Cib {
    const NAME: &str = "CIB_shadow";
    let shadow = std::env::var_os(NAME);
    // SAFETY: no other thread uses the environment, as this function requires
    unsafe { std::env::remove_var(NAME) };

    let cib = from_environment();
    if cfg!(pacemaker_3)
        && let Some(shadow) = shadow
    {
        // SAFETY: no other thread uses the environment, as this function requires
        unsafe { std::env::set_var(NAME, shadow) };
    }
    cib.as_ptr()
}

/// Creates a `cib_t` without a variant, which cannot connect.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_new_variant() -> *mut Cib {
    new_connection(None).as_ptr()
}

/// Creates a connection to this host's manager.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_native_new() -> *mut Cib {
    create(Native::default())
}

/// Creates a connection to another host's manager. Without a password, the user is asked for one at sign-on.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_remote_new(
    server: Text,
    user: Text,
    password: Text,
    port: c_int,
    encrypted: gboolean,
) -> *mut Cib {
    let [server, user, password] = [server, user, password].map(Text::owned);
    create(RemoteCib::new(Address { server, user, password, port, encrypted: encrypted != GFALSE }))
}

/// Creates a connection to a file. Null stands for the file that `CIB_file` names.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_file_new(path: Text) -> *mut Cib {
    let given = path.get().map(|path| OsStr::from_bytes(path.to_bytes()).to_owned());
    given.or_else(|| std::env::var_os("CIB_file")).map_or(null_mut(), |path| create(FileCib::new(path.into())))
}

/// Creates a connection to a shadow CIB. Returns null for null.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_shadow_new(name: Text) -> *mut Cib {
    name.get().map_or(null_mut(), |name| create(FileCib::new(shadow_file(name))))
}

/// Returns the path of a shadow CIB. The caller frees it.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn get_shadow_file(name: Text) -> *mut c_char {
    // Upstream passes null to printf(3).
    malloc_bytes(shadow_file(name.get().unwrap_or(c"(null)")).as_os_str().as_bytes())
}

/// Removes all callbacks, also those for calls of other connections.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_free_callbacks(cib: Handle<Cib>) {
    remove_callbacks(cib.state().as_deref());
}

/// Signs off and frees a connection.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_delete(cib: Handle<Cib>) {
    delete(cib.state());
}
