//! Runs the program and the agent on files. Debian's programs judge the results.

mod agent;
mod files;
mod parameters;
