//! XML in libxml2's nodes.
