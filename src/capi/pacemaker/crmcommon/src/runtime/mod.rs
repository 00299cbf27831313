//! The log, the main loop and connections to daemons.
