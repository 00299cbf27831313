//! Collects the facts of installed headers. The preprocessor and clang's syntax tree give names and types, and a generated program
//! prints values, sizes and offsets.

use super::{Fact, Facts, Kind, compiler::Compiler};
use crate::public_api::{include_all, names_of_headers};
use serde_json::Value;
use std::path::Path;
use xtask::Result;

/// The header whose values depend on how Pacemaker was configured, apart from the version.
const CONFIGURED: &str = "crm_config.h";

/// Returns the facts of all headers below the directory `include`. Fails if there are none, or if they do not compile.
pub fn read(include: &Path) -> Result<Facts> {
    let names = names_of_headers(include)?;
    if names.is_empty() {
        return Err(format!("{} has no headers", include.display()));
    }
    let compiler = Compiler::new(include)?;
    let prelude = include_all(&names);

    let mut reader = Reader::default();
    let code = reader.read_directives(&compiler.preprocess(&prelude)?, include);
    reader.read_declarations(&compiler.parse(&code)?);
    reader.find_constants(&compiler, &prelude)?;
    let mut facts = reader.measure(&compiler, &prelude)?;

    for name in names.iter().map(|name| name.to_string_lossy()) {
        facts.insert(Fact::new(&name, Kind::Header, &name, ""));
    }
    Ok(facts)
}

/// The expression that a program must print to complete a fact.
enum Question {
    Number(String),
    Text(String),
}

#[derive(Default)]
struct Reader {
    /// For each stretch of the preprocessed code, its offset and its header. That is `None` for other projects' headers.
    origins: Vec<(usize, Option<String>)>,
    /// The macros that may be constants.
    macros: Vec<Fact>,
    complete: Facts,
    open: Vec<(Fact, Question)>,
}

impl Reader {
    /// Notes the macros and includes in the preprocessor's output, and returns the rest.
    fn read_directives(&mut self, preprocessed: &str, include: &Path) -> String {
        let mut code = String::new();
        let mut header = None;
        for line in preprocessed.lines() {
            if let Some(marker) = line.strip_prefix("# ") {
                let file = Path::new(marker.split('"').nth(1).unwrap_or_default());
                header = file.strip_prefix(include).ok().map(|name| name.to_string_lossy().into_owned());
                self.origins.push((code.len(), header.clone()));
            } else if !line.starts_with('#') {
                code.push_str(line);
                code.push('\n');
            } else if let Some(header) = &header {
                self.read_directive(header, line);
            }
        }
        code
    }

    fn read_directive(&mut self, header: &str, line: &str) {
        if line.starts_with("#include") {
            let name = line.split(['<', '>', '"']).nth(1).unwrap_or_default();
            self.complete.insert(Fact::new(header, Kind::Include, name, ""));
        }

        let Some(definition) = line.strip_prefix("#define ") else { return };
        let (head, body) = definition.split_once(' ').unwrap_or((definition, ""));
        if let Some((name, parameters)) = head.split_once('(') {
            let count = if parameters == ")" { 0 } else { parameters.split(',').count() };
            self.complete.insert(Fact::new(header, Kind::Macro, name, &format!("({count})")));
        } else if header == CONFIGURED && head != "PACEMAKER_VERSION" && !body.is_empty() {
            self.complete.insert(Fact::new(header, Kind::Macro, head, ""));
        } else if !body.is_empty() {
            // Only guards are empty.
            self.macros.push(Fact::new(header, Kind::Macro, head, ""));
        }
    }

    /// Returns the header that has a declaration, or `None` if it is another project's.
    fn header_of(&self, declaration: &Value) -> Option<String> {
        let offset = usize::try_from(declaration["loc"]["offset"].as_u64()?).ok()?;
        let stretch = self.origins.partition_point(|(start, _)| *start <= offset).checked_sub(1)?;
        self.origins[stretch].1.clone()
    }

    fn read_declarations(&mut self, tree: &Value) {
        let declarations = children(tree);
        for (index, declaration) in declarations.iter().enumerate() {
            let Some(header) = self.header_of(declaration).filter(|_| declaration["isImplicit"] != true) else {
                continue;
            };
            let name = text(&declaration["name"]);
            let spelled = type_of(declaration);
            let fact = |kind, value| Fact::new(&header, kind, name, value);

            match text(&declaration["kind"]) {
                "FunctionDecl" if declaration["storageClass"] == "static" => self.add(fact(Kind::Inline, spelled)),
                "FunctionDecl" => self.add(fact(Kind::Function, spelled)),
                "VarDecl" if declaration["storageClass"] != "static" => self.add(fact(Kind::Variable, spelled)),
                "TypedefDecl" => {
                    // A structure without a tag has no other name than its typedef.
                    let is_only_name = index > 0 && declarations[index - 1]["name"].is_null();
                    self.add(fact(Kind::Type, if is_only_name { name } else { spelled }));
                }
                "EnumDecl" => self.read_enumeration(&header, declaration),
                "RecordDecl" if declaration["completeDefinition"] == true => {
                    let record = match declarations.get(index + 1) {
                        Some(typedef) if name.is_empty() => text(&typedef["name"]).to_owned(),
                        _ => format!("{} {name}", text(&declaration["tagUsed"])),
                    };
                    let size = Question::Number(format!("sizeof({record})"));
                    self.open.push((Fact::new(&header, Kind::Record, &record, ""), size));
                    self.read_fields(&header, &record, "", declaration);
                }
                _ => {}
            }
        }
    }

