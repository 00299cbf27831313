//! One operation's connection to the CIB manager. The tools' code reports failures as bare codes, so this keeps their causes.

use crate::{error::Error, shared::cib::schemas, status::read::state_of};
use core_cib::attribute::{AttributeError, Location, Store};
use core_messages::{
    cib::{CallOptions, CibError, Command, Operation},
    results::Code,
};
use core_status::Status as State;
use core_xml::Document;
use pacemaker_client::{
    RequestError,
    cib::{self, Client, Section},
    nearest_release,
};
use std::{env, path::Path};
use sys_qb::Worker;

/// Connects under the program's name, which the CIB records with each change.
pub(super) fn connect() -> Result<Client, cib::Error> {
    let program = env::args_os().next().unwrap_or_default();
    let name = Path::new(&program).file_name().map_or("cluster-client".into(), |name| name.to_string_lossy());
    Client::connect(&name)
}

pub(super) struct Manager {
    client: Client,
    /// The failed requests' codes, with their causes.
    failures: Vec<(Code, Error)>,
}

impl Manager {
    pub(super) fn connect() -> Result<Manager, Error> {
        Ok(Manager { client: connect()?, failures: Vec::new() })
    }

    /// Returns the cluster's current state.
    pub(super) fn state(&mut self) -> Result<State, Error> {
        state_of(self.client.query(Section::All)?)
    }

    /// Returns the cause of the newest failure with this code.
    pub(super) fn explain(&self, code: Code) -> Error {
        let known = self.failures.iter().rfind(|(own, _)| *own == code);
        known.map_or(Error::Cib(cib::Error::Failed(code)), |(_, cause)| cause.clone())
    }

    /// Runs steps of the tools.
    pub(super) fn run<T>(&mut self, steps: impl FnOnce(&mut Manager) -> Result<T, Code>) -> Result<T, Error> {
        steps(self).map_err(|code| self.explain(code))
    }

    /// Returns the value of a node's attribute or of a cluster property.
    pub(super) fn value(&mut self, at: &Location) -> Result<Option<String>, Error> {
        let pair = at.find_one(self);
        Ok(self.unless_missing(pair)?.and_then(|pair| pair.field("value").map(str::to_owned)))
    }

    /// Sets or removes one. It is no error to remove a missing one.
    pub(super) fn set_value(&mut self, at: &Location, value: Option<&str>) -> Result<(), Error> {
        let Some(value) = value else {
            let deleted = at.delete(self, None, CallOptions::SYNC_CALL);
            return self.unless_missing(deleted).map(drop);
        };
        let updated = at.update(self, value, CallOptions::SYNC_CALL, nearest_release());
        updated.map_err(|error| self.explain_attribute(error))
    }

    fn unless_missing<T>(&self, result: Result<T, AttributeError>) -> Result<Option<T>, Error> {
        match result {
            Ok(found) => Ok(Some(found)),
            Err(error) if error.code() == CibError::NotFound => Ok(None),
            Err(error) => Err(self.explain_attribute(error)),
        }
    }

    fn explain_attribute(&self, error: AttributeError) -> Error {
        match error {
            AttributeError::Ambiguous(lines) => {
                Error::Impossible(format!("{}; remove all but one, or change the set by its id", lines.concat()))
            }
            other => self.explain(other.code()),
        }
    }

    /// Records a failure, and returns its code. `output` is that of the refused request.
    fn record(&mut self, error: cib::Error, output: Option<Document>) -> Code {
        let code = RequestError::from(error.clone()).code;
        let reason = output.as_ref().and_then(core_cib::refusal_reason);
        let faults = output.as_ref().filter(|_| code == CibError::Schema).map_or_default(faults_in);

        let cause = match reason {
            Some(reason) => Error::Impossible(format!("the CIB manager has refused the change: {reason}")),
            None if faults.is_empty() => Error::Cib(error),
            None => Error::Schema(faults),
        };
        self.failures.push((code, cause));
        code
    }
}

/// Returns what is wrong with a CIB that the manager has rejected. Its reply has the CIB, but not the reasons.
fn faults_in(rejected: &Document) -> Vec<String> {
    let schemas = schemas(nearest_release());
    if schemas.is_valid(rejected) {
        return Vec::new();
    }
    schemas.take_messages().iter().map(ToString::to_string).collect()
}

impl Store for Manager {
    fn perform(&mut self, command: Command) -> Result<Option<Document>, Code> {
        let is_change = command.operation != Operation::Query.name();
        let reply = self.client.call(command).map_err(|error| self.record(error, None))?;

        // An async operation that gets cancelled from here on is still completed. Half of a move would lose a constraint.
        if is_change {
            Worker::commit();
        }

        match reply.check() {
            Ok(()) => Ok(reply.output()),
            Err(error) => Err(self.record(error, reply.output())),
        }
    }
}
