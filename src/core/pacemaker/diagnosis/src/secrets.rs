//! Recognises credentials, which neither the journal nor the results of `verify` may contain.

/// Parts of the names of parameters and options that hold credentials.
const SECRET_WORDS: [&str; 8] = ["pass", "pwd", "secret", "token", "key", "community", "credential", "authorization"];

/// Returns whether a text contains a word that may introduce a credential.
pub(crate) fn has_secret_word(text: &str) -> bool {
    let text = text.to_lowercase();
    SECRET_WORDS.iter().any(|word| text.contains(word))
}
