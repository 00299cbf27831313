//! Reads Rust sources as modules, and finds the item that a path names.
//!
//! This is as much of the compiler's name resolution as types and constants need. It expands no macros, so a name that only a macro
//! defines is not found.

use std::{
    cell::RefCell,
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    rc::Rc,
};
use syn::{Attribute, Expr, ForeignItem, Item, Lit, Meta, Token, UseTree, punctuated::Punctuated};
use xtask::Result;

/// A module, without the items that `cfg` leaves out.
pub(super) struct Module {
    /// The crate's name, followed by those of the modules.
    path: Vec<String>,
    /// Empty for what bindgen has made of a header.
    pub(super) file: PathBuf,
    pub(super) items: Vec<Rc<Item>>,
    /// The types and constants among the items, by name. A header has thousands.
    definitions: BTreeMap<String, Rc<Item>>,
    /// The `extern` block that declares each function and variable, and its position there.
    declarations: BTreeMap<String, (Rc<Item>, usize)>,
}

/// What a path names.
pub(super) enum Found {
    Item(Rc<Module>, Rc<Item>),
    Module(Rc<Module>),
    /// A name that the workspace does not define.
    Foreign(String),
}

/// The crates of the workspace, as they are built for one generation of Pacemaker. Each is read when it is first needed.
pub(super) struct Sources {
    /// The root file of each crate, by the name that `use` gives it.
    roots: BTreeMap<String, PathBuf>,
    is_pacemaker_3: bool,
    modules: RefCell<BTreeMap<Vec<String>, Rc<Module>>>,
    /// The lookups that are under way. Modules may import each other.
    lookups: RefCell<Vec<(Vec<String>, String)>>,
}

impl Module {
    fn new(path: Vec<String>, file: PathBuf, items: Vec<Rc<Item>>) -> Rc<Module> {
        let mut definitions = BTreeMap::new();
        let mut declarations = BTreeMap::new();
        for item in &items {
            let name = match &**item {
                Item::ForeignMod(block) => {
                    for (position, declared) in block.items.iter().enumerate() {
                        let name = match declared {
                            ForeignItem::Fn(function) => &function.sig.ident,
                            ForeignItem::Static(variable) => &variable.ident,
                            _ => continue,
                        };
                        declarations.entry(name.to_string()).or_insert_with(|| (Rc::clone(item), position));
                    }
                    continue;
                }
                Item::Struct(item) => &item.ident,
                Item::Union(item) => &item.ident,
                Item::Enum(item) => &item.ident,
                Item::Type(item) => &item.ident,
                Item::Const(item) => &item.ident,
                _ => continue,
            };
            definitions.entry(name.to_string()).or_insert_with(|| Rc::clone(item));
        }
        Rc::new(Module { path, file, items, definitions, declarations })
    }

    /// Returns bindgen's output as a module.
    pub(super) fn of_bindings(text: &str) -> Result<Rc<Module>> {
        let file = syn::parse_file(text).map_err(|error| format!("bindgen's output: {error}"))?;
        let items = file.items.into_iter().map(|item| Rc::new(as_alias(&item).unwrap_or(item))).collect();
        Ok(Module::new(Vec::new(), PathBuf::new(), items))
    }

    pub(super) fn is_header(&self) -> bool {
        self.path.is_empty()
    }

    /// Returns the declaration of a function or variable in one of the module's `extern` blocks.
    pub(super) fn declaration(&self, symbol: &str) -> Option<&ForeignItem> {
        let (block, position) = self.declarations.get(symbol)?;
        if let Item::ForeignMod(block) = &**block { block.items.get(*position) } else { None }
    }

    /// Returns the type or constant that the module itself defines under this name.
    pub(super) fn definition(self: &Rc<Module>, name: &str) -> Option<Found> {
        self.definitions.get(name).map(|item| Found::Item(Rc::clone(self), Rc::clone(item)))
    }
}

impl Sources {
    pub(super) fn new(roots: BTreeMap<String, PathBuf>, is_pacemaker_3: bool) -> Sources {
        Sources { roots, is_pacemaker_3, modules: RefCell::default(), lookups: RefCell::default() }
    }

    /// Returns all modules of a crate, its root first. The list is empty for a crate outside the workspace.
    pub(super) fn modules_of(&self, name: &str) -> Result<Vec<Rc<Module>>> {
        let root = vec![name.to_owned()];
        let is_read = self.modules.borrow().contains_key(&root);
        if let Some(file) = self.roots.get(name).filter(|_| !is_read) {
            self.read_file(root.clone(), file, true)?;
        }
        Ok(self.modules.borrow().values().filter(|module| module.path.starts_with(&root)).cloned().collect())
    }

