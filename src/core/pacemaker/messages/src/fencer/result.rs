//! Results in the fencer's messages (`st_actions.c`).

use core_agents::{ExecStatus, Outcome};
use core_xml::{Document, Element};

/// Exit codes of requests that ran no agent (`enum crm_exit_e`). Their status is [`ExecStatus::Invalid`].
pub mod code {
    /// Success, also of agents.
    pub const OK: i32 = 0;
    /// Any failure.
    pub const ERROR: i32 = 1;
    /// A value in the request is invalid.
    pub const INVALID_PARAMETER: i32 = 2;
    /// Only root and hacluster may do this.
    pub const DENIED: i32 = 4;
    /// The request lacks something, or is unknown.
    pub const PROTOCOL: i32 = 76;
    /// The fencer that had begun the operation has ended.
    pub const EXPIRED: i32 = 110;
    /// The result is not known.
    pub const INDETERMINATE: i32 = 112;
    /// There is no result yet.
    pub const NONE: i32 = 193;
}

/// Error numbers of libstonithd's functions, which older programs also expect in messages.
pub mod errno {
    use core_agents::{ExecStatus, Outcome};

    /// Each error's number, its text, and the status that it stands for in messages without one.
    const ERRORS: [(i32, &str, ExecStatus); 14] = [
        (NOT_INSTALLED, "No such file or directory", ExecStatus::NotInstalled),
        (DENIED, "Permission denied", ExecStatus::NoSecrets),
        (NO_DEVICE, "No such device", ExecStatus::NoFenceDevice),
        (INVALID, "Invalid argument", ExecStatus::Error),
        (NO_DATA, "No data available", ExecStatus::Error),
        (TIMEOUT, "Timer expired", ExecStatus::Timeout),
        (PROTOCOL, "Protocol error", ExecStatus::Invalid),
        (93, "Protocol not supported", ExecStatus::NotSupported),
        (NOT_SUPPORTED, "Operation not supported", ExecStatus::NotSupported),
        (NOT_CONNECTED, "Transport endpoint is not connected", ExecStatus::NotConnected),
        (110, "Connection timed out", ExecStatus::Timeout),
        (EXPIRED, "No route to host", ExecStatus::Invalid),
        (PENDING, "Operation now in progress", ExecStatus::Pending),
        (CANCELLED, "Operation canceled", ExecStatus::Cancelled),
    ];
    const NOT_INSTALLED: i32 = 2;
    const DENIED: i32 = 13;
    const NO_DEVICE: i32 = 19;
    const INVALID: i32 = 22;
    const NO_DATA: i32 = 61;
    const TIMEOUT: i32 = 62;
    const PROTOCOL: i32 = 71;
    const NOT_SUPPORTED: i32 = 95;
    const NOT_CONNECTED: i32 = 107;
    const EXPIRED: i32 = 113;
    const PENDING: i32 = 115;
    const CANCELLED: i32 = 125;

    /// Reduces a result to an error number; 0 for a success (`stonith__result2rc()`).
    #[must_use]
    pub fn of(outcome: &Outcome) -> i32 {
        match (outcome.status, outcome.code) {
            _ if outcome.is_success() => 0,
            (ExecStatus::Pending, _) => PENDING,
            (ExecStatus::Cancelled, _) => CANCELLED,
            (ExecStatus::Timeout, _) => TIMEOUT,
            (ExecStatus::NotInstalled, _) => NOT_INSTALLED,
            (ExecStatus::NotSupported, _) => NOT_SUPPORTED,
            (ExecStatus::NotConnected, _) => NOT_CONNECTED,
            (ExecStatus::NoFenceDevice, _) => NO_DEVICE,
            (ExecStatus::NoSecrets, _) | (ExecStatus::Invalid, super::code::DENIED) => DENIED,
            (ExecStatus::Invalid, super::code::INVALID_PARAMETER) => INVALID,
            (ExecStatus::Invalid, super::code::PROTOCOL) => PROTOCOL,
            (ExecStatus::Invalid, super::code::EXPIRED) => EXPIRED,
            _ => NO_DATA,
        }
    }

    /// Reduces an agent's result to an error number, as [`of`]. Agents report some failures only on standard error. Returns `None`
    /// if that text does not say more than that the agent failed.
    #[must_use]
    pub fn of_agent(outcome: &Outcome, stderr: Option<&str>) -> Option<i32> {
        let (number, Some(stderr)) = (of(outcome), stderr) else { return Some(of(outcome)) };
        let stderr = stderr.to_lowercase();
        let says = |texts: &[&str]| texts.iter().any(|text| stderr.contains(text));
        match number {
            NO_DATA if says(&["timed out", "timeout"]) => Some(TIMEOUT),
            NO_DATA if says(&["unrecognised action", "unrecognized action", "unsupported action"]) => {
                Some(NOT_SUPPORTED)
            }
            NO_DATA => None,
            number => Some(number),
        }
    }

    /// Returns the result that an error number stands for, with the number's text as its reason.
    #[must_use]
    pub fn outcome(errno: i32) -> Outcome {
        let known = ERRORS.iter().find(|row| row.0 == errno);
        let code = if matches!(errno, 0 | PENDING) { super::code::OK } else { super::code::ERROR };
        match known {
            _ if errno == 0 => Outcome::with_reason(code, ExecStatus::Done, "OK"),
            Some((_, text, status)) => Outcome::with_reason(code, *status, *text),
            None => Outcome::with_reason(code, ExecStatus::Error, format!("Error {errno}")),
        }
    }
}

