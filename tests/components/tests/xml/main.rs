//! Compares `src/core/pacemaker/xml` with upstream's tools.

mod reference;
mod xpath;
