//! Attributes for the entry points of the C libraries. `capi-ffi` exports them, and has the boundary itself.
//!
//! Neither changes a function's signature, so rustfmt, editors and cbindgen see what C programs call. A wrong use panics, which
//! the compiler reports as an error at the attribute.
#![forbid(unsafe_code)]

use proc_macro::{Delimiter, Group, TokenStream, TokenTree};

/// Runs a function's body inside the boundary of `capi_ffi::protect`.
///
/// ```ignore
/// #[entry(on_panic = null_mut())]
/// #[unsafe(no_mangle)]
/// unsafe extern "C-unwind" fn cib_new() -> *mut Cib { ... }
/// ```
///
/// - `on_panic` is the result after a panic. A function without a result omits it.
/// - `exported_if` is a condition as for `cfg`. Where it is false, the function has no symbol, but its crate can still call it.
///
/// The function must be `extern "C-unwind"`, because the boundary resumes the exceptions of a user's callbacks. Functions that C
/// reaches only through a table or as a callback omit `no_mangle`.
#[proc_macro_attribute]
pub fn entry(options: TokenStream, function: TokenStream) -> TokenStream {
    let Options { on_panic, exported_if } = Options::parse(options);
    let mut head: Vec<TokenTree> = function.into_iter().collect();
    let body = head.pop().expect("a function has a body");
    assert!(head.iter().any(|token| token.to_string() == "\"C-unwind\""), "an entry must be `extern \"C-unwind\"`");

    // After the name come the parameters, and then the arrow and the result's type, if any.
    let result = head[name_position(&head) + 2..].to_vec();
    assert!(on_panic.is_some() != result.is_empty(), "an entry has `on_panic` if and only if it has a result");

    let mut arguments = on_panic.unwrap_or_else(|| tokens("()"));
    arguments.extend(tokens(", move ||"));
    arguments.extend(result);
    arguments.extend([body]);
    let mut call = tokens("::capi_ffi::guarded");
    call.extend([group(Delimiter::Parenthesis, arguments)]);

    if let Some(condition) = exported_if {
        export_only_if(&mut head, &condition);
    }
    head.push(group(Delimiter::Brace, call));
    head.into_iter().collect()
}

/// Gives an exported function a version node, which the build script must declare with `capi_build::shared_library`.
///
/// ```ignore
/// #[capi_ffi::symbol_version("COROSYNC_CPG_1.0")]
/// #[unsafe(no_mangle)]
/// unsafe extern "C-unwind" fn cpg_finalize(handle: u64) -> u32 { ... }
/// ```
#[proc_macro_attribute]
pub fn symbol_version(node: TokenStream, mut function: TokenStream) -> TokenStream {
    let parts: Vec<TokenTree> = function.clone().into_iter().collect();
    let name = &parts[name_position(&parts)];

    // The directive works only in the object file that defines the symbol, so it must stay in the function's module.
    function.extend(tokens(&format!(r#"::core::arch::global_asm!(concat!(".symver {name},{name}@@@", {node}));"#)));
    function
}

/// The options of [`macro@entry`].
#[derive(Default)]
struct Options {
    on_panic: Option<TokenStream>,
    exported_if: Option<TokenStream>,
}

impl Options {
    fn parse(list: TokenStream) -> Options {
        let list: Vec<TokenTree> = list.into_iter().collect();
        let mut options = Options::default();
        for option in list.split(|token| matches!(token, TokenTree::Punct(mark) if *mark == ',')) {
            let (name, value) = match option {
                [] => continue,
                [name, TokenTree::Punct(mark), value @ ..] if *mark == '=' => (name, value.iter().cloned().collect()),
                _ => panic!("an option is written as `name = value`"),
            };
            match name.to_string().as_str() {
                "on_panic" => options.on_panic = Some(value),
                "exported_if" => options.exported_if = Some(value),
                other => panic!("`{other}` is neither `on_panic` nor `exported_if`"),
            }
        }
        options
    }
}

/// Makes a function's `no_mangle` depend on `condition`.
fn export_only_if(head: &mut Vec<TokenTree>, condition: &TokenStream) {
    let is_no_mangle = |token: &TokenTree| token.to_string().replace(' ', "") == "[unsafe(no_mangle)]";
    let position = head.iter().position(is_no_mangle).expect("`exported_if` needs `#[unsafe(no_mangle)]`");

    // The attribute's `#` stays in place.
    let attributes = format!(
        r#"[cfg_attr({condition}, unsafe(no_mangle))]
        #[cfg_attr(not({condition}), allow(dead_code, non_snake_case, reason = "unless it is called, the linker omits it"))]"#
    );
    head.splice(position..=position, tokens(&attributes));
}

/// Returns the index of a function's name among its tokens.
fn name_position(function: &[TokenTree]) -> usize {
    let is_keyword = |token: &TokenTree| matches!(token, TokenTree::Ident(word) if word.to_string() == "fn");
    function.iter().position(is_keyword).expect("the attribute belongs to a function") + 1
}

fn tokens(source: &str) -> TokenStream {
    source.parse().expect("valid tokens")
}

fn group(delimiter: Delimiter, content: TokenStream) -> TokenTree {
    Group::new(delimiter, content).into()
}
