//! The offsets and sizes that C gives to a type.

use super::types::{Record, Type};
use xtask::Result;

/// The fields of a type, with nested structures and arrays taken apart.
#[derive(Default)]
pub(super) struct Layout {
    pub(super) fields: Vec<Field>,
    pub(super) size: usize,
    pub(super) alignment: usize,
    /// Whether a field follows whose size only Rust knows.
    pub(super) is_cut_short: bool,
    /// The structures that it consists of.
    pub(super) records: Vec<Record>,
}

/// A number, a pointer or a union.
pub(super) struct Field {
    pub(super) name: String,
    pub(super) offset: usize,
    pub(super) kind: Type,
}

impl Layout {
    /// Returns a type's layout by the rules of C.
    pub(super) fn of(kind: &Type, fields_of: &impl Fn(&Record) -> Result<Vec<(String, Type)>>) -> Result<Layout> {
        let single = |size| {
            let fields = vec![Field { name: String::new(), offset: 0, kind: kind.clone() }];
            Layout { fields, size, alignment: size, ..Layout::default() }
        };
        let mut layout = Layout { alignment: 1, ..Layout::default() };
        match kind {
            Type::Bool => layout = single(1),
            Type::Integer { size, .. } | Type::Float { size } => layout = single(*size),
            Type::Pointer { .. } | Type::Function { .. } => layout = single(size_of::<usize>()),
            Type::Array { element, length } => {
                for index in 0..*length {
                    layout.append(&format!("[{index}]"), Layout::of(element, fields_of)?);
                }
            }
            Type::Record(record) if record.has_c_layout() => {
                let members = fields_of(record)?;
                if record.is_union() && members.len() > 1 {
                    layout = single(1);
                    for (_, member) in &members {
                        let member = Layout::of(member, fields_of)?;
                        layout.size = layout.size.max(member.size);
                        layout.alignment = layout.alignment.max(member.alignment);
                    }
                } else {
                    for (name, member) in &members {
                        layout.append(&format!(".{name}"), Layout::of(member, fields_of)?);
                    }
                }
                layout.finish(record)?;
            }
            Type::Void | Type::Never | Type::Record(_) | Type::Foreign(_) => layout.is_cut_short = true,
        }
        Ok(layout)
    }

    fn append(&mut self, name: &str, member: Layout) {
        if self.is_cut_short {
            return;
        }
        let start = self.size.next_multiple_of(member.alignment);
        for field in member.fields {
            self.fields.push(Field { name: format!("{name}{}", field.name), offset: start + field.offset, ..field });
        }
        self.size = start + member.size;
        self.alignment = self.alignment.max(member.alignment);
        self.is_cut_short = member.is_cut_short;
        self.records.extend(member.records);
    }

    /// Applies a record's own alignment, and adds the padding at its end.
    fn finish(&mut self, record: &Record) -> Result<()> {
        for word in record.representation().iter().filter(|word| *word != "C") {
            let alignment = word.strip_prefix("align(").and_then(|rest| rest.trim_end_matches(')').parse().ok());
            let alignment = alignment.ok_or_else(|| format!("{}: `repr({word})` is not understood", record.name))?;
            self.alignment = self.alignment.max(alignment);
        }
        self.size = self.size.next_multiple_of(self.alignment);
        self.records.push(record.clone());
        Ok(())
    }

    /// Describes its size.
    pub(super) fn extent(&self) -> String {
        let rest = if self.is_cut_short { " before a type that C lacks" } else { "" };
        format!("{} fields in {} bytes{rest}", self.fields.len(), self.size)
    }
}
