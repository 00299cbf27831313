//! System tests of `src/capi/pacemaker/crmcommon`.

mod runtime;
mod values;
mod xml;

mod slow {
    mod cmocka;
    mod xml;
}
