//! Arguments that carry their contract in their type.
//!
//! An entry point is `unsafe`, and its C caller promises what the header says. With these types in its signature, that one promise
//! covers the body, which is then safe code. Each has the ABI of the pointer that it stands for.

use core_types::{CsError, text::from_bytes};
use std::borrow::Cow;
use std::ffi::{CStr, CString, c_char};
use std::marker::PhantomData;
use std::mem::MaybeUninit;
use std::ptr::null;
use zerocopy::TryFromBytes;

/// A `const T *` that may be null.
pub type In<'a, T> = Option<&'a T>;
/// A `T *` for a result. It may be null. It does not overlap another argument.
pub type Out<'a, T> = Option<&'a mut MaybeUninit<T>>;
/// A `T *` that a function reads and changes. It may be null. For an object that a callback can reach, see [`crate::Handle`].
pub type InOut<'a, T> = Option<&'a mut T>;

/// Stores a result unless the pointer is null.
pub fn write_optional<T>(pointer: Out<T>, value: T) {
    if let Some(place) = pointer {
        place.write(value);
    }
}

/// Creates and stores a result that the caller must free. Creates nothing if the pointer is null.
pub fn write_with<T>(pointer: Out<T>, create: impl FnOnce() -> T) {
    if let Some(place) = pointer {
        place.write(create());
    }
}

/// A value of the C enumeration `E`, in which a program may have stored any number.
#[repr(transparent)]
#[derive(Clone, Copy, Debug)]
pub struct Enum<E>(u32, PhantomData<E>);

impl<E> Enum<E> {
    /// Wraps a number.
    #[must_use]
    pub const fn new(number: u32) -> Self {
        Enum(number, PhantomData)
    }
}

impl<E: TryFromBytes> Enum<E> {
    /// Returns the value, or `InvalidParam` if the enumeration has none with this number.
    pub fn get(self) -> Result<E, CsError> {
        E::try_read_from_bytes(&self.0.to_ne_bytes()).map_err(|_| CsError::InvalidParam)
    }
}

impl<E> PartialEq for Enum<E> {
    fn eq(&self, other: &Self) -> bool {
        self.0 == other.0
    }
}

/// A `const char *`: null, or a string that ends with NUL and does not change as long as `'a`.
#[repr(transparent)]
#[derive(Clone, Copy, Debug, Default)]
pub struct Text<'a>(*const c_char, PhantomData<&'a CStr>);

impl<'a> Text<'a> {
    /// The null pointer.
    pub const NULL: Self = Text(null(), PhantomData);

    /// Wraps a pointer from a C structure or function.
    ///
    /// # Safety
    /// `pointer` is null, or a string that ends with NUL and does not change as long as `'a`.
    #[must_use]
    pub unsafe fn from_ptr(pointer: *const c_char) -> Self {
        Text(pointer, PhantomData)
    }

    /// Returns the pointer.
    #[must_use]
    pub fn as_ptr(self) -> *const c_char {
        self.0
    }

    /// Returns the string, or `None` for null.
    #[must_use]
    pub fn get(self) -> Option<&'a CStr> {
        if self.0.is_null() {
            return None;
        }
        // SAFETY: not null, so a string by the type's invariant
        Some(unsafe { CStr::from_ptr(self.0) })
    }

    /// Returns the string as text, or `None` for null. Bytes that are not UTF-8 are kept as placeholders.
    #[must_use]
    pub fn decoded(self) -> Option<Cow<'a, str>> {
        self.get().map(|text| from_bytes(text.to_bytes()))
    }

    /// Returns the same as [`Text::decoded`], as a copy that outlives the caller's string.
    #[must_use]
    pub fn owned(self) -> Option<String> {
        self.decoded().map(Cow::into_owned)
    }

    /// Returns a copy of the string's bytes, or `None` for null.
    #[must_use]
    pub fn to_c_string(self) -> Option<CString> {
        self.get().map(CStr::to_owned)
    }
}

impl<'a> From<&'a CStr> for Text<'a> {
    fn from(text: &'a CStr) -> Self {
        Text(text.as_ptr(), PhantomData)
    }
}

impl<'a> From<Option<&'a CStr>> for Text<'a> {
    fn from(text: Option<&'a CStr>) -> Self {
        text.map_or(Text::NULL, Text::from)
    }
}
