//! Lists that C callers hold: Pacemaker's own linked lists, and lists of strings.

use super::{Owned, OwnedText};
use crate::Text;
use glib_sys::{GList, gpointer};
use std::borrow::Cow;
use std::ffi::CStr;
use std::iter::{from_fn, successors};
use std::marker::PhantomData;
use std::mem::take;
use std::ptr::null_mut;

/// An element of a [`Chain`].
pub trait Link: Sized {
    /// Returns the field `next`.
    fn rest(&self) -> &Chain<Self>;
    /// Returns the field `next` for a change.
    fn rest_mut(&mut self) -> &mut Chain<Self>;
}

/// The pointer to a linked list that its holder frees. Null is the empty list, and each element is from malloc(3).
///
/// A list that a function only reads is the [`crate::In`] of its first element; see [`elements`].
#[repr(transparent)]
#[derive(Debug)]
pub struct Chain<T: Link>(Option<Owned<T>>);

/// Returns the elements of the list that begins with `first`.
pub fn elements<T: Link>(first: Option<&T>) -> impl Iterator<Item = &T> {
    successors(first, |element| element.rest().first())
}

impl<T: Link> Chain<T> {
    /// Returns the first element.
    #[must_use]
    pub fn first(&self) -> Option<&T> {
        self.0.as_deref()
    }

    /// Takes the list apart. The elements keep their addresses.
    pub fn drain(&mut self) -> impl Iterator<Item = Owned<T>> {
        from_fn(|| {
            let mut first = self.0.take()?;
            self.0 = first.rest_mut().0.take();
            Some(first)
        })
    }

    /// Appends elements that are in no list. They keep their addresses.
    pub fn append(&mut self, new: impl IntoIterator<Item = Owned<T>>) {
        let mut end = &mut self.0;
        while let Some(element) = end {
            end = &mut element.rest_mut().0;
        }
        for element in new {
            end = &mut end.insert(element).rest_mut().0;
        }
    }

    /// Leaves the list to C.
    #[must_use]
    pub fn into_raw(mut self) -> *mut T {
        take(&mut self.0).map_or(null_mut(), Owned::into_raw)
    }
}

impl<T: Link> Default for Chain<T> {
    fn default() -> Chain<T> {
        Chain(None)
    }
}

impl<T: Link> From<Option<Owned<T>>> for Chain<T> {
    fn from(first: Option<Owned<T>>) -> Chain<T> {
        Chain(first)
    }
}

/// Leaves out the elements for which there is no memory.
impl<T: Link> Extend<T> for Chain<T> {
    fn extend<I: IntoIterator<Item = T>>(&mut self, new: I) {
        self.append(new.into_iter().filter_map(Owned::new));
    }
}

impl<T: Link> Drop for Chain<T> {
    fn drop(&mut self) {
        // One by one, because recursion would overflow the stack for a long list.
        self.drain().for_each(drop);
    }
}

/// A key with a value in a linked list (`lrmd_key_value_t` and `stonith_key_value_t`).
#[repr(C)]
#[derive(Debug)]
pub struct KeyValue {
    /// The key, which is null in a list of names.
    pub key: OwnedText,
    /// The value.
    pub value: OwnedText,
    next: Chain<KeyValue>,
}

impl KeyValue {
    /// Creates an element with copies of a key and a value.
    pub fn new(key: impl Into<OwnedText>, value: impl Into<OwnedText>) -> KeyValue {
        KeyValue { key: key.into(), value: value.into(), next: Chain::default() }
    }

    /// Returns the keys and values of the list that begins with `first`. Skips elements in which either is null.
    pub fn pairs(first: Option<&KeyValue>) -> impl Iterator<Item = (Cow<'_, str>, Cow<'_, str>)> {
        elements(first).filter_map(|element| element.key.decoded().zip(element.value.decoded()))
    }
}

impl Link for KeyValue {
    fn rest(&self) -> &Chain<KeyValue> {
        &self.next
    }

    fn rest_mut(&mut self) -> &mut Chain<KeyValue> {
        &mut self.next
    }
}

/// Creates a `GList` of pointers in the same order. The caller frees it.
pub fn to_glist<T>(items: impl DoubleEndedIterator<Item = *mut T>) -> *mut GList {
    // SAFETY: g_list_prepend(): null or the list made here; it only stores the item
    items.rev().fold(null_mut(), |list, item| unsafe { glib_sys::g_list_prepend(list, item.cast()) })
}

/// A `GList *` whose elements are null or strings. Neither it nor they change as long as `'a`.
#[repr(transparent)]
#[derive(Clone, Copy, Debug)]
pub struct TextList<'a>(*mut GList, PhantomData<&'a CStr>);

impl<'a> TextList<'a> {
    /// Wraps a pointer from a C structure or function.
    ///
    /// # Safety
    /// `list` is what the type says.
    #[must_use]
    pub unsafe fn from_ptr(list: *mut GList) -> Self {
        TextList(list, PhantomData)
    }

    /// Returns the elements.
    pub fn items(self) -> impl Iterator<Item = Text<'a>> {
        // SAFETY: each link is null or valid, by the type's invariant
        let follow = |link: *mut GList| -> Option<&'a GList> { unsafe { link.as_ref() } };
        // SAFETY: each element is null or a string, by the type's invariant
        let read = |element: gpointer| unsafe { Text::from_ptr(element.cast()) };

        successors(follow(self.0), move |link| follow(link.next)).map(move |link| read(link.data))
    }

    /// Returns copies of the strings that are not null.
    #[must_use]
    pub fn texts(self) -> Vec<String> {
        self.items().filter_map(Text::owned).collect()
    }
}

/// A `char **`: null, or an array of strings that ends with null. Neither it nor they change as long as `'a`.
#[repr(transparent)]
#[derive(Clone, Copy, Debug)]
pub struct TextArray<'a>(*const Text<'a>);

impl<'a> TextArray<'a> {
    /// The null pointer.
    pub const NULL: Self = TextArray(std::ptr::null());

    /// Returns the strings, or `None` for null.
    #[must_use]
    pub fn items(self) -> Option<impl Iterator<Item = &'a CStr>> {
        if self.0.is_null() {
            return None;
        }

        // SAFETY: the array ends with null by the type's invariant, and `fuse` prevents reads after that
        Some((0..).map_while(move |index| unsafe { *self.0.add(index) }.get()).fuse())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_chain_keeps_its_order_and_skips_incomplete_pairs() {
        let mut list = Chain::default();
        list.extend([KeyValue::new("a", "1"), KeyValue::new(Text::NULL, "2")]);
        list.extend([KeyValue::new("c", "3")]);

        let pairs: Vec<_> = KeyValue::pairs(list.first()).map(|(key, value)| format!("{key}={value}")).collect();
        assert_eq!(pairs, ["a=1", "c=3"]);
    }

    #[test]
    fn a_long_chain_is_freed_without_recursion() {
        let mut list = Chain::default();
        list.extend((0..200_000).map(|_| KeyValue::new(Text::NULL, Text::NULL)));

        assert_eq!(elements(list.first()).count(), 200_000);
    }
}
