//! Stores the files of services in the state directory.

use crate::configuration::error_with_errno;
use core_service::StateDirectory;
use std::fs;
use std::path::PathBuf;

/// The mode of services' files.
const SERVICE_MODE: u32 = 0o700;

/// The state directory, as services use it.
pub(crate) struct ServiceState(pub(crate) PathBuf);

impl StateDirectory for ServiceState {
    fn load(&self, name: &str) -> Option<Vec<u8>> {
        fs::read(self.0.join(name)).ok()
    }

    fn save(&mut self, name: &str, content: &[u8]) -> Result<(), String> {
        sys_os::store_file(&self.0, name, SERVICE_MODE, content).map_err(|error| error_with_errno(&error))
    }
}