    /// Reads a module and those below it. Their files are beside its own if it `owns_directory`, as `mod.rs` does.
    fn read_file(&self, path: Vec<String>, file: &Path, owns_directory: bool) -> Result<()> {
        let file = file.canonicalize().map_err(|error| format!("{}: {error}", file.display()))?;
        let text = fs::read_to_string(&file).map_err(|error| format!("{}: {error}", file.display()))?;
        let parsed = syn::parse_file(&text).map_err(|error| format!("{}: {error}", file.display()))?;
        let directory = if owns_directory { file.with_file_name("") } else { file.with_extension("") };
        self.add_module(path, &file, &directory, parsed.items)
    }

    fn add_module(&self, path: Vec<String>, file: &Path, directory: &Path, all: Vec<Item>) -> Result<()> {
        let mut items = Vec::new();
        for item in all.into_iter().filter(|item| self.is_enabled(attributes(item))) {
            let Item::Mod(child) = item else {
                items.push(Rc::new(item));
                continue;
            };

            let name = child.ident.to_string();
            let below = directory.join(&name);
            let child_path = [&path[..], &[name]].concat();
            if let Some((_, content)) = child.content {
                self.add_module(child_path, file, &below, content)?;
            } else if let Some(other) = self.path_in(&child.attrs) {
                self.read_file(child_path, &file.with_file_name(other), true)?;
            } else if below.join("mod.rs").exists() {
                self.read_file(child_path, &below.join("mod.rs"), true)?;
            } else {
                self.read_file(child_path, &below.with_extension("rs"), false)?;
            }
        }
        self.modules.borrow_mut().insert(path.clone(), Module::new(path, file.to_owned(), items));
        Ok(())
    }

    /// Returns the file that a module's `path` attribute names, also one in a `cfg_attr` that holds.
    fn path_in(&self, attributes: &[Attribute]) -> Option<String> {
        let conditional = |attribute: &Attribute| {
            let parts = attribute.parse_args_with(Punctuated::<Meta, Token![,]>::parse_terminated).ok()?;
            let pair = parts.last()?.require_name_value().ok()?;
            if pair.path.is_ident("path") && self.holds(parts.first()?) { text_of(&pair.value) } else { None }
        };
        let mut candidates = attributes.iter().filter(|attribute| attribute.path().is_ident("cfg_attr"));
        candidates.find_map(conditional).or_else(|| texts_of(attributes, "path").next())
    }

    /// Returns whether all `cfg` among the attributes hold for a library.
    pub(super) fn is_enabled(&self, attributes: &[Attribute]) -> bool {
        let mut conditions = attributes.iter().filter(|attribute| attribute.path().is_ident("cfg"));
        conditions.all(|attribute| self.holds(&attribute.meta))
    }

    fn holds(&self, condition: &Meta) -> bool {
        match condition {
            Meta::Path(name) => name.is_ident("unix") || (name.is_ident("pacemaker_3") && self.is_pacemaker_3),
            // All features are on.
            Meta::NameValue(_) => true,
            Meta::List(list) => {
                let parts = list.parse_args_with(Punctuated::<Meta, Token![,]>::parse_terminated).unwrap_or_default();
                let holding = parts.iter().filter(|part| self.holds(part)).count();
                match list.path.get_ident().map(ToString::to_string).as_deref() {
                    Some("not") => holding == 0,
                    Some("any") => holding > 0,
                    _ => holding == parts.len(),
                }
            }
        }
    }

    /// Returns what a path means in a module.
    pub(super) fn resolve(&self, module: &Rc<Module>, path: &[String]) -> Result<Found> {
        let foreign = || Found::Foreign(path.last().cloned().unwrap_or_default());
        let mut found = Found::Module(Rc::clone(module));
        for (index, name) in path.iter().enumerate() {
            let Found::Module(current) = found else { return Ok(foreign()) };
            let next = match name.as_str() {
                "self" => Some(Found::Module(current)),
                "crate" => self.module(&current.path[..1]),
                "super" => self.module(&current.path[..current.path.len() - 1]),
                _ => self.look_up(&current, name)?,
            };
            found = match next {
                Some(next) => next,
                None if index == 0 => self.modules_of(name)?.into_iter().next().map_or_else(foreign, Found::Module),
                None => foreign(),
            };
        }
        Ok(found)
    }

    fn module(&self, path: &[String]) -> Option<Found> {
        self.modules.borrow().get(path).cloned().map(Found::Module)
    }

