//! The findings that an administrator has accepted. Each line of their file has an id and a reason; `#` begins a comment.

use crate::{Finding, Severity};
use std::collections::BTreeMap;

/// The reasons, by the ids of the accepted findings.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Accepted(BTreeMap<String, String>);

impl Accepted {
    /// Reads the content of the file.
    ///
    /// # Errors
    /// A text for users, if the file is in UTF-16 or a line has no reason.
    pub fn parse(content: &[u8]) -> Result<Accepted, String> {
        if content.contains(&0) {
            return Err("the file is in UTF-16, or is not text. Save it as UTF-8".to_owned());
        }
        let text = String::from_utf8_lossy(content).replace("\r\n", "\n").replace(['\u{feff}', '\u{200b}'], "");
        let lines = (1..).zip(text.split(['\n', '\r']).map(str::trim));
        let read = |(number, line): (usize, &str)| match line.split_once(char::is_whitespace) {
            Some((id, reason)) => Ok((id.to_owned(), reason.trim().to_owned())),
            None => Err(format!("line {number}: write after {line} why you accept it")),
        };
        let entries = lines.filter(|(_, line)| !line.is_empty() && !line.starts_with('#')).map(read);
        entries.collect::<Result<_, _>>().map(Accepted)
    }

    /// Turns a finding into a remark if it is accepted.
    #[must_use]
    pub fn apply(&self, finding: Finding) -> Finding {
        let Some(reason) = self.0.get(&finding.id) else { return finding };
        let text = format!("{} (accepted: {reason})", finding.text);
        Finding { severity: Severity::Ok, text, advice: String::new(), ..finding }
    }
}