const STATUS: &str = "op-status";
const CODE: &str = "rc-code";
const REASON: &str = "exit-reason";
const OUTPUT: &str = "st_output";
const ERRNO: &str = "st_rc";

/// The result of a fence agent or of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FenceResult {
    /// Exit code, status and reason.
    pub outcome: Outcome,
    /// The agent's standard output.
    pub output: Option<String>,
}

impl From<Outcome> for FenceResult {
    fn from(outcome: Outcome) -> FenceResult {
        FenceResult { outcome, output: None }
    }
}

impl FenceResult {
    /// Returns the result of a request that succeeded without output.
    #[must_use]
    pub fn success() -> FenceResult {
        Outcome::new(code::OK, ExecStatus::Done).into()
    }

    /// Returns the result of a request that is refused.
    #[must_use]
    pub fn refused(code: i32, reason: impl Into<String>) -> FenceResult {
        Outcome::with_reason(code, ExecStatus::Invalid, reason).into()
    }

    /// Returns whether the request or agent succeeded.
    #[must_use]
    pub fn is_success(&self) -> bool {
        self.outcome.is_success()
    }

    /// Sets the result as attributes of an element, including the error number that older programs expect.
    pub fn write(&self, message: &mut Document, node: Element) {
        self.write_with_errno(message, node, errno::of(&self.outcome));
    }

    /// Writes the result into an element, with a more exact error number for older programs.
    pub fn write_with_errno(&self, message: &mut Document, node: Element, errno: i32) {
        let Outcome { code, status, reason } = &self.outcome;
        let attributes = [
            (STATUS, Some(&*(*status as i32).to_string())),
            (CODE, Some(&*code.to_string())),
            (REASON, reason.as_deref()),
            (OUTPUT, self.output.as_deref()),
            (ERRNO, Some(&*(-errno).to_string())),
        ];
        crate::set_attributes(message, node, &attributes);
    }

    /// Reads the result in an element. Messages of programs before 2.1.3 only have an error number.
    #[must_use]
    pub fn of(message: &Document, node: Element) -> FenceResult {
        let reason = message.attribute(node, REASON).map(str::to_owned);
        let outcome = match (message.integer(node, CODE), message.integer(node, STATUS)) {
            (Some(code), Some(status)) => Outcome { code, status: ExecStatus::of(status), reason },
            _ => match message.integer(node, ERRNO) {
                Some(errno) => errno::outcome(errno.saturating_neg().max(0)),
                None => {
                    let reason = "Fencer reply contained neither a full result nor a legacy return code (bug?)";
                    Outcome::with_reason(code::ERROR, ExecStatus::Error, reason)
                }
            },
        };
        FenceResult { outcome, output: super::owned_attribute(message, node, OUTPUT) }
    }

    /// Returns the first element of a message with a result.
    #[must_use]
    pub fn find(message: &Document) -> Option<Element> {
        super::find_with_attribute(message, CODE).or_else(|| super::find_with_attribute(message, ERRNO))
    }
}

/// Returns a message without agents' output, for use when it is too long to send. Returns `None` if it has no output.
#[must_use]
pub fn without_output(message: &Document) -> Option<Document> {
    let mut shorter = message.clone();
    while let Some(node) = super::find_with_attribute(&shorter, OUTPUT) {
        shorter.remove_attribute(node, OUTPUT);
    }
    super::find_with_attribute(message, OUTPUT).map(|_| shorter)
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::Limits;

    #[test]
    fn results_are_read_as_written() {
        for (code, status, reason) in
            [(0, ExecStatus::Done, None), (1, ExecStatus::NoFenceDevice, Some("why")), (124, ExecStatus::Timeout, None)]
        {
            let outcome = Outcome { code, status, reason: reason.map(str::to_owned) };
            let result = FenceResult { outcome, output: Some("a\nb".to_owned()) };
            let mut message = Document::new("m");
            let root = message.root();
            result.write(&mut message, root);
            assert_eq!(FenceResult::of(&message, message.root()), result);
        }
    }

    #[test]
    fn the_text_on_standard_error_explains_an_agent_s_failure() {
        let number = |status, stderr| errno::of_agent(&Outcome::new(1, status), stderr);
        assert_eq!(number(ExecStatus::Done, None), Some(61));
        assert_eq!(number(ExecStatus::Done, Some("Timed Out")), Some(62));
        assert_eq!(number(ExecStatus::Done, Some("Unsupported action 'x'")), Some(95));
        assert_eq!(number(ExecStatus::Done, Some("no power")), None);
        assert_eq!(number(ExecStatus::Timeout, Some("no power")), Some(62));
        assert_eq!(errno::of_agent(&Outcome::new(0, ExecStatus::Done), Some("timeout")), Some(0));
    }

    #[test]
    fn older_programs_only_write_an_error_number() {
        for (text, code, status, reason) in [
            ("st_rc='0'", 0, ExecStatus::Done, "OK"),
            ("st_rc='-62'", 1, ExecStatus::Timeout, "Timer expired"),
            ("st_rc='-19'", 1, ExecStatus::NoFenceDevice, "No such device"),
            ("st_rc='-5'", 1, ExecStatus::Error, "Error 5"),
        ] {
            let message = Document::parse(&format!("<m {text}/>"), Limits::default()).unwrap();
            let outcome = Outcome::with_reason(code, status, reason);
            assert_eq!(FenceResult::of(&message, message.root()).outcome, outcome, "{text}");
        }
        let empty = Document::new("m");
        assert_eq!(FenceResult::of(&empty, empty.root()).outcome.status, ExecStatus::Error);
    }
}
