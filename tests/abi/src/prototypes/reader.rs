//! Reduces the types in Rust sources, which are the libraries' or bindgen's, to what C sees of them.

use super::layout::Layout;
use super::sources::{Found, Module, Sources};
use super::types::{Arguments, Record, Type};
use std::{ffi::c_long, rc::Rc};
use syn::{BinOp, Expr, Fields, FnArg, GenericArgument, Generics, Item, Lit, PathArguments, ReturnType};
use xtask::Result;

/// Types of the standard library that have the layout of their parameter.
const WRAPPERS: [&str; 4] = ["Cell", "UnsafeCell", "MaybeUninit", "ManuallyDrop"];

/// Reduces types. Names that the workspace lacks, such as `gboolean` or `time_t`, mean what they do in the header.
#[derive(Clone, Copy)]
pub(super) struct Reader<'a> {
    pub(super) sources: &'a Sources,
    pub(super) header: &'a Rc<Module>,
}

impl Reader<'_> {
    /// Returns the type of a function.
    pub(super) fn signature(self, module: &Rc<Module>, signature: &syn::Signature) -> Result<Type> {
        let parameters = signature.inputs.iter().filter_map(|input| match input {
            FnArg::Typed(typed) if self.sources.is_enabled(&typed.attrs) => Some(&*typed.ty),
            _ => None,
        });
        self.function(module, &Arguments::new(), parameters, &signature.output, signature.variadic.is_some())
    }

    /// Returns the type of a variable.
    pub(super) fn variable(self, module: &Rc<Module>, source: &syn::Type) -> Result<Type> {
        self.reduce(module, &Arguments::new(), source)
    }

    /// Returns the type that the header has under a name or tag.
    pub(super) fn c_type(self, name: &str) -> Result<Option<Type>> {
        match self.header.definition(name) {
            Some(Found::Item(module, item)) if !matches!(*item, Item::Const(_)) => {
                self.item(&module, &item, Vec::new()).map(Some)
            }
            _ => Ok(None),
        }
    }

    /// Returns the names and types of a record's fields.
    pub(super) fn fields(self, record: &Record) -> Result<Vec<(String, Type)>> {
        let fields = match &*record.item {
            Item::Struct(item) => item.fields.clone(),
            Item::Union(item) => Fields::Named(item.fields.clone()),
            _ => Fields::Unit,
        };
        let reduce = |(index, field): (usize, &syn::Field)| {
            let name = field.ident.as_ref().map_or_else(|| index.to_string(), ToString::to_string);
            Ok((name, self.reduce(&record.module, &record.arguments, &field.ty)?))
        };
        fields.iter().filter(|field| self.sources.is_enabled(&field.attrs)).enumerate().map(reduce).collect()
    }

    /// Returns a type's layout.
    pub(super) fn layout(self, kind: &Type) -> Result<Layout> {
        Layout::of(kind, &|record| self.fields(record))
    }

    /// Returns the type that an item defines, with these arguments for its generic parameters.
    pub(super) fn item(self, module: &Rc<Module>, item: &Rc<Item>, given: Vec<Type>) -> Result<Type> {
        let bind = |generics: &Generics| generics.type_params().map(|name| name.ident.to_string()).zip(given).collect();
        let (name, generics) = match &**item {
            Item::Type(alias) => return self.reduce(module, &bind(&alias.generics), &alias.ty),
            Item::Struct(item) => (&item.ident, &item.generics),
            Item::Union(item) => (&item.ident, &item.generics),
            Item::Enum(item) => (&item.ident, &item.generics),
            _ => return Err(format!("{}: a constant is used as a type", module.file.display())),
        };
        let record = Record {
            name: name.to_string(),
            module: Rc::clone(module),
            item: Rc::clone(item),
            arguments: bind(generics),
        };

        let representation = record.representation();
        if let Item::Enum(_) = **item
            && let Some(word) = representation.first()
        {
            let integer = if word == "C" { primitive("c_int") } else { primitive(word) };
            if let Some(Type::Integer { size, .. }) = integer {
                return Ok(Type::Integer { size, is_signed: None });
            }
        }
        if representation == ["transparent"] {
            let first = self.fields(&record)?.into_iter().next();
            return Ok(first.map_or(Type::Void, |(_, inner)| inner));
        }
        Ok(Type::Record(record))
    }

    fn reduce(self, module: &Rc<Module>, arguments: &Arguments, source: &syn::Type) -> Result<Type> {
        let inner = |source| self.reduce(module, arguments, source).map(Box::new);
        Ok(match source {
            syn::Type::Path(path) => self.named(module, arguments, &path.path)?,
            syn::Type::Ptr(pointer) => {
                let is_const = matches!(pointer.mutability, syn::PointerMutability::Const(_));
                Type::Pointer { target: inner(&pointer.elem)?, is_const: Some(is_const) }
            }
            syn::Type::Reference(reference) => {
                Type::Pointer { target: inner(&reference.elem)?, is_const: Some(reference.mutability.is_none()) }
            }
            syn::Type::Array(array) => match self.number(module, &array.len) {
                Some(length) => Type::Array { element: inner(&array.elem)?, length },
                None => Type::Foreign("an array of unknown length".to_owned()),
            },
            syn::Type::FnPtr(function) if function.abi.is_some() => {
                let parameters = function.inputs.iter().map(|input| &input.ty);
                self.function(module, arguments, parameters, &function.output, function.variadic.is_some())?
            }
            syn::Type::Never(_) => Type::Never,
            syn::Type::Tuple(tuple) if tuple.elems.is_empty() => Type::Void,
            _ => Type::Foreign("a type that C lacks".to_owned()),
        })
    }

    fn function<'a>(
        self,
        module: &Rc<Module>,
        arguments: &Arguments,
        parameters: impl Iterator<Item = &'a syn::Type>,
        result: &ReturnType,
        is_variadic: bool,
    ) -> Result<Type> {
        let parameters = parameters.map(|source| self.reduce(module, arguments, source)).collect::<Result<_>>()?;
        let result = match result {
            ReturnType::Default => Type::Void,
            ReturnType::Type(_, source) => self.reduce(module, arguments, source)?,
        };
        Ok(Type::Function { parameters, result: Box::new(result), is_variadic })
    }

    fn named(self, module: &Rc<Module>, arguments: &Arguments, path: &syn::Path) -> Result<Type> {
        if let Some(argument) = path.get_ident().and_then(|name| arguments.get(&name.to_string())) {
            return Ok(argument.clone());
        }

        let mut given = self.arguments(module, arguments, path)?;
        match self.sources.resolve(module, &segments(path))? {
            Found::Item(module, item) => self.item(&module, &item, given),
            Found::Foreign(name) => self.foreign(name, given.pop()),
            Found::Module(_) => Err(format!("{}: a module is used as a type", module.file.display())),
        }
    }

    /// Returns the types in angle brackets at the end of a path.
    fn arguments(self, module: &Rc<Module>, arguments: &Arguments, path: &syn::Path) -> Result<Vec<Type>> {
        let mut given = Vec::new();
        if let Some(PathArguments::AngleBracketed(list)) = path.segments.last().map(|last| &last.arguments) {
            for argument in &list.args {
                if let GenericArgument::Type(source) = argument {
                    given.push(self.reduce(module, arguments, source)?);
                }
            }
        }
        Ok(given)
    }

    fn foreign(self, name: String, argument: Option<Type>) -> Result<Type> {
        Ok(match (name.as_str(), argument) {
            (name, Some(inner)) if WRAPPERS.contains(&name) => inner,
            // The compiler's lint `improper_ctypes_definitions` rejects an `Option` of a pointer that can itself be null.
            ("Option", Some(inner @ (Type::Pointer { .. } | Type::Function { .. }))) => inner,
            ("NonNull", Some(target)) => Type::Pointer { target: Box::new(target), is_const: None },
            ("AtomicPtr" | "Box", Some(target)) => Type::Pointer { target: Box::new(target), is_const: Some(false) },
            (_, Some(_)) => Type::Foreign(name),
            (_, None) => match primitive(&name) {
                Some(primitive) => primitive,
                None => self.c_type(&name)?.unwrap_or(Type::Foreign(name)),
            },
        })
    }

    /// Returns the length of an array, unless it takes more than constants, sums, products and `size_of`.
    fn number(self, module: &Rc<Module>, expression: &Expr) -> Option<usize> {
        match expression {
            Expr::Lit(syn::ExprLit { lit: Lit::Int(number), .. }) => number.base10_parse().ok(),
            Expr::Cast(cast) => self.number(module, &cast.expr),
            Expr::Binary(binary) => {
                let left = self.number(module, &binary.left)?;
                let right = self.number(module, &binary.right)?;
                match binary.op {
                    BinOp::Add(_) => Some(left + right),
                    BinOp::Mul(_) => Some(left * right),
                    _ => None,
                }
            }
            Expr::Path(path) => {
                let Ok(Found::Item(module, item)) = self.sources.resolve(module, &segments(&path.path)) else {
                    return None;
                };
                let Item::Const(constant) = &*item else { return None };
                self.number(&module, &constant.expr)
            }
            Expr::Call(call) => {
                let Expr::Path(function) = &*call.func else { return None };
                segments(&function.path).pop().filter(|name| name == "size_of")?;
                let argument = self.arguments(module, &Arguments::new(), &function.path).ok()?.pop()?;
                self.layout(&argument).ok().filter(|layout| !layout.is_cut_short).map(|layout| layout.size)
            }
            _ => None,
        }
    }
}

