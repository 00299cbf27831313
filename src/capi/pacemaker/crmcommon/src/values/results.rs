//! Names, descriptions and conversions of result codes (`results.h`).

use crate::xml::constant;
use capi_ffi::pacemaker::results;
use capi_ffi::{Out, entry, write_optional};
use core_messages::exit;
use pacemaker_client::nearest_release;
use std::ffi::{c_char, c_int, c_uint};

/// The values of `enum pcmk_result_type`.
const LEGACY: c_uint = 0;
const STANDARD: c_uint = 1;
const EXIT: c_uint = 2;

/// The result of a function for texts after a panic.
const UNKNOWN: *const c_char = c"Unknown".as_ptr();

/// Returns whether the host's release knows a standard code. Reads its files only for the codes that 2.1.5 lacks.
fn is_known(code: c_int) -> bool {
    code >= *results::own_codes(core_types::Release::OLDEST).start()
        || results::own_codes(nearest_release()).contains(&code)
}

fn standard_name(code: c_int) -> *const c_char {
    results::standard_name(code).filter(|_| is_known(code)).map_or(UNKNOWN, |name| constant(&name))
}

fn standard_text(code: c_int) -> *const c_char {
    match code {
        // SAFETY: strerror(3) accepts any number
        1.. => unsafe { libc::strerror(code) },
        _ => constant(&results::describe_standard(if is_known(code) { code } else { -1 })),
    }
}

fn legacy_name(code: c_int) -> *const c_char {
    results::legacy_name(code).map_or(UNKNOWN, |name| constant(&name))
}

fn exit_name(code: c_int) -> *const c_char {
    constant(&results::Family::Exit.name(code, nearest_release()))
}

fn exit_text(code: c_int) -> *const c_char {
    constant(&results::Family::Exit.describe(code, nearest_release()))
}

/// Stores the name and the description of a code of any kind.
#[entry(on_panic = results::RC_UNDETERMINED)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_result_get_strings(
    code: c_int,
    kind: c_uint,
    name: Out<*const c_char>,
    description: Out<*const c_char>,
) -> c_int {
    let found = match kind {
        LEGACY => (legacy_name(code), standard_text(results::legacy_to_rc(code))),
        STANDARD => (standard_name(code), standard_text(code)),
        EXIT => (exit_name(code), exit_text(code)),
        _ => return results::RC_UNDETERMINED,
    };

    write_optional(name, found.0);
    write_optional(description, found.1);
    0
}

/// Returns the name of a standard code.
#[entry(on_panic = UNKNOWN)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_rc_name(code: c_int) -> *const c_char {
    standard_name(code)
}

/// Describes a standard code.
#[entry(on_panic = UNKNOWN)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_rc_str(code: c_int) -> *const c_char {
    standard_text(code)
}

/// Returns the name of a legacy code.
#[entry(on_panic = UNKNOWN)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_errorname(code: c_int) -> *const c_char {
    legacy_name(code)
}

/// Describes a legacy code.
#[entry(on_panic = UNKNOWN)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_strerror(code: c_int) -> *const c_char {
    standard_text(results::legacy_to_rc(code))
}

/// Returns the name of an exit code.
#[entry(on_panic = UNKNOWN)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_exit_name(code: c_int) -> *const c_char {
    exit_name(code)
}

/// Describes an exit code.
#[entry(on_panic = UNKNOWN)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_exit_str(code: c_int) -> *const c_char {
    exit_text(code)
}

/// Converts a standard code to an exit code.
#[entry(on_panic = exit::ERROR.into())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_rc2exitc(code: c_int) -> c_uint {
    results::exit_code(code, nearest_release()).into()
}

/// Converts a standard code to an OCF code.
#[entry(on_panic = exit::ERROR.into())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_rc2ocf(code: c_int) -> c_uint {
    results::ocf_code(code).into()
}

/// Converts a standard code to a legacy code.
#[entry(on_panic = -results::ERR_GENERIC)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_rc2legacy(code: c_int) -> c_int {
    results::rc_to_legacy(code)
}

/// Converts a legacy code to a standard code.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_legacy2rc(code: c_int) -> c_int {
    results::legacy_to_rc(code)
}

/// Converts a legacy code to an exit code.
#[cfg(not(pacemaker_3))]
#[entry(on_panic = exit::ERROR.into())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_errno2exit(code: c_int) -> c_uint {
    results::exit_code(results::legacy_to_rc(code), nearest_release()).into()
}

/// Describes a result of libbz2 (`bzlib.h`).
#[cfg(not(pacemaker_3))]
#[entry(on_panic = UNKNOWN)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn bz2_strerror(code: c_int) -> *const c_char {
    let text = match code {
        0..=4 => c"Ok",
        -1 => c"library functions called in the wrong order",
        -2 => c"parameter is out of range or otherwise incorrect",
        -3 => c"memory allocation failed",
        -4 => c"data integrity error is detected during decompression",
        -5 => c"the compressed stream does not start with the correct magic bytes",
        -6 => c"error reading or writing in the compressed file",
        -7 => c"compressed file finishes before the logical end of stream is detected",
        -8 => c"output data will not fit into the buffer provided",
        -9 => c"libbz2 has been improperly compiled on your platform",
        _ => c"Data compression error",
    };
    text.as_ptr()
}
