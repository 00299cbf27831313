//! Types as C sees them. Both the libraries' types and bindgen's view of the headers are reduced to these.

use super::sources::{Module, arguments_of, attributes, texts_of};
use std::{collections::BTreeMap, fmt, path::PathBuf, rc::Rc};
use syn::Item;

/// A type without aliases and transparent wrappers.
#[derive(Clone)]
pub(super) enum Type {
    Void,
    /// The result of a function that does not return.
    Never,
    Bool,
    /// C leaves it to the compiler whether a `char` or an enumeration is signed.
    Integer {
        size: usize,
        is_signed: Option<bool>,
    },
    Float {
        size: usize,
    },
    /// `NonNull` does not say whether its target is constant.
    Pointer {
        target: Box<Type>,
        is_const: Option<bool>,
    },
    /// A function, or a pointer to one.
    Function {
        parameters: Vec<Type>,
        result: Box<Type>,
        is_variadic: bool,
    },
    Array {
        element: Box<Type>,
        length: usize,
    },
    Record(Record),
    /// A type of another Rust crate, which C cannot look into.
    Foreign(String),
}

/// A structure or union, or a Rust enum that is no integer.
#[derive(Clone)]
pub(super) struct Record {
    pub(super) name: String,
    pub(super) module: Rc<Module>,
    pub(super) item: Rc<Item>,
    pub(super) arguments: Arguments,
}

/// The types that generic parameters stand for.
pub(super) type Arguments = BTreeMap<String, Type>;

impl Type {
    /// Returns whether it is a pointer to data or to a function.
    pub(super) fn is_address(&self) -> bool {
        matches!(self, Type::Pointer { .. } | Type::Function { .. })
    }
}

impl Record {
    /// Returns the file that defines it, and its name.
    pub(super) fn place(&self) -> (PathBuf, String) {
        (self.module.file.clone(), self.name.clone())
    }

    pub(super) fn is_of_header(&self) -> bool {
        self.module.is_header()
    }

    pub(super) fn is_generic(&self) -> bool {
        matches!(&*self.item, Item::Struct(item) if item.generics.type_params().next().is_some())
    }

    pub(super) fn is_union(&self) -> bool {
        matches!(*self.item, Item::Union(_))
    }

    /// Returns the words of its `repr`.
    pub(super) fn representation(&self) -> Vec<String> {
        arguments_of(attributes(&self.item), "repr")
    }

    pub(super) fn has_c_layout(&self) -> bool {
        self.representation().iter().any(|word| word == "C")
    }

    /// Returns the first sentence of its comment.
    pub(super) fn summary(&self) -> String {
        let comment: String = texts_of(attributes(&self.item), "doc").collect();
        comment.split(". ").next().unwrap_or_default().trim().to_owned()
    }
}

impl fmt::Display for Type {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Type::Void => write!(out, "void"),
            Type::Never => write!(out, "!"),
            Type::Bool => write!(out, "bool"),
            Type::Integer { size: 1, is_signed: None } => write!(out, "char"),
            Type::Integer { size, is_signed: None } => write!(out, "enum{}", size * 8),
            Type::Integer { size, is_signed: Some(true) } => write!(out, "i{}", size * 8),
            Type::Integer { size, is_signed: Some(false) } => write!(out, "u{}", size * 8),
            Type::Float { size } => write!(out, "f{}", size * 8),
            Type::Pointer { target, is_const: Some(true) } => write!(out, "*const {target}"),
            Type::Pointer { target, .. } => write!(out, "*mut {target}"),
            Type::Function { parameters, result, is_variadic } => {
                let rest = is_variadic.then(|| "...".to_owned());
                let parameters: Vec<String> = parameters.iter().map(Type::to_string).chain(rest).collect();
                write!(out, "fn({}) -> {result}", parameters.join(", "))
            }
            Type::Array { element, length } => write!(out, "[{element}; {length}]"),
            Type::Record(Record { name, .. }) | Type::Foreign(name) => write!(out, "{name}"),
        }
    }
}
