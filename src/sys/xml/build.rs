//! Generates Rust declarations for the parts of libxml2 and libxslt that the wrapper uses.

use std::{path::PathBuf, process::Command};
use sys_prerequisites as _; // its build script checks for the development packages

const HEADERS: &str = "#include <libxml/parser.h>\n#include <libxml/relaxng.h>\n#include <libxml/xmlIO.h>\n\
    #include <libxml/globals.h>\n#include <libxml/xpath.h>\n\
    #include <libxslt/transform.h>\n#include <libxslt/xsltutils.h>\n#include <libxslt/security.h>\n";

const FUNCTIONS: &str = "xmlInitParser|xmlReadFile|xmlReadMemory|xmlFreeDoc|xmlNewDoc|xmlDocSetRootElement|\
    xmlNewDocNode|xmlNewDocText|xmlNewDocComment|xmlNewCDataBlock|xmlSetProp|xmlUnsetProp|xmlAddChild|\
    xmlDocCopyNode|xmlUnlinkNode|xmlFreeNode|xmlDocGetRootElement|xmlRemoveProp|xmlNodeSetContent|\
    xmlMemGet|__xml(Register|Deregister)NodeDefaultValue|xmlDeregisterNodeDefault|xmlGetNodePath|xmlXPath(NewContext|FreeContext|Eval|FreeObject)|\
    xml(New|Free)ParserCtxt|xmlCtxt(ReadMemory|GetLastError)|xmlNodeDump|xmlBuffer(Create|Content|Free)|\
    xmlRelaxNG(NewParserCtxt|NewMemParserCtxt|FreeParserCtxt|SetParserStructuredErrors|Parse|Free|NewValidCtxt|FreeValidCtxt|\
    SetValidStructuredErrors|ValidateDoc)|\
    xml(Get|Set|NoNet)ExternalEntityLoader|xmlSetStructuredErrorFunc|__xmlStructuredError(Context)?|\
    xslt(ParseStylesheetDoc|FreeStylesheet|NewTransformContext|FreeTransformContext|SetTransformErrorFunc|\
    ApplyStylesheetUser|SaveResultToString|NewSecurityPrefs|FreeSecurityPrefs|SetSecurityPrefs|\
    SetCtxtSecurityPrefs|SecurityForbid)";

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    println!("cargo:rerun-if-env-changed=PKG_CONFIG_PATH");
    let found = Command::new("pkg-config").args(["--cflags", "libxml-2.0", "libxslt"]).output();
    let found = found.expect("pkg-config can't be run: install it with 'apt-get install pkg-config'");
    assert!(found.status.success(), "libxslt isn't found: install it with 'apt-get install libxml2-dev libxslt1-dev'");
    let flags = String::from_utf8_lossy(&found.stdout).into_owned();
    let bindings = bindgen::Builder::default()
        .header_contents("wrapper.h", HEADERS)
        .clang_args(flags.split_whitespace())
        .allowlist_function(FUNCTIONS.replace(char::is_whitespace, ""))
        .allowlist_type("xmlFreeFunc|xmlError|xmlErrorDomain|xmlParserOption")
        .opaque_type("_xslt.*|_xmlParserInput|_xmlParserCtxt|_xmlDict|_xmlDtd|_xmlNs|_xmlXPath(Parser)?Context")
        .layout_tests(false)
        .generate()
        .expect("libxslt's headers can't be read: install them with 'apt-get install libxslt1-dev libclang-dev'");
    let out = PathBuf::from(std::env::var_os("OUT_DIR").expect("cargo sets OUT_DIR"));
    let on_demand = bindings.to_string().replace("unsafe extern \"C\" {", "on_demand! {");
    std::fs::write(out.join("libxml.rs"), on_demand).expect("OUT_DIR is writable");
}
