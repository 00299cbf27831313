//! The cluster's configuration: the user's CIB, and the sandbox's own resources.
//!
//! The stack's `crm_verify` validates it. What the user's file lacks is added within its lines, so that messages have its line numbers.

use crate::{
    Result,
    file_system::HOME,
    nodes::remote_name,
    options::Options,
    saved_cib::{self, installed_schemas},
};
use core_types::paths::INIT_SCRIPTS;
use core_xml::{Document, Element, decode_file, escaped};
use quick_xml::{Reader, events::Event};
use std::{
    fs::{self, File},
    io::Read,
    ops::Range,
    path::Path,
    process::{Command, Stdio},
};
use virtual_hosts::{host::Outcome, lan};

/// The id of the sandbox's fence device.
const DEVICE: &str = "sandbox-fencing";

/// The sections that each configuration must have.
const SECTIONS: [&str; 4] = ["crm_config", "nodes", "resources", "constraints"];

/// A configuration that has not been validated.
#[derive(Debug)]
pub(crate) struct Draft {
    /// The name of the user's file, if there is one.
    origin: Option<String>,
    /// The schema that the file names.
    schema: Option<String>,
    /// The `configuration` element, which begins in the same line as in the file.
    text: String,
}

impl Draft {
    /// Reads the file of `--cib`, and adds the sandbox's resources. Fails if no sandbox could run it.
    pub(crate) fn read(options: &Options, input: impl Read) -> Result<Draft> {
        let Some(path) = &options.cib else {
            let text = complete("<configuration/>", &own_resources(&Document::new("cib"), options))?;
            return Ok(Draft { origin: None, schema: None, text });
        };

        // The server's own standard input is not the user's.
        let is_input = ["-", "/dev/stdin"].iter().any(|name| path == Path::new(name));
        let origin = if is_input { "standard input".to_owned() } else { path.display().to_string() };
        let read = || -> Result<Draft> {
            let content = if is_input {
                saved_cib::unpack(input)?
            } else {
                saved_cib::unpack(File::open(path).map_err(|error| error.to_string())?)?
            };
            let cib = saved_cib::parse(content.clone())?;
            check_nodes(&cib, options)?;
            check_classes(&cib)?;

            let text = complete(&decode_file(content), &own_resources(&cib, options))?;
            let schema = cib.attribute(cib.root(), "validate-with").map(str::to_owned);
            Ok(Draft { origin: Some(origin.clone()), schema, text })
        };
        read().map_err(|cause| format!("can't use {origin}: {cause}"))
    }

    /// Returns a whole CIB for the newest schema, and the warnings about it. This process must be in its view.
    pub(crate) fn validate(self) -> Result<(Document, String)> {
        let Some(origin) = &self.origin else {
            return Ok((saved_cib::parse(self.text.into_bytes())?, String::new()));
        };
        self.verify_and_upgrade(origin).map_err(|cause| format!("can't use {origin}: {cause}"))
    }

    fn verify_and_upgrade(&self, origin: &str) -> Result<(Document, String)> {
        let schemas = installed_schemas()?;
        let newest = schemas.last().ok_or("no schema is installed")?;
        let schema = self.schema.as_ref().filter(|named| schemas.contains(named)).unwrap_or(newest);

        let file = format!("{HOME}/cib.xml");
        let root = format!(r#"<cib validate-with="{schema}" admin_epoch="0" epoch="1" num_updates="0">"#);
        fs::write(&file, format!("{root}{}<status/></cib>", self.text)).map_err(|error| format!("{file}: {error}"))?;

        let verdict = run(Command::new("crm_verify").args(["-V", "--xml-file", &file]))?;
        let report = format!("{}{}", verdict.stdout, verdict.stderr).replace(&file, origin);
        if !verdict.success() && !has_only_warnings(&report) {
            return Err(format!("crm_verify rejects it:\n{report}"));
        }

        if schema != newest {
            let upgrade = run(Command::new("cibadmin").args(["--upgrade", "--force"]).env("CIB_file", &file))?;
            if !upgrade.success() {
                return Err(format!("it can't be upgraded from the schema {schema}: {}", upgrade.stderr));
            }
        }
        Ok((saved_cib::read(Path::new(&file))?, if verdict.success() { String::new() } else { report }))
    }
}

fn run(command: &mut Command) -> Result<Outcome> {
    let output = command.stdin(Stdio::null()).output();
    output.map(|output| Outcome::of(&output)).map_err(|error| format!("{}: {error}", command.get_program().display()))
}

/// Returns whether `crm_verify` has found nothing that stops a cluster. Its exit status is the same for warnings and errors.
fn has_only_warnings(report: &str) -> bool {
    let report = report.to_lowercase();
    report.contains("warnings") && !["error:", "error :", "errors"].iter().any(|word| report.contains(word))
}

/// Returns all elements of a name in the configuration.
pub(crate) fn find_all<'a>(cib: &'a Document, name: &'a str) -> impl Iterator<Item = Element> {
    let configuration = cib.child(cib.root(), Some("configuration"));
    configuration.into_iter().flat_map(|top| cib.walk(top).nodes()).filter(move |node| cib.is_named(*node, name))
}

