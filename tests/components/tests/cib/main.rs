//! Compares `src/core/pacemaker/cib` with `cibadmin`.

mod access;
mod file;
