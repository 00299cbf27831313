//! Reads CIBs from files and from the CIB manager, in the newest schema.

use crate::daemons::{BUFFER, NAME, ask, silence_of};
use core_cib::schema::{Acceptance, Schemas};
use core_cib_model::values::DateTime;
use core_diagnosis::{Answer, Silence, Source};
use core_messages::cib::UNSAVED;
use core_status::Input;
use core_types::leading_integer;
use core_xml::{Document, Version};
use pacemaker_client::cib::{AsyncClient, CallOptions, Command, Error, Mismatch, Operation, socket};
use std::path::Path;
use sys_xml::Folder;

/// Returns the scheduler's input for the host's release, or for the cluster's if that is newer. It plans as the CIB's DC does.
///
/// All reports, checks and explanations start here, so this is where exit reasons lose their secrets.
pub(crate) fn input_of(mut cib: Document, now: DateTime) -> Input {
    core_secrets::hide_in_exit_reasons(&mut cib);

    let feature_set = cib.attribute(cib.root(), "crm_feature_set").unwrap_or_default();
    let release = sys_pacemaker_daemon::nearest_release().for_feature_set(feature_set);

    let mut input = Input::new(cib, now, release);
    input.release = input.recorded_option("dc-version").map_or(release, |version| release.for_dc(version));
    input
}

/// Returns the time at which the scheduler has saved a CIB, or else now. Rules depend on its being local time.
pub(crate) fn recorded_time(cib: &Document) -> DateTime {
    let recorded = cib.attribute(cib.root(), "execution-date").and_then(leading_integer);
    recorded.map_or_else(sys_cib::now, |(seconds, _)| sys_cib::local(seconds))
}

/// Returns the input for [`recorded_time`].
pub(crate) fn recorded_input(cib: Document) -> Input {
    let time = recorded_time(&cib);
    input_of(cib, time)
}

/// Returns the CIB of the running cluster as it is stored.
pub(crate) async fn query() -> Answer<Document> {
    Ok(query_with_write_failure().await?.0)
}

/// Does the same as [`query`], and also returns why the CIB manager's last write has failed.
pub(crate) async fn query_with_write_failure() -> Answer<(Document, Option<String>)> {
    let talk = async {
        let manager = AsyncClient::connect_with(socket::COMMANDS, BUFFER, NAME).await?;
        let reply = manager.call(Command::new(Operation::Query, CallOptions::SCOPE_LOCAL)).await?;
        reply.check()?;
        let failure = reply.message().attribute(reply.message().root(), UNSAVED).map(str::to_owned);
        Ok((reply.output().ok_or(Mismatch::NoOutput)?, failure))
    };
    let explain = |error| match error {
        Error::Connection(error) => silence_of(error),
        other => Silence::Failed(other.to_string()),
    };
    ask(Source::Cib, async { talk.await.map_err(explain) }).await
}

/// Returns the CIB that the CIB manager has last saved. It is empty if there is none, or if this user may not read it.
pub(crate) fn saved() -> Document {
    read(&Path::new(core_types::paths::CIB).join(core_cib::stored::LIVE)).unwrap_or_else(|_| Document::new("cib"))
}

/// Reads an XML file. The error is a text for users.
pub(crate) fn read(path: &Path) -> Result<Document, String> {
    let mut document = sys_cib::read_plain(path).map_err(|error| format!("{}: {error}", path.display()))?;
    document.strip_text(document.root());
    Ok(document)
}

/// Pacemaker's schemas. Errors are texts for users.
#[derive(Debug)]
pub(crate) struct Upgrader(Schemas<Folder>);

impl Upgrader {
    pub(crate) fn open() -> Result<Upgrader, String> {
        let mut failure = None;
        let schemas = Folder::of_host(|reason| failure = Some(reason));
        failure.map_or(Ok(Upgrader(schemas)), Err)
    }

    pub(crate) fn schemas(&self) -> &Schemas<Folder> {
        &self.0
    }

    /// Returns a CIB, upgraded to the newest schema if that is necessary and possible.
    pub(crate) fn upgrade(&self, cib: Document) -> Document {
        let accepted = self.0.accept(&cib);
        self.0.take_messages();
        if let Ok(Acceptance::Upgraded(upgraded)) = accepted { upgraded } else { cib }
    }

    /// Returns the scheduler's input for the CIB of the running cluster.
    pub(crate) fn live_input(&self, cib: Document) -> Input {
        input_of(self.upgrade(cib), sys_cib::now())
    }

    /// Returns a CIB with a configuration and no status. Its schema is the newest one that fits, or else the newest of all.
    fn complete(&self, configuration: &Document) -> Document {
        let with_schema = |name: &str| {
            let mut cib = Document::new("cib");
            let root = cib.root();
            for (attribute, value) in
                [("admin_epoch", "0"), ("epoch", "0"), ("num_updates", "0"), ("validate-with", name)]
            {
                cib.set_attribute(root, attribute, value);
            }
            cib.insert_copy(root, None, configuration, configuration.root());
            cib.append_element(root, "status");
            cib
        };
        let catalogue = self.0.catalogue();
        let places = catalogue.latest().into_iter().flat_map(|latest| (0..=latest).rev());
        let fitting = places.map(|place| with_schema(catalogue.name(Some(place)))).find(|cib| self.0.is_valid(cib));
        self.0.take_messages();
        fitting.unwrap_or_else(|| with_schema(catalogue.latest_name()))
    }

    /// Validates a CIB that a user has written, and upgrades it. It may be a bare `configuration`. `path` names it in the error.
    pub(crate) fn accept(&self, cib: Document, path: &Path) -> Result<Document, String> {
        let (cib, path) =
            (if cib.is_named(cib.root(), "configuration") { self.complete(&cib) } else { cib }, path.display());
        if !cib.is_named(cib.root(), "cib") {
            return Err(format!("{path} is not a CIB. Save one with: cibadmin --query > FILE"));
        }
        if self.0.is_valid(&cib) {
            return Ok(self.upgrade(cib));
        }
        let reasons: Vec<String> = self.0.take_messages().iter().map(ToString::to_string).collect();
        Err(format!("{path} does not match its schema: {}", reasons.join("; ")))
    }
}

/// Returns the version of a CIB as text.
pub(crate) fn version(cib: &Document) -> String {
    Version::of(cib, cib.root(), Version::default()).to_string()
}
