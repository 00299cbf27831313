//! Fetches the schemas that the cluster has and this host lacks, so that its tools can read the CIB (`remoted_schemas.c`, 3.0.0).

use crate::{Kind, daemon::Daemon};
use core_cib::schema::files_in;
use core_messages::cib::{CallOptions, Command, Operation};
use core_types::Level;
use core_xml::Document;
use pacemaker_client::{RequestError, cib::Client};
use std::{error::Error, fs, os::unix::fs::PermissionsExt, rc::Rc};
use sys_pacemaker_daemon::Service;
use sys_xml::{Folder, fetched_schema_folder, schema_folder};

/// Fetches the schemas whenever the relay asks for it, one time after another.
pub(super) async fn fetch_on_request(daemon: Rc<Daemon>) {
    loop {
        daemon.remote.fetch_schemas.notified().await;
        // as a client of this daemon's own relay
        let fetched = tokio::task::spawn_blocking(fetch).await.unwrap_or_else(|error| Err(error.into()));
        let (level, text) = match fetched {
            Ok(()) => (Level::Info, "Fetching extra schema files completed successfully".to_owned()),
            Err(error) => (Level::Error, format!("Could not load additional schema files: {error}")),
        };
        daemon.log(level, "get_schema_files_complete", &text);
    }
}

/// Replaces the files in the folder for fetched schemas.
fn fetch() -> Result<(), Box<dyn Error + Send + Sync>> {
    let mut wanted = Document::new("schema");
    wanted.set_attribute(wanted.root(), "version", Folder::installed(&schema_folder())?.latest_name());
    let command = Command { data: Some(wanted), ..Command::new(Operation::Schemas, CallOptions::SYNC_CALL) };
    let ask = || -> Result<_, RequestError> {
        let reply = Client::connect(&Kind::Remote.name().to_string_lossy())?.call(command)?;
        reply.check()?;
        Ok(reply.output())
    };
    let answer = ask()?;
    let files = answer.as_ref().map_or_default(files_in);
    let folder = fetched_schema_folder();
    let write = || {
        fs::create_dir_all(&folder)?;
        fs::set_permissions(&folder, fs::Permissions::from_mode(0o755))?;
        // tools may read a file at any time
        let draft = folder.join(".new");
        for (name, text) in &files {
            fs::write(&draft, text)?;
            fs::set_permissions(&draft, fs::Permissions::from_mode(0o644))?;
            fs::rename(&draft, folder.join(name))?;
        }
        for path in fs::read_dir(&folder)?.flatten().map(|entry| entry.path()) {
            let is_schema = path.extension().is_some_and(|extension| extension == "rng" || extension == "xsl");
            if is_schema && !files.iter().any(|(name, _)| path.ends_with(name)) {
                fs::remove_file(path)?;
            }
        }
        std::io::Result::Ok(())
    };
    Ok(write().map_err(|error| format!("{}: {error}", folder.display()))?)
}
