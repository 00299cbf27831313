//! Compares a library's types with a header's.
//!
//! Our structures have names of their own, so the first sentence of each one's comment names the C types that it stands for:
//! "`cib_t`", "The beginning of `stonith_api_operations_t`", or "`ll_cluster_t`, followed by the library's own fields". A pointer
//! to it agrees only with a pointer to one of these. If callers cannot see a type's fields, the sentence may end with "in a layout
//! of our own".
//!
//! `const` is no part of the ABI, and the libraries take shared references to objects that C calls mutable. So it only counts
//! where a header has it and a library does not.

use super::layout::{Field, Layout};
use super::reader::Reader;
use super::types::{Record, Type};
use std::{collections::BTreeSet, path::PathBuf};
use xtask::Result;

/// The file and name of each of some structures.
pub(super) type Structures = BTreeSet<(PathBuf, String)>;

/// Compares types with those of one header, and collects the differences.
pub(super) struct Comparison<'a> {
    reader: Reader<'a>,
    pub(super) differences: Vec<String>,
    /// The structures whose layout was compared.
    pub(super) compared: Structures,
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
        Ok(match (ours, theirs) {
            (Type::Void, Type::Void) | (Type::Bool, Type::Bool) | (Type::Never, _) => true,
            (Type::Integer { size, is_signed }, Type::Integer { size: c_size, is_signed: is_c_signed }) => {
                size == c_size && (is_signed.is_none() || is_c_signed.is_none() || is_signed == is_c_signed)
            }
            (Type::Float { size }, Type::Float { size: c_size }) => size == c_size,
            (Type::Pointer { target, is_const }, Type::Pointer { target: c_target, is_const: is_c_const }) => {
                let may_break_promise = *is_const == Some(false) && *is_c_const == Some(true);
                self.targets_agree(place, target, c_target)? && !may_break_promise
            }
            (Type::Array { element, length }, Type::Array { element: c_element, length: c_length }) => {
                // bindgen gives the length 0 to an array that is declared without one.
                (length == c_length || *c_length == 0) && self.agree(place, element, c_element)?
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

    /// Returns whether the targets of two pointers agree.
    fn targets_agree(&mut self, place: &str, ours: &Type, theirs: &Type) -> Result<bool> {
        match (ours, theirs) {
            // Only the header's comment says what the target is.
            (_, Type::Void) => Ok(true),
            // C wraps an array of numbers in a structure, or passes a pointer to the first element.
            (Type::Array { element, .. }, Type::Record(_)) if !matches!(**element, Type::Record(_)) => {
                self.contents(place, ours, theirs).map(|()| true)
            }
            (Type::Array { element, .. }, _) if !matches!(theirs, Type::Array { .. }) => {
                self.agree(place, element, theirs)
            }
            _ => self.agree(place, ours, theirs),
        }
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

    /// Compares the offsets and types of all fields, and the sizes. Does nothing if only the header hides the fields.
    pub(super) fn layouts(&mut self, record: &Record, c_record: &Record) -> Result<()> {
        let summary = record.summary();
        let ours = self.reader.layout(&Type::Record(record.clone()))?;
        // A type without fields is a name for what a library only passes on.
        if ours.fields.is_empty() && !ours.is_cut_short {
            self.compared.insert(record.place());
            return Ok(());
        }
        let theirs = self.reader.layout(&Type::Record(c_record.clone()))?;
        if theirs.fields.is_empty() || summary.contains("in a layout of our own") {
            return Ok(());
        }
        self.compared.extend(ours.records.iter().map(Record::place));

        let place = &format!("{} as {}", record.name, c_record.name);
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

            // Two fields of one type could have changed places. A number and a pointer only share their name by chance.
            let is_namesake =
                |other: &&Field| other.name == field.name && other.kind.is_address() == field.kind.is_address();
            let namesake = theirs.fields.iter().find(is_namesake);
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
                // Callers cannot use a pointer to a structure without fields, so any address can take its place.
                (Type::Function { .. }, Type::Pointer { target, .. })
                    if self.reader.layout(target)?.fields.is_empty() => {}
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
            self.contents(&format!("{place}.{name}"), member, c_member)?;
        }
        Ok(())
    }

    /// Compares the layouts of two types, whatever their names.
    fn contents(&mut self, place: &str, ours: &Type, theirs: &Type) -> Result<()> {
        let ours = self.reader.layout(ours)?;
        let theirs = self.reader.layout(theirs)?;
        if ours.extent() != theirs.extent() {
            self.differences.push(format!("{place}: {}, but the header has {}", ours.extent(), theirs.extent()));
        }
        self.compared.extend(ours.records.iter().map(Record::place));
        self.fields(place, &ours, &theirs)
    }
}
