//! Creates, copies and frees plain elements: those without namespaces, whose attributes each have one text.
//!
//! A CIB has hundreds of thousands of attributes, and sbd copies and frees all of them for each change. libxml2's functions check
//! each one for IDs, entities, namespaces and dictionaries. The code here makes the same allocations without those checks, so the
//! nodes are ordinary ones that libxml2 can change and free. All other nodes are left to libxml2.

use crate::ffi::{self, xmlAttr, xmlDoc, xmlNode};
use std::{
    ffi::{CStr, c_void},
    ptr::{NonNull, null, null_mut},
    sync::LazyLock,
};

/// Cleared room behind each structure. The library at run time may be newer than the headers of the build, and may have appended
/// fields without changing its SONAME: 2.13 has added a pointer to `xmlAttr`.
const SPARE_BYTES: usize = 16;

/// libxml2's allocator, which a program may have replaced.
#[derive(Clone, Copy)]
struct Allocator {
    malloc: unsafe extern "C" fn(usize) -> *mut c_void,
    free: unsafe extern "C" fn(*mut c_void),
}

impl Allocator {
    fn current() -> Allocator {
        let mut free = None;
        let mut malloc = None;
        // SAFETY: xmlMemGet(): writable pointers, or null
        unsafe { ffi::xmlMemGet(&raw mut free, &raw mut malloc, null_mut(), null_mut()) };

        let (malloc, free) = malloc.zip(free).expect("libxml2 refuses a null allocator");
        Allocator { malloc, free }
    }
}

/// Returns the name of all text nodes, which libxml2 recognises by its address.
fn text_name() -> *const u8 {
    static NAME: LazyLock<&CStr> = LazyLock::new(|| {
        // SAFETY: xmlNewDocText() accepts null for both. The name is a constant of the library, which is never unloaded.
        unsafe {
            let text = unwrap_allocated(ffi::xmlNewDocText(null_mut(), null())).as_ptr();
            let name = CStr::from_ptr((*text).name.cast());
            ffi::xmlFreeNode(text);
            name
        }
    });
    NAME.as_ptr().cast()
}

/// Unwraps a pointer. libxml2 returns null only without memory, which ends a Rust program, too.
pub(crate) fn unwrap_allocated<T>(pointer: *mut T) -> NonNull<T> {
    NonNull::new(pointer).expect("libxml2 gets no memory")
}

/// Creates nodes for one document.
pub(crate) struct Factory {
    document: *mut xmlDoc,
    allocator: Allocator,
    text_name: *const u8,
    /// The function that wants to know of each new node. Upstream's libcrmcommon 2.1 adds its private data there.
    on_new: ffi::xmlRegisterNodeFunc,
}

impl Factory {
    /// # Safety
    /// The document lives as long as the factory.
    pub(crate) unsafe fn new(document: *mut xmlDoc) -> Factory {
        // SAFETY: the address of this thread's variable
        let on_new = unsafe { *ffi::__xmlRegisterNodeDefaultValue() };
        Factory { document, allocator: Allocator::current(), text_name: text_name(), on_new }
    }

    /// Creates an element without a parent. A NUL ends a name or value.
    #[inline]
    pub(crate) fn element<B: AsRef<[u8]>>(
        &self,
        name: B,
        attributes: impl Iterator<Item = (B, B)>,
    ) -> NonNull<xmlNode> {
        // SAFETY: a cleared node is valid. Each is complete when it is announced, and is linked to nodes of this function.
        unsafe {
            let element = self.cleared::<xmlNode>();
            (*element).type_ = ffi::xmlElementType_XML_ELEMENT_NODE;
            (*element).doc = self.document;
            (*element).name = self.string(name.as_ref());
            self.announce(element);

            let mut last: *mut xmlAttr = null_mut();
            for (name, value) in attributes {
                let attribute = self.attribute(element, name.as_ref(), value.as_ref());
                (*attribute).prev = last;
                if last.is_null() {
                    (*element).properties = attribute;
                } else {
                    (*last).next = attribute;
                }
                last = attribute;
                self.announce(attribute.cast());
            }
            NonNull::new_unchecked(element)
        }
    }

