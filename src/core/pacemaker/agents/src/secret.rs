//! Secret parameter values, which each node stores in files outside the CIB (`cibsecret`).

use crate::agent::Invocation;
use core_types::{Change, Release, text::to_bytes};
use md5::{Digest, Md5};
use std::borrow::Cow;

/// Placeholder for a secret value.
pub const SECRET: &str = "lrm://";
/// Maximum length of a secret in bytes before 3.0.1.
const LINE_MAX: usize = 254;
/// Reason for the failure of an agent without its secrets.
pub const NO_SECRETS: &str = "Unable to load CIB secrets";

/// Returns the log line for a stop that runs although secrets of its resource cannot be read.
#[must_use]
pub fn stop_without_secrets_text(resource: &str) -> String {
    format!("Proceeding with stop operation for {resource} despite being unable to load CIB secrets")
}

/// Returns the log line for an action that does not run because secrets of its resource cannot be read.
#[must_use]
pub fn missing_secrets_text(resource: &str) -> String {
    format!("Considering {resource} unconfigured because unable to load CIB secrets")
}

/// Returns the secret in a file, without trailing blanks. Before 3.0.1, that is only the first line, cut to 254 bytes.
#[must_use]
pub fn secret_in(file: &[u8], release: Release) -> &[u8] {
    if release.has(Change::SecretsAreWholeFiles) {
        return file.trim_ascii_end();
    }

    let line = file.split(|byte| *byte == b'\n').next().unwrap_or_default();
    line[..line.len().min(LINE_MAX)].trim_ascii_end()
}

/// Returns whether a secret matches the digest in its signature file.
#[must_use]
pub fn is_signed(secret: &[u8], digest: &[u8]) -> bool {
    let found: String = Md5::digest(secret).iter().map(|byte| format!("{byte:02x}")).collect();
    found.as_bytes().eq_ignore_ascii_case(digest)
}

/// Returns whether an action runs even if secrets of its resource cannot be read. Only a stop does.
#[must_use]
pub fn runs_without_secrets(action: &str) -> bool {
    action.eq_ignore_ascii_case("stop")
}

/// Name and value of an environment variable.
type Variable<'a> = (Cow<'a, [u8]>, Cow<'a, [u8]>);

/// An agent's environment variables, with the secrets that could be read in place of their placeholders.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SecretEnvironment<'a> {
    /// Names and values of the variables.
    pub variables: Vec<Variable<'a>>,
    /// The resource, if some of its secrets are missing.
    pub incomplete: Option<&'a str>,
}

impl Invocation {
    /// Returns the environment with secrets. `read` gets a resource and the name of a parameter, and returns its secret. Returns
    /// `None` if a secret is missing and the action cannot run without it.
    pub fn with_secrets(&self, read: impl Fn(&str, &str) -> Option<Vec<u8>>) -> Option<SecretEnvironment<'_>> {
        let resource = self.environment.iter().find(|(name, _)| name == "OCF_RESOURCE_INSTANCE");
        let resource = resource.map_or("", |(_, resource)| resource);
        let mut incomplete = None;
        let mut resolve = |(name, value): &(String, String)| {
            let parameter = name.strip_prefix("OCF_RESKEY_").filter(|_| value == SECRET)?;
            let secret = read(resource, parameter);
            if secret.is_none() {
                incomplete = Some(resource);
            }
            secret
        };
        let variables = self.environment.iter().map(|variable| {
            let value = resolve(variable).map_or_else(|| to_bytes(&variable.1), Cow::Owned);
            (to_bytes(&variable.0), value)
        });
        let variables = variables.collect();
        let can_run = incomplete.is_none() || self.arguments.iter().any(|action| runs_without_secrets(action));
        can_run.then_some(SecretEnvironment { variables, incomplete })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_stop_runs_without_secrets() {
        let invocation = |action: &str| Invocation {
            path: String::new(),
            arguments: vec![action.to_owned()],
            environment: [("OCF_RESKEY_key", SECRET), ("OCF_RESKEY_ip", "::1"), ("OCF_RESOURCE_INSTANCE", "r")]
                .map(|(name, value)| (name.to_owned(), value.to_owned()))
                .into(),
            privileged: true,
        };
        let (start, stop) = (invocation("start"), invocation("stop"));
        let found = start.with_secrets(|resource, name| Some(format!("{resource}/{name}").into_bytes())).unwrap();
        let values: Vec<&[u8]> = found.variables.iter().map(|(_, value)| value.as_ref()).collect();
        assert_eq!(values, [&b"r/key"[..], b"::1", b"r"]);
        assert_eq!(found.incomplete, None);
        assert_eq!(start.with_secrets(|_, _| None), None);
        let found = stop.with_secrets(|_, _| None).unwrap();
        assert_eq!(found.incomplete, Some("r"));
        assert_eq!(found.variables[0].1, SECRET.as_bytes());
    }

    #[test]
    fn secrets_are_the_first_line_before_3_0_1_and_match_their_digest() {
        let [old, new] = ["3.0.0", "3.0.1"].map(|release| release.parse().unwrap());
        assert_eq!(secret_in(b"pass word \t\nmore", old), b"pass word");
        assert_eq!(secret_in(b"pass word \t\nmore\n", new), b"pass word \t\nmore");
        assert_eq!(secret_in(b"", old), b"");
        assert_eq!([old, new].map(|release| secret_in(&[b'x'; 300], release).len()), [LINE_MAX, 300]);
        assert!(is_signed(b"pass", b"1A1DC91C907325C69271DDF0C944BC72"));
        assert!(!is_signed(b"pass", b"1a1dc91c907325c69271ddf0c944bc73") && !is_signed(b"pass", b""));
    }
}
