//! Compares a library's types with a header's.
//!
//! Our structures have names of their own, so the first sentence of each one's comment names the C types that it stands for:
//! "`cib_t`", "The beginning of `stonith_api_operations_t`", or "`ll_cluster_t`, followed by the library's own fields". A pointer
//! to it agrees only with a pointer to one of these.

use super::layout::Layout;
use super::types::{Reader, Record, Type};
use std::{collections::BTreeSet, path::PathBuf};
use xtask::Result;

/// Compares types with those of one header, and collects the differences.
pub(super) struct Comparison<'a> {
    reader: Reader<'a>,
    pub(super) differences: Vec<String>,
    /// The file and name of each structure whose layout was compared.
    pub(super) compared: BTreeSet<(PathBuf, String)>,
}

impl<'a> Comparison<'a> {
    pub(super) fn new(reader: Reader<'a>) -> Comparison<'a> {
        Comparison { reader, differences: Vec::new(), compared: BTreeSet::new() }
    }

    /// Compares the type of a function, a variable or a part of one. `place` names it in differences.
    pub(super) fn types(&mut self, place: &str, ours: &Type, theirs: &Type) -> Result<()> {
        if let Type::Function { parameters, result, is_variadic } = ours
            && let Type::Function { parameters: c_parameters, result: c_result, is_variadic: is_c_variadic } = theirs
            && parameters.len() == c_parameters.len()
            && is_variadic == is_c_variadic
        {
            for (index, (ours, theirs)) in parameters.iter().zip(c_parameters).enumerate() {
                self.types(&format!("{place}, parameter {}", index + 1), ours, theirs)?;
            }
            return self.types(&format!("{place}, result"), result, c_result);
        }

        if !self.agree(place, ours, theirs)? {
            self.differences.push(format!("{place}: `{ours}`, but the header has `{theirs}`"));
        }
        Ok(())
    }

    fn agree(&mut self, place: &str, ours: &Type, theirs: &Type) -> Result<bool> {
        let is_compatible = |a: &Option<bool>, b: &Option<bool>| a.is_none() || b.is_none() || a == b;
        Ok(match (ours, theirs) {
            (Type::Void, Type::Void) | (Type::Bool, Type::Bool) => true,
            (Type::Integer { size, is_signed }, Type::Integer { size: c_size, is_signed: is_c_signed }) => {
                size == c_size && is_compatible(is_signed, is_c_signed)
            }
            (Type::Float { size }, Type::Float { size: c_size }) => size == c_size,
            (Type::Pointer { target, is_const }, Type::Pointer { target: c_target, is_const: is_c_const }) => {
                is_compatible(is_const, is_c_const) && self.agree(place, target, c_target)?
            }
            (Type::Array { element, length }, Type::Array { element: c_element, length: c_length }) => {
                length == c_length && self.agree(place, element, c_element)?
            }
            (Type::Function { parameters, is_variadic, .. }, Type::Function { parameters: c, is_variadic: v, .. })
                if parameters.len() == c.len() && is_variadic == v =>
            {
                self.types(place, ours, theirs).map(|()| true)?
            }
            (Type::Record(record), Type::Record(c_record)) => self.stands_for(record, c_record)?,
            _ => false,
        })
    }

    /// Returns whether a record names a C type. Where the header shows the fields of that type, they must be the record's.
    fn stands_for(&mut self, record: &Record, c_record: &Record) -> Result<bool> {
        if record.is_of_header() {
            return Ok(record.name == c_record.name);
        }
        if !self.counterparts(record)?.iter().any(|named| named.name == c_record.name) {
            return Ok(false);
        }
        // A generic structure has a layout only where it is used.
        if !self.compared.contains(&record.place()) || record.is_generic() {
            self.layouts(record, c_record)?;
        }
        Ok(true)
    }

    /// Returns the header's structures that a record names.
    pub(super) fn counterparts(&self, record: &Record) -> Result<Vec<Record>> {
        let summary = record.summary();
        let quoted = summary.split('`').skip(1).step_by(2).map(|name| name.trim_start_matches("struct "));
        let mut found = Vec::new();
        for name in quoted.chain([record.name.as_str()]) {
            if let Some(Type::Record(c_record)) = self.reader.c_type(name)? {
                found.push(c_record);
            }
        }
        Ok(found)
    }

    /// Compares the offsets and types of all fields, and the sizes. Does nothing if the header hides the fields.
    pub(super) fn layouts(&mut self, record: &Record, c_record: &Record) -> Result<()> {
        let theirs = Layout::of(self.reader, &Type::Record(c_record.clone()))?;
        if theirs.fields.is_empty() {
            return Ok(());
        }
        let ours = Layout::of(self.reader, &Type::Record(record.clone()))?;
        // A type without fields is a name for what a library only passes on.
        if ours.fields.is_empty() && !ours.is_cut_short {
            self.compared.insert(record.place());
            return Ok(());
        }
        self.compared.extend(ours.records.iter().map(Record::place));

        let place = &format!("{} as {}", record.name, c_record.name);
        let summary = record.summary();
        let has_right_size = if summary.starts_with("The beginning of") {
            !ours.is_cut_short && ours.fields.len() <= theirs.fields.len()
        } else if summary.contains("followed by") {
            ours.fields.len() >= theirs.fields.len() && ours.alignment >= theirs.alignment
        } else {
            let extent = |layout: &Layout| (layout.fields.len(), layout.size, layout.alignment, layout.is_cut_short);
            extent(&ours) == extent(&theirs)
        };
        if !has_right_size {
            self.differences.push(format!("{place}: {}, but the header has {}", ours.extent(), theirs.extent()));
        }
        self.fields(place, &ours, &theirs)
    }

    fn fields(&mut self, place: &str, ours: &Layout, theirs: &Layout) -> Result<()> {
        for (field, c_field) in ours.fields.iter().zip(&theirs.fields) {
            let place = format!("{place}{}", field.name);

            // Two fields of one type could have changed places.
            let namesake = theirs.fields.iter().find(|other| other.name == field.name);
            let c_offset = namesake.unwrap_or(c_field).offset;
            if field.offset != c_field.offset || field.offset != c_offset {
                self.differences.push(format!("{place}: at offset {}, but the header has {c_offset}", field.offset));
                break;
            }

            match (&field.kind, &c_field.kind) {
                (Type::Record(union), Type::Record(c_union)) => self.unions(&place, union, c_union)?,
                // A field has no type if the library ignores its target, and the header has none if the target is private.
                (Type::Pointer { target, .. }, Type::Pointer { .. } | Type::Function { .. })
                | (Type::Pointer { .. } | Type::Function { .. }, Type::Pointer { target, .. })
                    if matches!(**target, Type::Void) => {}
                // Whoever owns a field's target writes to it, whatever the other side may do.
                (Type::Pointer { target, .. }, Type::Pointer { .. }) => {
                    self.types(&place, &Type::Pointer { target: target.clone(), is_const: None }, &c_field.kind)?;
                }
                (ours, theirs) => self.types(&place, ours, theirs)?,
            }
        }
        Ok(())
    }

    /// Compares the members of two unions in their order.
    fn unions(&mut self, place: &str, union: &Record, c_union: &Record) -> Result<()> {
        let members = self.reader.fields(union)?;
        let c_members = self.reader.fields(c_union)?;
        if members.len() != c_members.len() {
            self.differences.push(format!(
                "{place}: {} members, but the header has {}",
                members.len(),
                c_members.len()
            ));
        }

        for ((name, member), (_, c_member)) in members.iter().zip(&c_members) {
            let place = format!("{place}.{name}");
            let ours = Layout::of(self.reader, member)?;
            let theirs = Layout::of(self.reader, c_member)?;
            if ours.extent() != theirs.extent() {
                self.differences.push(format!("{place}: {}, but the header has {}", ours.extent(), theirs.extent()));
            }
            self.compared.extend(ours.records.iter().map(Record::place));
            self.fields(&place, &ours, &theirs)?;
        }
        Ok(())
    }
}
