//! Collects what a report needs from the daemons. Only the CIB is required: another daemon may hang.

use crate::{
    TIMES,
    cib::{self, Cib},
    fencing,
    nodes::{self, write_health},
};
use core_admin::monitor::{Choice, Monitor, Sections, Surroundings};
use core_cib::schema::Refusal;
use core_messages::{fencer::Options, launcher::Health};
use core_status::{Markup, Status};
use core_types::{Change::SummaryNamesItsSource, Release};
use nix::errno::Errno;
use pacemaker_client::{Log, RequestError, cib::Address};
use std::{path::PathBuf, time::Duration};

/// Time limit for a daemon that the report can do without.
pub const OPTIONAL_DAEMON_TIMEOUT: Duration = Duration::from_secs(5);

/// What the daemons have reported.
pub struct Snapshot {
    /// The state of pacemakerd, if it has a line of its own.
    pub heading: Option<Health>,
    /// The rest, unless the daemons are starting.
    pub cluster: Option<(Status, Surroundings)>,
}

impl Snapshot {
    /// Adds the report to a document.
    pub fn write(self, choice: &Choice, markup: &mut Markup) {
        if let Some(health) = &self.heading {
            write_health(health, markup);
        }
        if let Some((status, surroundings)) = self.cluster {
            Monitor::new(status, choice, &surroundings, TIMES).write(markup);
        }
    }
}

/// The reason why there is no report.
pub enum Unavailable {
    /// pacemakerd does not run, or refuses the user.
    Launcher(RequestError),
    /// The CIB cannot be read.
    Cib(RequestError),
    /// The CIB cannot be upgraded.
    Schema(Refusal),
}

/// Where the state comes from.
pub struct Source {
    /// The file that stands in for a cluster.
    pub file: Option<PathBuf>,
    /// The name under which the daemons know this program.
    pub client: String,
    /// The release to behave as.
    pub release: Release,
}

impl Source {
    fn is_local(&self) -> bool {
        self.file.is_none() && Address::from_environment().is_none()
    }

    /// Opens the CIB.
    pub fn open(&self, log: Log) -> Result<Cib, RequestError> {
        Cib::open(self.file.clone(), &self.client, log, self.release)
    }

    /// Returns the state of pacemakerd, if the cluster is this host's.
    pub fn health(&self) -> Result<Option<Health>, RequestError> {
        self.is_local().then(|| nodes::health(&self.client, OPTIONAL_DAEMON_TIMEOUT)).transpose()
    }

    /// Asks the controller and the fencer for what the sections need.
    pub fn surroundings(&self, launcher: Option<Health>, choice: &Choice) -> Surroundings {
        let (release, is_named) = (self.release, self.release.has(SummaryNamesItsSource));
        let needs = |sections| self.is_local() && choice.sections.intersects(sections);
        let name = || Some(nodes::describe(None, OPTIONAL_DAEMON_TIMEOUT).ok()??.name);
        let history = || {
            let mut fencer = fencing::connect(&self.client, OPTIONAL_DAEMON_TIMEOUT)?;
            fencing::history(&mut fencer, None, Options::empty(), release)
        };
        Surroundings {
            launcher: launcher.filter(|_| is_named),
            node: (is_named && needs(Sections::TIMES)).then(name).flatten(),
            fencing: needs(Sections::FENCING).then(|| history().map_err(|error| error.code.exit())),
        }
    }

    /// Collects one report.
    pub fn snapshot(&self, choice: &Choice, log: Log, warn: fn(&str)) -> Result<Snapshot, Unavailable> {
        let is_named = self.release.has(SummaryNamesItsSource);
        let health = match self.health() {
            Ok(health) => health,
            Err(error) if [Errno::ETIMEDOUT, Errno::EAGAIN].map(RequestError::from).contains(&error) => {
                warn("pacemakerd does not answer, so it will not restart a daemon that fails");
                None
            }
            Err(error) => return Err(Unavailable::Launcher(error)),
        };
        if health.as_ref().is_some_and(|health| !health.has_cib()) {
            return Ok(Snapshot { heading: health, cluster: None });
        }
        let whole = self.open(log).and_then(|cib| Ok(cib.into_whole()?)).map_err(Unavailable::Cib)?;
        let heading = health.clone().filter(|health| !is_named && health.state != Health::REMOTE);
        Ok(Snapshot {
            heading,
            cluster: Some((
                cib::status_of(whole, self.release).map_err(Unavailable::Schema)?,
                self.surroundings(health, choice),
            )),
        })
    }
}
