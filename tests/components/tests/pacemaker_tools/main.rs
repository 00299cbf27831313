//! System tests of `src/tools/pacemaker`.

mod advice;
mod callers;
mod live_simulations;
mod releases;
mod scripts;

mod slow {
    mod cases;
    mod random;
    mod simulations;
    mod tools;
}
