//! Texts, scores, times, agents and result codes.
