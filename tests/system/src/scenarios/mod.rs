//! Runs scenarios on real daemons.

pub mod drill;
mod driver;
pub mod parity;

/// Installs what any scenario may need. Fails if this machine can't have virtual hosts.
pub fn set_up() -> xtask::Result<()> {
    xtask::packages::for_pacemaker()?;
    xtask::packages::for_drill()?;
    testkit::lan::skip_reason().map_or(Ok(()), Err)
}
