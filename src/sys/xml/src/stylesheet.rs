//! libxslt's stylesheets.

use crate::{
    ffi,
    loader::{NoNetwork, read},
    messages::{Sink, append_to_sink},
    tree::Tree,
};
use core_cib::schema::{Message, Severity};
use core_types::text::from_vec;
use core_xml::{Document, Limits};
use std::{
    path::Path,
    ptr::{NonNull, null, null_mut},
};

struct Stylesheet(NonNull<ffi::xsltStylesheet>);

impl Stylesheet {
    /// Compiles the stylesheet in a file; `None` if it can't be read or compiled. libxslt prints errors in it on
    /// standard error.
    fn load(path: &Path, guard: &NoNetwork) -> Option<Stylesheet> {
        let tree = read(path, guard)?.into_ptr();
        // SAFETY: xsltParseStylesheetDoc(): a valid document, which the stylesheet owns from here on
        let stylesheet = unsafe { ffi::xsltParseStylesheetDoc(tree) };
        let stylesheet = NonNull::new(stylesheet).map(Stylesheet);
        if stylesheet.is_none() {
            // Frees the document, which no stylesheet owns.
            drop(Tree::owning(tree));
        }
        stylesheet
    }

    /// Applies the stylesheet to a tree. Returns the result as text, or `None` after an error.
    fn apply(&self, tree: &mut Tree, sink: &mut Sink) -> Option<String> {
        let stylesheet = self.0.as_ptr();
        // SAFETY: xsltNewTransformContext(): both live longer than the context
        let context = NonNull::new(unsafe { ffi::xsltNewTransformContext(stylesheet, tree.as_ptr()) })?.as_ptr();
        // SAFETY: xsltSetTransformErrorFunc(): the sink lives longer than the context, and nothing else uses it meanwhile
        unsafe { ffi::xsltSetTransformErrorFunc(context, std::ptr::from_mut(sink).cast(), Some(append_to_sink)) };
        let preferences = SandboxPreferences::apply_to(context);
        // SAFETY: xsltApplyStylesheetUser(): the context is of this stylesheet and tree; no parameters, no output file
        let result =
            unsafe { ffi::xsltApplyStylesheetUser(stylesheet, tree.as_ptr(), null_mut(), null(), null_mut(), context) };
        // SAFETY: xsltFreeTransformContext(): created above, and no longer used
        unsafe { ffi::xsltFreeTransformContext(context) };
        drop(preferences);
        self.serialize_result(&Tree::owning(result)?)
    }

    /// Returns a result of this stylesheet as text in its output format; `None` if it is empty or can't be written.
    fn serialize_result(&self, result: &Tree) -> Option<String> {
        let (mut text, mut length) = (null_mut(), 0);
        // SAFETY: xsltSaveResultToString(): the result of this stylesheet, and two writable pointers
        let saved =
            unsafe { ffi::xsltSaveResultToString(&raw mut text, &raw mut length, result.as_ptr(), self.0.as_ptr()) };
        let length = usize::try_from(length).unwrap_or(0);
        if saved != 0 || text.is_null() {
            return None;
        }
        // SAFETY: xsltSaveResultToString(): `length` bytes, which belong to the caller
        let copy = from_vec(unsafe { std::slice::from_raw_parts(text, length) }.to_vec());
        if let Some(free) = ffi::xmlFree() {
            // SAFETY: xsltSaveResultToString(): the caller frees the text, once
            unsafe { free(text.cast()) };
        }
        Some(copy)
    }
}

impl Drop for Stylesheet {
    fn drop(&mut self) {
        // SAFETY: xsltFreeStylesheet(): belongs to this, with its document
        unsafe { ffi::xsltFreeStylesheet(self.0.as_ptr()) };
    }
}

/// Security preferences for stylesheets: no file writes and no network access. Those of pacemaker read themselves as data.
struct SandboxPreferences(*mut ffi::xsltSecurityPrefs);

impl SandboxPreferences {
    /// Forbids a transformation to write files, create folders and use the network. The result must outlive `context`.
    fn apply_to(context: *mut ffi::xsltTransformContext) -> SandboxPreferences {
        // SAFETY: xsltNewSecurityPrefs(): new preferences, or null
        let preferences = unsafe { ffi::xsltNewSecurityPrefs() };
        for option in [
            ffi::xsltSecurityOption_XSLT_SECPREF_WRITE_FILE,
            ffi::xsltSecurityOption_XSLT_SECPREF_CREATE_DIRECTORY,
            ffi::xsltSecurityOption_XSLT_SECPREF_READ_NETWORK,
            ffi::xsltSecurityOption_XSLT_SECPREF_WRITE_NETWORK,
        ] {
            // SAFETY: xsltSetSecurityPrefs(): -1 for null; the function is libxslt's own
            unsafe { ffi::xsltSetSecurityPrefs(preferences, option, Some(ffi::xsltSecurityForbid)) };
        }
        // SAFETY: xsltSetCtxtSecurityPrefs(): a live context, which the preferences outlive
        unsafe { ffi::xsltSetCtxtSecurityPrefs(preferences, context) };
        SandboxPreferences(preferences)
    }
}

impl Drop for SandboxPreferences {
    fn drop(&mut self) {
        // SAFETY: xsltFreeSecurityPrefs(): nothing for null; the context that had them is gone
        unsafe { ffi::xsltFreeSecurityPrefs(self.0) };
    }
}

/// Applies the stylesheet in a file to a tree. Returns `None` if it fails. Whitespace between elements is left out.
pub(crate) fn transform(path: &Path, mut tree: Tree) -> (Option<Document>, Vec<Message>) {
    let guard = NoNetwork::new();
    let Some(stylesheet) = Stylesheet::load(path, &guard) else {
        let text = format!("Could not find/parse {}", path.display());
        return (None, vec![Message::new(Severity::Error, text)]);
    };
    let mut sink = Sink::new();
    let text = stylesheet.apply(&mut tree, &mut sink);
    let mut messages = sink.into_messages();
    let document = text.and_then(|text| match Document::parse(&text, Limits::default()) {
        Ok(document) => Some(document),
        Err(error) => {
            messages.push(Message::new(
                Severity::Error,
                format!("Invalid XML from stylesheet {}: {error}", path.display()),
            ));
            None
        }
    });
    (document, messages)
}