fn segments(path: &syn::Path) -> Vec<String> {
    path.segments.iter().map(|segment| segment.ident.to_string()).collect()
}

/// Returns a type of the language or of the standard library that C has, too.
fn primitive(name: &str) -> Option<Type> {
    let signed = |size| Type::Integer { size, is_signed: Some(true) };
    let unsigned = |size| Type::Integer { size, is_signed: Some(false) };
    Some(match name {
        "c_void" => Type::Void,
        "bool" | "AtomicBool" => Type::Bool,
        "c_char" => Type::Integer { size: 1, is_signed: None },
        "i8" | "c_schar" => signed(1),
        "u8" | "c_uchar" | "AtomicU8" => unsigned(1),
        "i16" | "c_short" => signed(2),
        "u16" | "c_ushort" => unsigned(2),
        "i32" | "c_int" | "RawFd" | "AtomicI32" => signed(4),
        "u32" | "c_uint" | "AtomicU32" => unsigned(4),
        "i64" | "c_longlong" | "AtomicI64" => signed(8),
        "u64" | "c_ulonglong" | "AtomicU64" => unsigned(8),
        "isize" | "c_long" => signed(size_of::<c_long>()),
        "usize" | "c_ulong" | "AtomicUsize" => unsigned(size_of::<c_long>()),
        "f32" | "c_float" => Type::Float { size: 4 },
        "f64" | "c_double" => Type::Float { size: 8 },
        _ => return None,
    })
}
