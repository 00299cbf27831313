//! Fake schemas for CIBs.

use core_cib::{CibError, Schemas, Upgraded};
use core_cib_manager::Host;
use core_types::Release;
use core_xml::Document;

/// Schemas under which every CIB is valid and none can be upgraded; and a host whose users are in the group `staff`.
pub struct AnySchema;

impl Schemas for AnySchema {
    fn is_valid(&self, _: &Document) -> bool {
        true
    }

    fn allows_change_origin(&self, _: &str) -> bool {
        true
    }

    fn upgrade(&self, _: &Document, _: Option<&str>) -> Result<Option<Upgraded>, CibError> {
        Ok(None)
    }
}

impl Host for AnySchema {
    fn is_in_group(&self, _: &str, group: &str) -> bool {
        group == "staff"
    }

    fn newer_schemas(&self, than: &str) -> Document {
        let mut schemas = Document::new("schemas");
        let root = schemas.root();
        schemas.set_attribute(root, "newer-than", than);
        schemas
    }
}

/// The schemas of a release, under which every CIB is valid and none can be upgraded. Changes do not record their origin.
pub struct AnySchemaOf(pub Release);

impl Schemas for AnySchemaOf {
    fn is_valid(&self, _: &Document) -> bool {
        true
    }

    fn allows_change_origin(&self, _: &str) -> bool {
        false
    }

    fn release(&self) -> Release {
        self.0
    }

    fn upgrade(&self, _: &Document, _: Option<&str>) -> Result<Option<Upgraded>, CibError> {
        Ok(None)
    }
}