    fn add(&mut self, fact: Fact) {
        self.complete.insert(fact);
    }

    fn read_enumeration(&mut self, header: &str, enumeration: &Value) {
        if let Some(tag) = enumeration["name"].as_str() {
            self.add(Fact::new(header, Kind::Type, &format!("enum {tag}"), ""));
        }
        for name in children(enumeration).iter().filter_map(|enumerator| enumerator["name"].as_str()) {
            self.open.push((Fact::new(header, Kind::Constant, name, ""), Question::Number(name.to_owned())));
        }
    }

    /// Notes the fields of `definition`, which is `record` or is nested in it at the path `prefix`.
    fn read_fields(&mut self, header: &str, record: &str, prefix: &str, definition: &Value) {
        let mut nested = None;
        for member in children(definition) {
            if member["kind"] == "RecordDecl" && member["name"].is_null() {
                nested = Some(member);
            }
            if member["kind"] != "FieldDecl" {
                continue;
            }

            let path = format!("{prefix}{}", text(&member["name"]));
            let nested = nested.take();
            if let Some(nested) = nested {
                let separator = if path == prefix { "" } else { "." };
                self.read_fields(header, record, &format!("{path}{separator}"), nested);
            }
            if path != prefix {
                let spelled = if nested.is_some() { "" } else { type_of(member) };
                let offset = Question::Number(format!("__builtin_offsetof({record}, {path})"));
                self.open.push((Fact::new(header, Kind::Field, &format!("{record}.{path}"), spelled), offset));
            }
        }
    }

    /// Asks the compiler which macros are texts or numbers.
    fn find_constants(&mut self, compiler: &Compiler, prelude: &str) -> Result<()> {
        let attempts = |Fact { name, .. }: &Fact| {
            [format!("static const char text[] = \"\" {name};"), format!("_Static_assert(({name}) % 1 == 0, \"\");")]
        };
        let errors = compiler.find_errors(prelude, &self.macros.iter().flat_map(attempts).collect::<Vec<_>>())?;

        for (index, fact) in std::mem::take(&mut self.macros).into_iter().enumerate() {
            let name = fact.name.clone();
            if !errors.contains_key(&(2 * index + 1)) {
                self.open.push((Fact { kind: Kind::Constant, ..fact }, Question::Number(name)));
            } else if errors.contains_key(&(2 * index)) {
                self.add(fact);
            } else {
                self.open.push((Fact { kind: Kind::Constant, ..fact }, Question::Text(name)));
            }
        }
        Ok(())
    }

    /// Runs a program that answers the open questions, and returns all facts.
    fn measure(mut self, compiler: &Compiler, prelude: &str) -> Result<Facts> {
        let print = |(_, question): &(Fact, Question)| match question {
            Question::Number(number) => format!("__builtin_printf(\"%lld%c\", (long long) ({number}), 0);\n"),
            Question::Text(text) => format!("__builtin_printf(\"%s%c\", {text}, 0);\n"),
        };
        let body: String = self.open.iter().map(print).collect();
        let output = compiler.execute(&format!("{prelude}int main(void) {{\n{body}}}\n"))?;

        for ((fact, question), answer) in self.open.into_iter().zip(output.split('\0')) {
            let value = match question {
                Question::Number(_) => format!("{answer} {}", fact.value).trim_end().to_owned(),
                Question::Text(_) => quote(answer),
            };
            self.complete.insert(Fact { value, ..fact });
        }
        Ok(self.complete)
    }
}

/// Returns a text as a literal of C.
fn quote(text: &str) -> String {
    let escape = |byte: u8| match byte {
        b' '..=b'~' if !b"\"\\".contains(&byte) => char::from(byte).to_string(),
        _ => format!("\\{byte:03o}"),
    };
    format!("\"{}\"", text.bytes().map(escape).collect::<String>())
}

fn children(node: &Value) -> &[Value] {
    node["inner"].as_array().map_or(&[], Vec::as_slice)
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// Returns a declaration's type as C source.
fn type_of(declaration: &Value) -> &str {
    text(&declaration["type"]["qualType"]).trim_end_matches(" __attribute__((noreturn))")
}
