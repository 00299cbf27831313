//! Names of nodes, attributes and parameters: their order, their hash, and names that follow from others.

use std::cmp::Ordering;

/// Compares names of nodes (`pcmk__numeric_strcasecmp()`): numbers in them by value, letters without regard to case.
#[must_use]
pub fn compare_names(one: &str, other: &str) -> Ordering {
    let (mut one, mut other) = (one.as_bytes(), other.as_bytes());
    loop {
        match (one.first(), other.first()) {
            (Some(first), Some(second)) if first.is_ascii_digit() && second.is_ascii_digit() => {
                let digits = |text: &[u8]| text.iter().take_while(|byte| byte.is_ascii_digit()).count();
                let lengths = (digits(one), digits(other));
                let order = parse_digits(&one[..lengths.0])
                    .cmp(&parse_digits(&other[..lengths.1]))
                    .then(lengths.0.cmp(&lengths.1));
                if order.is_ne() {
                    return order;
                }
                (one, other) = (&one[lengths.0..], &other[lengths.1..]);
            }
            (Some(first), Some(second)) => {
                let order = first.to_ascii_lowercase().cmp(&second.to_ascii_lowercase());
                if order.is_ne() {
                    return order;
                }
                (one, other) = (&one[1..], &other[1..]);
            }
            (first, second) => return first.is_some().cmp(&second.is_some()),
        }
    }
}

/// Converts ASCII digits to a number, at most `i64::MAX`.
fn parse_digits(digits: &[u8]) -> i64 {
    digits.iter().fold(0, |sum: i64, digit| sum.saturating_mul(10).saturating_add(i64::from(digit - b'0')))
}

/// Returns the hash of a name in pacemaker's tables (`pcmk__str_hash()`). The order of their entries depends on it.
#[must_use]
pub fn hash_name(bytes: impl Iterator<Item = u8>) -> u32 {
    bytes.fold(0, |hash: u32, byte| hash.wrapping_mul(31).wrapping_add_signed(byte.cast_signed().into()))
}

/// Returns the name of the parameter in which agents get a meta-attribute.
#[must_use]
pub fn meta_parameter(name: &str) -> String {
    format!("CRM_meta_{}", name.replace('-', "_"))
}

/// Returns the name of the node attribute with a resource's promotion score.
#[must_use]
pub fn promotion_attribute(resource: &str) -> String {
    format!("master-{resource}")
}
