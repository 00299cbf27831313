//! The state machine. It passes each input to the part that it concerns, and carries decisions from part to part.
//!
//! Only this module and its files see all parts. A part gets a [`Context`], and the other parts that its step names.

mod decisions;
mod inputs;
mod machine;
mod messages;

pub use machine::Controller;