    /// Returns what a module defines or imports under a name.
    fn look_up(&self, module: &Rc<Module>, name: &str) -> Result<Option<Found>> {
        if module.is_header() {
            return Ok(module.definition(name));
        }
        let child = || self.module(&[&module.path[..], &[name.to_owned()]].concat());
        if let Some(found) = module.definition(name).or_else(child) {
            return Ok(Some(found));
        }

        let lookup = (module.path.clone(), name.to_owned());
        if self.lookups.borrow().contains(&lookup) {
            return Ok(None);
        }
        self.lookups.borrow_mut().push(lookup);
        let imported = self.look_up_import(module, name);
        self.lookups.borrow_mut().pop();
        imported
    }

    fn look_up_import(&self, module: &Rc<Module>, name: &str) -> Result<Option<Found>> {
        let mut imports = Vec::new();
        for item in &module.items {
            if let Item::Use(import) = &**item {
                list_imports(&import.tree, &[], &mut imports);
            }
        }

        if let Some((_, path)) = imports.iter().find(|(imported, _)| imported == name) {
            return self.resolve(module, path).map(Some);
        }
        for (_, path) in imports.iter().filter(|(imported, _)| imported == "*") {
            if let Found::Module(other) = self.resolve(module, path)?
                && let Some(found) = self.look_up(&other, name)?
            {
                return Ok(Some(found));
            }
        }
        Ok(None)
    }
}

/// Returns the type alias that a `use` stands for, which is how bindgen writes the `typedef` of an enumeration.
fn as_alias(item: &Item) -> Option<Item> {
    let Item::Use(import) = item else { return None };
    let mut imports = Vec::new();
    list_imports(&import.tree, &[], &mut imports);
    let (name, path) = imports.pop()?;
    syn::parse_str(&format!("type {name} = {};", path.last()?)).ok()
}

/// Adds each name that a `use` introduces, or `*`, with its path.
fn list_imports(tree: &UseTree, prefix: &[String], imports: &mut Vec<(String, Vec<String>)>) {
    let path_to = |name: &syn::Ident| [prefix, &[name.to_string()]].concat();
    match tree {
        UseTree::Path(path) => list_imports(&path.tree, &path_to(&path.ident), imports),
        UseTree::Name(name) if name.ident == "self" => {
            imports.extend(prefix.last().map(|last| (last.clone(), prefix.to_vec())));
        }
        UseTree::Name(name) => imports.push((name.ident.to_string(), path_to(&name.ident))),
        UseTree::Rename(name) => imports.push((name.rename.to_string(), path_to(&name.ident))),
        UseTree::Glob(_) => imports.push(("*".to_owned(), prefix.to_vec())),
        UseTree::Group(group) => group.items.iter().for_each(|tree| list_imports(tree, prefix, imports)),
    }
}

/// Returns the attributes of an item of a kind that matters here.
pub(super) fn attributes(item: &Item) -> &[Attribute] {
    match item {
        Item::Const(item) => &item.attrs,
        Item::Enum(item) => &item.attrs,
        Item::Fn(item) => &item.attrs,
        Item::Mod(item) => &item.attrs,
        Item::Static(item) => &item.attrs,
        Item::Struct(item) => &item.attrs,
        Item::Type(item) => &item.attrs,
        Item::Union(item) => &item.attrs,
        Item::Use(item) => &item.attrs,
        _ => &[],
    }
}

/// Returns the text of each attribute of the form `#[name = "text"]`.
pub(super) fn texts_of(attributes: &[Attribute], name: &str) -> impl Iterator<Item = String> {
    let pairs = attributes.iter().filter_map(|attribute| attribute.meta.require_name_value().ok());
    pairs.filter(move |pair| pair.path.is_ident(name)).filter_map(|pair| text_of(&pair.value))
}

/// Returns what is between the parentheses of all attributes of the form `#[name(...)]`, without spaces.
pub(super) fn arguments_of(attributes: &[Attribute], name: &str) -> Vec<String> {
    let lists = attributes.iter().filter_map(|attribute| attribute.meta.require_list().ok());
    let texts = lists.filter(|list| list.path.is_ident(name)).map(|list| list.tokens.to_string().replace(' ', ""));
    texts.flat_map(|text| text.split(',').map(str::to_owned).collect::<Vec<_>>()).collect()
}

fn text_of(expression: &Expr) -> Option<String> {
    match expression {
        Expr::Lit(syn::ExprLit { lit: Lit::Str(text), .. }) => Some(text.value()),
        _ => None,
    }
}
