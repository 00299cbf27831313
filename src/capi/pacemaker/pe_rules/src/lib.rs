//! libpe_rules: rules and sets of name-value pairs for C programs. It has the public functions of `lib/pengine/{rules,common}.c`
//! (2.1.5 and 3.0.0). `core_cib_model::rules` evaluates the rules.
//!
//! libpe_status compiles the folder `api`, too, because it exports the same names.

mod api;
