//! `G_main_add_ll_cluster`: a handle as a source of GLib's main loop.
//!
//! It extends libplumb's source for channels, so that libplumb's functions for sources accept it. Unlike that one, it is also
//! ready for messages that a request has taken out of the channel.

use crate::{channel::RawChannel, handle::Handle};
use glib_sys::{GDestroyNotify, GFALSE, GPollFD, GSource, GSourceFunc, GSourceFuncs, gboolean, gpointer};
use std::{
    ffi::{c_char, c_int, c_long, c_uint},
    ptr::null_mut,
    rc::Rc,
};

/// The caller's function. It reads messages, and returns false to remove the source.
type Dispatch = unsafe extern "C-unwind" fn(*const Handle, gpointer) -> gboolean;

/// `GCHSource` of `clplumbing/GSource_internal.h`.
#[repr(C)]
struct ChannelSource {
    source: GSource,
    magic: c_uint,
    time_limits: [c_long; 2],
    detected: [u8; 8],
    data: gpointer,
    id: c_uint,
    description: *const c_char,
    notify: GDestroyNotify,
    channel: *mut RawChannel,
    is_duplex: gboolean,
    descriptors: [GPollFD; 2],
    is_paused: gboolean,
    dispatch: gpointer,
}

/// `GSource`, followed by the other fields of a `GLLclusterSource`. GLib owns its memory.
#[repr(C)]
struct Source {
    base: ChannelSource,
    handle: Rc<Handle>,
    dispatch: Option<Dispatch>,
}

/// `GSourceFuncs`, with functions through which the caller's exceptions can pass.
#[repr(C)]
struct Functions {
    prepare: unsafe extern "C-unwind" fn(*mut Source, *mut c_int) -> gboolean,
    check: unsafe extern "C-unwind" fn(*mut Source) -> gboolean,
    dispatch: unsafe extern "C-unwind" fn(*mut Source, GSourceFunc, gpointer) -> gboolean,
    finalize: unsafe extern "C-unwind" fn(*mut Source),
    closure_callback: GSourceFunc,
    closure_marshal: Option<unsafe extern "C" fn()>,
}

static FUNCTIONS: Functions =
    Functions { prepare, check, dispatch, finalize, closure_callback: None, closure_marshal: None };

unsafe extern "C-unwind" {
    fn G_main_IPC_Channel_constructor(
        source: *mut GSource,
        channel: *mut RawChannel,
        data: gpointer,
        notify: GDestroyNotify,
    ) -> gpointer;
    fn G_CH_prepare_int(source: *mut GSource, timeout: *mut c_int) -> gboolean;
    fn G_CH_check_int(source: *mut GSource) -> gboolean;
    fn G_CH_dispatch_int(source: *mut GSource, callback: GSourceFunc, data: gpointer) -> gboolean;
    fn G_CH_destroy_int(source: *mut GSource);
}

/// Adds a handle that is signed on to the default main loop. Returns null for other handles.
///
/// # Safety
/// `handle` is null or a handle. The functions can be called with `data` while the source exists.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn G_main_add_ll_cluster(
    priority: c_int,
    handle: *const Handle,
    can_recurse: gboolean,
    dispatch: Option<Dispatch>,
    data: gpointer,
    notify: GDestroyNotify,
) -> *mut Source {
    let add = |handle: &Rc<Handle>| {
        let channel = handle.session()?.client.transport().raw();
        let functions = (&raw const FUNCTIONS).cast::<GSourceFuncs>().cast_mut();
        // SAFETY: GLib returns zeroed room for a `Source` and only reads the functions; libplumb counts its reference to the channel
        unsafe {
            let source = glib_sys::g_source_new(functions, size_of::<Source>() as c_uint);
            G_main_IPC_Channel_constructor(source, channel, data, notify);
            glib_sys::g_source_set_priority(source, priority);
            glib_sys::g_source_set_can_recurse(source, can_recurse);
            let whole = source.cast::<Source>();
            (&raw mut (*whole).handle).write(Rc::clone(handle));
            (*whole).dispatch = dispatch;
            (*whole).base.description = c"connection to heartbeat".as_ptr();
            (*whole).base.id = glib_sys::g_source_attach(source, null_mut());
            Ok(whole)
        }
    };
    // SAFETY: the caller's promise
    unsafe { Handle::enter(handle, null_mut(), add) }
}

/// Returns whether the caller has something to read, or the channel has work. After a sign-off, the source rests.
fn is_ready(handle: &Handle, has_channel_work: gboolean) -> gboolean {
    let is_ready = || !handle.is_signed_off() && (has_channel_work != GFALSE || handle.is_ready().unwrap_or(false));
    capi_ffi::protect(is_ready).unwrap_or(false).into()
}

unsafe extern "C-unwind" fn prepare(source: *mut Source, timeout: *mut c_int) -> gboolean {
    // SAFETY: GLib passes a live source of `G_main_add_ll_cluster`
    unsafe { is_ready(&(*source).handle, G_CH_prepare_int(source.cast(), timeout)) }
}

unsafe extern "C-unwind" fn check(source: *mut Source) -> gboolean {
    // SAFETY: as in `prepare`
    unsafe { is_ready(&(*source).handle, G_CH_check_int(source.cast())) }
}

/// Lets the channel send and receive, and calls the caller's function if it has something to read. The source stays until the
/// function returns false or the connection has ended.
unsafe extern "C-unwind" fn dispatch(source: *mut Source, callback: GSourceFunc, data: gpointer) -> gboolean {
    // SAFETY: as in `prepare`; the caller's function gets its own data, and this frame owns nothing that an exception would leak
    unsafe {
        let (is_connected, handle) = (G_CH_dispatch_int(source.cast(), callback, data), &(*source).handle);
        let function = (*source).dispatch.filter(|_| is_ready(handle, GFALSE) != GFALSE);
        let is_wanted = function.is_none_or(|function| function(Rc::as_ptr(handle), (*source).base.data) != GFALSE);
        (is_wanted && is_connected != GFALSE).into()
    }
}

/// Notifies the caller, and then deletes the handle.
unsafe extern "C-unwind" fn finalize(source: *mut Source) {
    // SAFETY: GLib calls this once, and then frees the source without reading the handle
    unsafe {
        G_CH_destroy_int(source.cast());
        capi_ffi::protect(|| (&raw const (*source).handle).read().delete().is_ok());
    }
}
