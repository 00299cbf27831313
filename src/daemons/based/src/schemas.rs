//! Schemas and groups of this host, for the CIB manager.

use core_cib::schema::{Schemas, Severity};
use core_cib::{CibError, Upgraded};
use core_cib_manager::Host;
use core_types::{Level, Release};
use core_xml::Document;
use sys_pacemaker_daemon::Logger;
use sys_xml::Folder;

/// The CIB manager's view of this host.
#[derive(Debug)]
pub(crate) struct ThisHost {
    schemas: Schemas<Folder>,
    release: Release,
}

impl ThisHost {
    /// Reads the schemas of the folder that the environment names. If it cannot be read, there are no schemas.
    pub(crate) fn new(release: Release, logger: &Logger) -> ThisHost {
        let schemas = Folder::of_host(|reason| logger.log(Level::Error, "crm_schema_init", &reason));
        ThisHost { schemas, release }
    }

    /// Returns the newest schema (`xml_latest_schema()`).
    pub(crate) fn latest(&self) -> &str {
        self.schemas.catalogue().latest_name()
    }

    /// Logs the messages about CIBs since the last call.
    pub(crate) fn log_messages(&self, logger: &Logger) {
        for message in self.schemas.take_messages() {
            let level = match message.severity {
                Severity::Error => Level::Error,
                Severity::Warning => Level::Warning,
                Severity::Info => Level::Info,
                Severity::Debug => Level::Debug,
                Severity::Trace => Level::Trace,
            };
            logger.log(level, "xml_log", &message.text);
        }
    }
}

impl core_cib::Schemas for ThisHost {
    fn is_valid(&self, cib: &Document) -> bool {
        self.schemas.is_valid(cib)
    }

    fn is_still_valid(&self, cib: &Document) -> bool {
        self.schemas.is_still_valid(cib)
    }

    fn allows_change_origin(&self, schema: &str) -> bool {
        self.schemas.catalogue().allows_change_origin(schema)
    }

    fn release(&self) -> Release {
        self.release
    }

    fn upgrade(&self, cib: &Document, newest: Option<&str>) -> Result<Option<Upgraded>, CibError> {
        core_cib::Schemas::upgrade(&self.schemas, cib, newest)
    }
}

impl Host for ThisHost {
    fn is_in_group(&self, user: &str, group: &str) -> bool {
        sys_os::is_listed_in_group(user, group)
    }

    fn newer_schemas(&self, than: &str) -> Document {
        self.schemas.files_newer_than(than)
    }
}
