//! Only has a build script, which checks for the development packages. Each crate that uses a system library's headers depends on it,
//! except `sys-tls`: users of `pacemaker-client` build that without the rest.
