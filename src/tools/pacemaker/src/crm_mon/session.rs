//! Collects what a report needs from the daemons. Only the CIB is required: another daemon may hang.

use super::{Arguments, page::Snapshot};
use crate::{
    base::{Explain, Outcome, Output, Tool},
    cluster::{
        cib::{self, Cib},
        fencer::Fencer,
        nodes,
    },
};
use core_admin::monitor::{Choice, Sections, Surroundings};
use core_messages::{
    controller,
    fencer::Options,
    launcher::Health,
    nodes::{KnownNode, describe},
};
use core_types::{
    Change::{ConnectionErrorsAreShort, SummaryNamesItsSource},
    Release,
};
use nix::errno::Errno;
use std::{path::PathBuf, time::Duration};
use sys_pacemaker_client::{Address, RequestError};

/// Time limit for a daemon that the report can do without.
pub(super) const OPTIONAL_DAEMON_TIMEOUT: Duration = Duration::from_secs(5);
pub(super) const NO_CLUSTER: &str = "Connection to cluster failed";

/// Where the state comes from.
pub(super) struct Source {
    /// The file that stands in for a cluster.
    pub(super) file: Option<PathBuf>,
    pub(super) release: Release,
}

impl Source {
    fn is_local(&self) -> bool {
        self.file.is_none() && Address::from_environment().is_none()
    }

    pub(super) fn open(&self, output: &Output) -> Result<Cib, RequestError> {
        Cib::open(self.file.clone(), Arguments::NAME, output.log(), self.release)
    }

    /// Returns the state of pacemakerd, if the cluster is this host's.
    pub(super) fn health(&self) -> Result<Option<Health>, RequestError> {
        self.is_local().then(|| nodes::health(Arguments::NAME, OPTIONAL_DAEMON_TIMEOUT, self.release)).transpose()
    }

    /// Asks the controller and the fencer for what the sections need.
    pub(super) fn surroundings(&self, launcher: Option<Health>, choice: &Choice) -> Surroundings {
        let (release, is_named) = (self.release, self.release.has(SummaryNamesItsSource));
        let needs = |sections| self.is_local() && choice.sections.intersects(sections);
        let name = || {
            KnownNode::described_in(
                &nodes::ask(controller::NAME, &describe(None, release), OPTIONAL_DAEMON_TIMEOUT).ok()?,
            )
            .name
        };
        let history =
            || Fencer::connect(Arguments::NAME, OPTIONAL_DAEMON_TIMEOUT)?.history(None, Options::empty(), release);
        Surroundings {
            launcher: launcher.filter(|_| is_named),
            node: (is_named && needs(Sections::TIMES)).then(name).flatten(),
            fencing: needs(Sections::FENCING).then(|| history().map_err(|error| error.code.exit())),
        }
    }

    /// Collects one report.
    pub(super) fn snapshot(&self, choice: &Choice, output: &mut Output) -> Outcome<Snapshot> {
        let is_named = self.release.has(SummaryNamesItsSource);
        let health = match self.health() {
            Ok(health) => health,
            Err(error) if [Errno::ETIMEDOUT, Errno::EAGAIN].map(RequestError::from).contains(&error) => {
                sys_os::print_error(
                    "warning: pacemakerd does not answer, so it will not restart a daemon that fails\n",
                );
                None
            }
            Err(error) => {
                if !self.release.has(ConnectionErrorsAreShort) {
                    output.error(format_args!("error: Could not connect to launcher: {error}"));
                }
                return Err(error).or_fail(NO_CLUSTER);
            }
        };
        if health.as_ref().is_some_and(|health| !health.has_cib()) {
            return Ok(Snapshot { heading: health, cluster: None });
        }
        let whole = self.open(output).and_then(|cib| Ok(cib.into_whole()?)).or_fail(NO_CLUSTER)?;
        let heading = health.clone().filter(|health| !is_named && health.state != Health::REMOTE);
        Ok(Snapshot {
            heading,
            cluster: Some((cib::status_of(whole, self.release)?, self.surroundings(health, choice))),
        })
    }
}