/// Fails if a CIB has another node, which the cluster would try to fence for ever.
fn check_nodes(cib: &Document, options: &Options) -> Result<()> {
    let names: Vec<String> = (0..options.size()).map(lan::host_name).collect();
    let remotes: Vec<String> = (0..options.remotes.into()).map(remote_name).collect();

    for node in find_all(cib, "node") {
        let id = cib.id(node).unwrap_or_default();
        let name = cib.attribute(node, "uname").unwrap_or_default();
        let is_member = name == format!("n{id}") && names.iter().any(|known| known == name);
        if !is_member && !remotes.iter().any(|known| known == name) {
            return Err(format!(
                "it has the node {name} with id {id}, but the sandbox has only {}, with ids from 1. Remove the entry, or change --nodes",
                names.join(" ")
            ));
        }
    }
    Ok(())
}

/// Fails if a resource needs an init system. Its stop would fail on each node, which gets that one fenced.
fn check_classes(cib: &Document) -> Result<()> {
    for resource in find_all(cib, "primitive").chain(find_all(cib, "template")) {
        let class = cib.attribute(resource, "class").unwrap_or_default();
        let has_script = Path::new(INIT_SCRIPTS).join(cib.attribute(resource, "type").unwrap_or_default()).exists();
        if matches!(class, "systemd" | "upstart") || (class == "service" && !has_script) {
            return Err(format!(
                "the resource {} has the class {class}, but the nodes run no systemd. Use an OCF agent, such as ocf:heartbeat:anything",
                cib.id(resource).unwrap_or_default()
            ));
        }
    }
    Ok(())
}

/// Returns the fence device and the connections to remote nodes in one line, without those that the user has configured.
fn own_resources(users: &Document, options: &Options) -> String {
    let has = |attribute: &str, value: &str| {
        find_all(users, "primitive").any(|resource| users.attribute(resource, attribute) == Some(value))
    };
    let remotes = (0..options.remotes.into()).map(remote_name);
    let mut resources = Vec::new();

    let agent = options.fence_agent.as_ref().and_then(|path| path.file_name()).map(|name| name.to_string_lossy());
    if !has("id", DEVICE) && !agent.as_ref().is_some_and(|agent| has("type", agent)) {
        let hosts: Vec<String> = (0..options.size()).map(lan::host_name).chain(remotes.clone()).collect();
        let agent = escaped(agent.as_deref().unwrap_or("fence_sandbox"));
        resources
            .push(include_str!("files/fencing.xml").replace("@hosts@", &hosts.join(" ")).replace("@agent@", &agent));
    }
    for name in remotes.filter(|name| !has("id", name)) {
        resources.push(include_str!("files/remote.xml").replace("@name@", &name));
    }
    resources.iter().flat_map(|resource| resource.lines()).map(str::trim).collect()
}

/// Returns the `configuration` in a file's text, with all [`SECTIONS`] and with further `resources`. Each line keeps its number.
fn complete(text: &str, resources: &str) -> Result<String> {
    let Outline { content, sections } = outline(text).map_err(|error| error.to_string())?;
    let keep_lines = |part: Range<usize>| "\n".repeat(text[part].matches('\n').count());
    let find = |name: &str| sections.iter().find(|(own, _)| own == name).map(|(_, tag)| tag.clone());

    let mut parts = vec![keep_lines(0..content.start), "<configuration>".to_owned()];
    for name in SECTIONS.into_iter().filter(|name| find(name).is_none()) {
        parts.push(format!("<{name}>{}</{name}>", if name == "resources" { resources } else { "" }));
    }

    if let Some(tag) = find("resources") {
        let end = if text[tag.clone()].ends_with("/>") { "</resources>" } else { "" };
        parts.push(format!("{}<resources>{resources}{end}", &text[content.start..tag.start]));
        parts.extend([keep_lines(tag.clone()), text[tag.end..content.end].to_owned()]);
    } else {
        parts.push(text[content].to_owned());
    }
    Ok(parts.concat() + "</configuration>")
}

/// The places of a configuration's parts in a text.
#[derive(Default)]
struct Outline {
    content: Range<usize>,
    /// The name and the start tag of each section.
    sections: Vec<(String, Range<usize>)>,
}

fn outline(text: &str) -> quick_xml::Result<Outline> {
    let mut reader = Reader::from_str(text);
    let mut outline = Outline::default();
    let mut is_inside = false;

    loop {
        let start = reader.buffer_position() as usize;
        let event = reader.read_event()?;
        let end = reader.buffer_position() as usize;

        match &event {
            Event::Start(tag) | Event::Empty(tag) if is_inside => {
                outline.sections.push((tag.name().0.to_owned(), start..end));
                if matches!(event, Event::Start(_)) {
                    reader.read_to_end(tag.name())?;
                }
            }
            Event::Start(tag) if tag.name().0 == "configuration" => {
                outline.content = end..end;
                is_inside = true;
            }
            Event::End(_) if is_inside => return Ok(Outline { content: outline.content.start..start, ..outline }),
            Event::Eof => return Ok(outline),
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn completing_a_configuration_keeps_its_line_numbers() {
        let text = "<?xml version='1.0'?>\n<cib\n><configuration>\n<nodes/><resources\n>\n<x/></resources></configuration></cib>";
        assert_eq!(
            complete(text, "<own/>").unwrap(),
            "\n\n<configuration><crm_config></crm_config><constraints></constraints>\n<nodes/><resources><own/>\n\n<x/></resources></configuration>"
        );
    }

    #[test]
    fn own_resources_are_added_to_an_empty_or_missing_section() {
        for text in ["<configuration/>", "<configuration><resources/></configuration>"] {
            assert!(complete(text, "<own/>").unwrap().contains("<resources><own/></resources>"), "{text}");
        }
    }
}
