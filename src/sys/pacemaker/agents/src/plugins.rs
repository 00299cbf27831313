//! Linux-HA plugins, which libstonith loads. Without this library there are none.

use core_types::text::{from_bytes, to_bytes};
use libloading::os::unix::{Library, RTLD_GLOBAL, RTLD_LAZY};
use std::ffi::{CStr, CString, c_char, c_int, c_uint, c_void};
use std::mem::ManuallyDrop;
use std::sync::OnceLock;

const LIBRARY: &str = "libstonith.so.1";
/// The library that loads the plugins for libstonith.
const LOADER: &str = "libpils.so.2";

/// Texts that describe a plugin (`stonith/stonith.h`).
#[derive(Clone, Copy)]
#[repr(i32)]
enum Info {
    Parameters = 1,
    ShortDescription = 2,
    LongDescription = 4,
}

/// A function that logs for a plugin: priority, format and its arguments (`PILLogFun`).
pub type LogFunction = unsafe extern "C-unwind" fn(c_uint, *const c_char, ...);

/// The functions of libstonith. The library stays loaded until the process ends.
struct Functions {
    types: unsafe extern "C" fn() -> *mut *mut c_char,
    free_list: unsafe extern "C" fn(*mut *mut c_char),
    new: unsafe extern "C" fn(*const c_char) -> *mut c_void,
    delete: unsafe extern "C" fn(*mut c_void),
    set_log: unsafe extern "C" fn(*mut c_void, LogFunction),
    get_info: unsafe extern "C" fn(*mut c_void, c_int) -> *const c_char,
}

/// Opens a library, which stays loaded until the process ends. Plugins use its symbols without being linked with it.
fn open(name: &str) -> Result<ManuallyDrop<Library>, libloading::Error> {
    // SAFETY: the initialisation of libstonith and libpils has no preconditions
    unsafe { Library::open(Some(name), RTLD_LAZY | RTLD_GLOBAL) }.map(ManuallyDrop::new)
}

impl Functions {
    /// Loads libpils and libstonith and looks up the functions. Fails if a library or a symbol is missing.
    fn load() -> Result<Functions, libloading::Error> {
        open(LOADER)?;
        let library = open(LIBRARY)?;
        // SAFETY: the functions have these types in stonith/stonith.h; the library is never closed
        unsafe {
            Ok(Functions {
                types: *library.get(b"stonith_types")?,
                free_list: *library.get(b"stonith_free_hostlist")?,
                new: *library.get(b"stonith_new")?,
                delete: *library.get(b"stonith_delete")?,
                set_log: *library.get(b"stonith_set_log")?,
                get_info: *library.get(b"stonith_get_info")?,
            })
        }
    }
}

/// Returns libstonith's functions, or `None` if it is not installed.
fn library() -> Option<&'static Functions> {
    static LOADED: OnceLock<Option<Functions>> = OnceLock::new();
    LOADED.get_or_init(|| Functions::load().ok()).as_ref()
}

/// A plugin that is loaded. It is freed on drop.
struct Plugin(*mut c_void, &'static Functions);

impl Plugin {
    /// Loads the plugin with this name. Returns `None` if it or libstonith is not installed.
    fn load(name: &str) -> Option<Plugin> {
        let (functions, name) = (library()?, CString::new(to_bytes(name)).ok()?);
        // SAFETY: stonith_new(): a string
        let object = unsafe { (functions.new)(name.as_ptr()) };
        (!object.is_null()).then_some(Plugin(object, functions))
    }

    /// Returns one of the plugin's descriptive texts, or `None` if it has none.
    fn info(&self, info: Info) -> Option<String> {
        // SAFETY: stonith_get_info(): a live object; null or a string, which is copied
        unsafe {
            let text = (self.1.get_info)(self.0, info as c_int);
            (!text.is_null()).then(|| from_bytes(CStr::from_ptr(text).to_bytes()).into_owned())
        }
    }
}

impl Drop for Plugin {
    fn drop(&mut self) {
        // SAFETY: stonith_delete(): a live object, which is not used any more
        unsafe { (self.1.delete)(self.0) };
    }
}

/// Returns the names of all plugins.
#[must_use]
pub fn names() -> Vec<CString> {
    let Some(functions) = library() else { return Vec::new() };
    // SAFETY: stonith_types(): null or an array of strings, terminated by null, which stonith_free_hostlist() frees
    unsafe {
        let all = (functions.types)();
        if all.is_null() {
            return Vec::new();
        }
        let names = (0..).map(|at| *all.add(at)).take_while(|name| !name.is_null());
        let names = names.map(|name| CStr::from_ptr(name).to_owned()).collect();
        (functions.free_list)(all);
        names
    }
}

/// Returns whether a Linux-HA plugin of this name can be loaded.
#[must_use]
pub fn exists(name: &str) -> bool {
    Plugin::load(name).is_some()
}

/// Returns metadata made from a plugin's texts, or `None` if it does not exist. Without `log`, the plugin logs by itself.
#[must_use]
pub fn metadata(name: &str, log: Option<LogFunction>, release: core_types::Release) -> Option<String> {
    let plugin = Plugin::load(name)?;
    if let Some(log) = log {
        // SAFETY: stonith_set_log(): a live object and a function of the expected type
        unsafe { (plugin.1.set_log)(plugin.0, log) };
    }
    let [long, short, parameters] =
        [Info::LongDescription, Info::ShortDescription, Info::Parameters].map(|info| plugin.info(info));
    Some(core_agents::plugin_metadata(name, long.as_deref(), short.as_deref(), parameters.as_deref(), release))
}

/// Describes a result code of the library that loads plugins; `None` if that is not installed.
#[must_use]
pub fn describe(code: c_int) -> Option<*const c_char> {
    type Describe = unsafe extern "C" fn(c_int) -> *const c_char;
    let library = open(LOADER).ok()?;
    // SAFETY: the function has this type in pils/plugin.h and accepts any number
    unsafe { library.get::<Describe>(b"PIL_strerror").ok().map(|describe| describe(code)) }
}
