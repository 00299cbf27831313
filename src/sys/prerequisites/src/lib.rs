//! Only has a build script, which checks for the development packages. Each crate that uses a system library's headers depends on it.
