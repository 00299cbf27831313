//! `make fencing`: runs pacemaker's own tests of its fencer (`cts-fencing`) on a virtual host.

use crate::{Result, hosts, packages, run};

/// Runs the tests whose names contain a text, or all of them. Downloads pacemaker's sources first.
pub(crate) fn fencing(only: &str) -> Result<()> {
    hosts::require_rights()?;
    packages::for_fencing()?;
    let mut cargo = run::cargo();
    cargo.env("PACEMAKER_SOURCE", packages::pacemaker_source()?);
    if !only.is_empty() {
        cargo.env("CTS_OPTIONS", format!("-p {only}"));
    }
    run::run(cargo.args(["test", "--package", "pacemaker-fenced", "--test", "cts", "--", "--ignored", "--nocapture"]))
}
