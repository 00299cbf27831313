//! Changes a ticket while booth does, too.

use core_cib::{Cib, attribute::Store};
use core_messages::{
    cib::{Command, Operation},
    results::Code,
};
use core_xml::{Document, Form, Limits};
use pacemaker_admin::tickets::{Edit, GRANTED};
use std::collections::BTreeMap;

/// A CIB in which a rival sets some values just before the first change.
struct Contested {
    cib: Cib,
    rival: Option<BTreeMap<String, String>>,
}

impl Store for Contested {
    fn perform(&mut self, command: Command) -> Result<Option<Document>, Code> {
        if command.operation == Operation::Query.name() {
            return Ok(test_doubles::cib::query(&self.cib, &command));
        }
        if let Some(values) = self.rival.take() {
            Edit { values: &values, removed: &[] }.apply(self, "t")?;
        }
        test_doubles::cib::change(&mut self.cib, &command)?;
        Ok(None)
    }
}

#[test]
fn removing_an_attribute_keeps_a_concurrent_change() {
    let text = r#"<cib><status><tickets><ticket_state id="t" granted="true" old="it's"/></tickets></status></cib>"#;
    for (name, expected) in [
        (GRANTED, r#"<tickets><ticket_state id="t" granted="false"/></tickets>"#),
        ("standby", r#"<tickets><ticket_state id="t" granted="true" standby="false"/></tickets>"#),
    ] {
        let cib = Cib::new(Document::parse(text, Limits::default()).unwrap()).unwrap();
        let mut store = Contested { cib, rival: Some([(name.to_owned(), "false".to_owned())].into()) };

        Edit { values: &BTreeMap::new(), removed: &["old".to_owned()] }.apply(&mut store, "t").unwrap();

        let cib = store.cib.document();
        let found = cib.text(cib.root(), Form::Compact);
        assert!(found.contains(expected), "{found}");
    }
}