    /// Creates an attribute that names its element, but is not in that one's list yet.
    #[inline]
    fn attribute(&self, element: *mut xmlNode, name: &[u8], value: &[u8]) -> *mut xmlAttr {
        // SAFETY: cleared nodes are valid, and these are new. An attribute begins like a node.
        unsafe {
            let attribute = self.cleared::<xmlAttr>();
            (*attribute).type_ = ffi::xmlElementType_XML_ATTRIBUTE_NODE;
            (*attribute).doc = self.document;
            (*attribute).parent = element;
            (*attribute).name = self.string(name);

            let text = self.cleared::<xmlNode>();
            (*text).type_ = ffi::xmlElementType_XML_TEXT_NODE;
            (*text).doc = self.document;
            (*text).parent = attribute.cast();
            (*text).name = self.text_name;
            (*text).content = self.string(value);
            self.announce(text);

            (*attribute).children = text;
            (*attribute).last = text;
            attribute
        }
    }

    /// Copies a plain element without its children. Returns `None` for other nodes.
    ///
    /// # Safety
    /// The node exists.
    #[inline]
    pub(crate) unsafe fn copy_element(&self, original: *const xmlNode) -> Option<NonNull<xmlNode>> {
        // SAFETY: the caller's contract. A plain element has a name, and its attributes have a name and a text with content.
        unsafe {
            if !is_plain(original) {
                return None;
            }

            let bytes = |text: *const u8| CStr::from_ptr(text.cast()).to_bytes();
            let pairs =
                attributes(original).map(|attribute| (bytes(attribute.name), bytes((*attribute.children).content)));
            let copy = self.element(bytes((*original).name), pairs);
            (*copy.as_ptr()).line = (*original).line;
            Some(copy)
        }
    }

    #[inline]
    fn cleared<T>(&self) -> *mut T {
        let size = size_of::<T>() + SPARE_BYTES;

        // SAFETY: an allocation of this size, aligned like any of malloc(3)
        unsafe {
            let memory = unwrap_allocated((self.allocator.malloc)(size)).cast::<u8>();
            memory.write_bytes(0, size);
            memory.cast().as_ptr()
        }
    }

    #[inline]
    fn string(&self, bytes: &[u8]) -> *mut u8 {
        // SAFETY: a new allocation with room for the bytes and a NUL
        unsafe {
            let memory = unwrap_allocated((self.allocator.malloc)(bytes.len() + 1)).cast::<u8>().as_ptr();
            memory.copy_from_nonoverlapping(bytes.as_ptr(), bytes.len());
            memory.add(bytes.len()).write(0);
            memory
        }
    }

    /// # Safety
    /// The node is new and valid.
    #[inline]
    unsafe fn announce(&self, node: *mut xmlNode) {
        if let Some(on_new) = self.on_new {
            // SAFETY: xmlRegisterNodeDefault(): the function is for such nodes
            unsafe { on_new(node) };
        }
    }
}

/// Returns the attributes of an element.
///
/// # Safety
/// They exist, and do not change, as long as `'a`.
#[inline]
unsafe fn attributes<'a>(element: *const xmlNode) -> impl Iterator<Item = &'a xmlAttr> {
    // SAFETY: each link is null or an attribute, by the caller's contract
    unsafe { std::iter::successors((*element).properties.as_ref(), |attribute| attribute.next.as_ref()) }
}

