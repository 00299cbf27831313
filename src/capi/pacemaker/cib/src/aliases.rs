//! The names under which upstream 2.1 exports each variant's methods. No header declares them.

use crate::methods::{free, perform, set_dnotify, sign_off, sign_on};
use crate::types::{Cib, Dnotify};
use crate::xml::XmlOut;
use capi_ffi::{Handle, Text};
use std::ffi::{c_int, c_uint};
use sys_xml::live::Node;

/// Exports a method under some names. A value after the parameters is passed as one more argument.
macro_rules! export {
    ($method:ident $parameters:tt as $($name:ident),+) => {
        export!($method $parameters with () as $($name),+);
    };
    ($method:ident $parameters:tt with $last:tt as $($name:ident),+) => {
        $(export!(@one $name $method $parameters $last);)+
    };
    (@one $name:ident $method:ident ($($argument:ident: $kind:ty),+) ($($last:expr)?)) => {
        #[unsafe(no_mangle)]
        unsafe extern "C-unwind" fn $name($($argument: $kind),+) -> c_int {
            // SAFETY: the method is an entry point with the same types, which carry its whole contract
            unsafe { $method($($argument,)+ $($last)?) }
        }
    };
}

export!(sign_on(cib: Handle<Cib>, name: Text, purpose: c_uint) as cib_native_signon, cib_remote_signon, cib_file_signon);
export!(sign_off(cib: Handle<Cib>) as cib_native_signoff, cib_remote_signoff, cib_file_signoff);
export!(free(cib: Handle<Cib>) as cib_native_free, cib_remote_free, cib_file_free);
export!(set_dnotify(cib: Handle<Cib>, notify: Option<Dnotify>) as cib_native_set_connection_dnotify);
export!(
    perform(cib: Handle<Cib>, name: Text, host: Text, section: Text, data: Option<Node>, output: XmlOut, options: c_int, user: Text)
    as cib_native_perform_op_delegate, cib_remote_perform_op, cib_file_perform_op_delegate
);
export!(
    perform(cib: Handle<Cib>, name: Text, host: Text, section: Text, data: Option<Node>, output: XmlOut, options: c_int)
    with (Text::NULL) as cib_native_perform_op, cib_file_perform_op
);
