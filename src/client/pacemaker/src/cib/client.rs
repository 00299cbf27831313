//! The client whose requests block.

use super::{
    address::{Address, AddressError},
    commands::{self, Section},
    error::Error,
    event::{Change, Event, Reply},
    session::{Channel, Session},
};
use crate::{blocking::Driver, daemon::Daemon, remote::Log, request::CIB_BUFFER_MIN};
use core_messages::cib::{Command, Notification, Operation, socket};
use core_xml::Document;
use std::time::Duration;

/// A connection to a CIB manager whose requests block.
///
/// Each method fails with [`Error::Connection`] if there is no reply, and with [`Error::Refused`] if the manager refuses.
#[derive(Debug)]
pub struct Client {
    driver: Driver<Session>,
}

impl Client {
    /// Connects to this host's manager. `name` is the program's, which the CIB records with each change.
    pub fn connect(name: &str) -> Result<Client, Error> {
        let daemon = Daemon::connect(socket::COMMANDS, CIB_BUFFER_MIN)?;
        let mut driver = Driver::local(daemon, Session::new(Channel::Local));

        let hello = driver.session().register(Some(name));
        let welcome = driver.call(hello)?;
        driver.session().handle_welcome(&welcome)?;
        Ok(Client { driver })
    }

    /// Logs in to another host's manager. `log` receives the details of failures; pass `drop` to ignore them.
    pub fn connect_to(address: &Address, name: &str, log: Log) -> Result<Client, Error> {
        let user = address.user.as_deref().ok_or(AddressError::Incomplete)?;
        let mut driver = Driver::remote(address.connect(log)?, Session::new(Channel::Remote));

        // a manager refuses a login by closing the connection
        let login = driver.session().log_in(user, address.password.as_deref());
        let welcome = driver.call(login).map_err(|_| Error::Login(user.to_owned()))?;
        driver.session().handle_welcome(&welcome)?;

        let introduction = driver.session().introduce(Some(name));
        driver.send(introduction)?;
        Ok(Client { driver })
    }

    /// Connects as Pacemaker's tools do: to the manager that `CIB_port` and its companions name, by default to this host's.
    /// Asks the user for a missing password.
    pub fn from_environment(name: &str, log: Log) -> Result<Client, Error> {
        let Some(mut address) = Address::from_environment() else { return Client::connect(name) };
        address.password = address.password.or_else(|| sys_os::prompt_secret("Password"));
        Client::connect_to(&address, name, log)
    }

    /// Returns whether the manager is this host's.
    #[must_use]
    pub fn is_local(&self) -> bool {
        self.driver.is_local()
    }

    /// Sets how long each later request may take. The default is two minutes.
    pub fn set_timeout(&mut self, timeout: Duration) {
        self.driver.session().set_timeout(timeout);
    }

    /// Returns a section.
    pub fn query(&mut self, section: Section) -> Result<Document, Error> {
        commands::read_query(&self.call(commands::query(section))?)
    }

    /// Returns what an XPath finds, if anything. Several elements come as children of an `<xpath-query>`.
    pub fn search(&mut self, xpath: &str) -> Result<Option<Document>, Error> {
        commands::read_search(&self.call(commands::search(xpath))?)
    }

    /// Adds an element that does not exist yet to a section.
    pub fn create(&mut self, section: Section, element: Document) -> Result<(), Error> {
        self.call(commands::change(Operation::Create, section, element))?.check()
    }

    /// Merges an element's attributes and children into the one with the same name and id.
    pub fn modify(&mut self, section: Section, element: Document) -> Result<(), Error> {
        self.call(commands::change(Operation::Modify, section, element))?.check()
    }

    /// Replaces the element with the same name and id.
    pub fn replace(&mut self, section: Section, element: Document) -> Result<(), Error> {
        self.call(commands::change(Operation::Replace, section, element))?.check()
    }

    /// Deletes the first element with the same name and attributes. Succeeds if there is none.
    pub fn delete(&mut self, section: Section, element: Document) -> Result<(), Error> {
        self.call(commands::change(Operation::Delete, section, element))?.check()
    }

    /// Sends any request. A refusal is no error here, because it may have an output: see [`Reply::check`].
    pub fn call(&mut self, command: Command) -> Result<Reply, Error> {
        let request = self.driver.session().call(command);
        let call = request.call;
        let message = self.driver.call(request)?;
        Ok(self.driver.session().read_reply(call, message)?)
    }

    /// Returns an iterator over all later changes. To keep a copy of the CIB, call [`Client::subscribe`] before the query, so
    /// that no change falls between the two.
    pub fn watch(&mut self) -> Result<Changes<'_>, Error> {
        self.subscribe(Notification::Diff)?;
        Ok(Changes { client: Some(self) })
    }

    /// Asks for a kind of notification. The connection ends if too many of them are not fetched.
    pub fn subscribe(&mut self, kind: Notification) -> Result<(), Error> {
        let request = self.driver.session().subscribe(Some(kind.name()), true);
        if self.is_local() {
            self.driver.call(request)?;
        } else {
            self.driver.send(request)?;
        }
        Ok(())
    }

    /// Returns the next event; `None` if there is none within `timeout`. Without a timeout, waits until there is one.
    pub fn next_event(&mut self, timeout: Option<Duration>) -> Result<Option<Event>, Error> {
        Ok(self.driver.next_event(timeout)?)
    }
}

/// An iterator that waits for each change of the CIB. Its last item is the error that has ended it.
#[derive(Debug)]
pub struct Changes<'a> {
    /// `None` after an error.
    client: Option<&'a mut Client>,
}

impl Iterator for Changes<'_> {
    type Item = Result<Change, Error>;

    fn next(&mut self) -> Option<Result<Change, Error>> {
        loop {
            match self.client.as_mut()?.next_event(None) {
                Ok(Some(Event::Changed(change))) => return Some(Ok(change)),
                Ok(_) => {}
                Err(error) => {
                    self.client = None;
                    return Some(Err(error));
                }
            }
        }
    }
}