/// Returns whether an attribute has no namespace, is no ID, and has one text in memory of its own.
///
/// # Safety
/// It is that of a living element.
#[inline]
unsafe fn is_plain_attribute(attribute: &xmlAttr) -> bool {
    // SAFETY: null or a node, by the caller's contract
    let Some(text) = (unsafe { attribute.children.as_ref() }) else { return false };
    // The parser can store a short text in unused fields of its node.
    let is_inline = text.content.addr() == (&raw const text.properties).addr();

    let is_one_text = text.type_ == ffi::xmlElementType_XML_TEXT_NODE && text.next.is_null() && !text.content.is_null();
    is_one_text && !is_inline && attribute.ns.is_null() && attribute.atype == 0
}

/// # Safety
/// The node exists.
#[inline]
unsafe fn is_plain(node: *const xmlNode) -> bool {
    // SAFETY: the caller's contract; only the type is read of other nodes than elements
    unsafe {
        (*node).type_ == ffi::xmlElementType_XML_ELEMENT_NODE
            && (*node).ns.is_null()
            && (*node).nsDef.is_null()
            && attributes(node).all(|attribute| is_plain_attribute(attribute))
    }
}

/// Frees a node with its content, and its document if it is the root (`free_xml()`). Ignores null.
///
/// # Safety
/// `node` is null or a node that is no longer used.
pub unsafe fn free(node: *mut xmlNode) {
    // SAFETY: the caller's contract: null or a node
    let Some(document) = (unsafe { node.as_ref() }).map(|node| node.doc) else { return };
    // SAFETY: xmlDocGetRootElement(): the node's document, where it has one
    let root = if document.is_null() { null_mut() } else { unsafe { ffi::xmlDocGetRootElement(document) } };
    if root == node {
        // SAFETY: its content is no longer used, by the caller's contract
        unsafe { free_document(document) };
    } else {
        // SAFETY: xmlUnlinkNode(), xmlFreeNode(): a node that is no longer used
        unsafe {
            ffi::xmlUnlinkNode(node);
            ffi::xmlFreeNode(node);
        }
    }
}

/// Frees a document with its content.
///
/// # Safety
/// Nothing of it is used again.
pub(crate) unsafe fn free_document(document: *mut xmlDoc) {
    // SAFETY: the address of this thread's variable; the caller's contract covers the document and its root
    unsafe {
        // Only libxml2 knows which strings are in a dictionary, and tells the function that wants to know of each freed node.
        let is_ordinary = (*document).dict.is_null() && (*ffi::__xmlDeregisterNodeDefaultValue()).is_none();
        let root = ffi::xmlDocGetRootElement(document);
        if is_ordinary && !root.is_null() {
            ffi::xmlUnlinkNode(root);
            free_tree(root, Allocator::current());
        }
        ffi::xmlFreeDoc(document);
    }
}

/// Frees a node and its descendants in the order in which a copy allocates them. The next copy then gets adjacent memory from
/// glibc, which makes it a third faster than after freeing the attributes first.
///
/// # Safety
/// The node has no siblings, and its document has no dictionary. None of the nodes is used again.
unsafe fn free_tree(top: *mut xmlNode, Allocator { free, .. }: Allocator) {
    let mut pending = vec![top];
    while let Some(node) = pending.pop() {
        // SAFETY: a node's links are read before it is freed. A plain element and its attributes own exactly these allocations.
        unsafe {
            if !(*node).next.is_null() {
                pending.push((*node).next);
            }

            if !is_plain(node) {
                // Its parent and its previous sibling are gone.
                (*node).parent = null_mut();
                (*node).prev = null_mut();
                ffi::xmlFreeNode(node);
                continue;
            }

            let xmlNode { name, children, properties: mut attribute, .. } = *node;
            free(node.cast());
            free(name.cast_mut().cast());

            while !attribute.is_null() {
                let xmlAttr { name, children: text, next, .. } = *attribute;
                let value = (*text).content;
                free(attribute.cast());
                free(name.cast_mut().cast());
                free(text.cast());
                free(value.cast());
                attribute = next;
            }

            if !children.is_null() {
                pending.push(children);
            }
        }
    }
}
