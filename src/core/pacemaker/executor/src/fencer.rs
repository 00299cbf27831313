//! Interprets the fencer's results (`st_client.c`).

use core_agents::Outcome;
use core_messages::fencer::errno;

/// Converts the result of a synchronous request to an errno and back, as upstream's library does. The reason is then the text of
/// that errno, also after a success.
#[must_use]
pub fn reduce_to_errno(outcome: &Outcome) -> Outcome {
    errno::outcome(errno::of(outcome))
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_agents::ExecStatus;
    use core_messages::fencer::Notification;
    use core_xml::{Document, Limits};

    fn decode_result(message: &Document) -> Option<(i32, Outcome)> {
        let Notification::Result(call, result) = Notification::of(message)? else { return None };
        Some((call, result.outcome))
    }

    #[test]
    fn reply_reasons_are_texts_of_an_errno() {
        for (result, code, status, reason) in [
            ("rc-code=\"0\" op-status=\"0\"", 0, 0, "OK"),
            ("rc-code=\"1\" op-status=\"10\" exit-reason=\"unknown\"", 1, 10, "No such device"),
            ("rc-code=\"2\" op-status=\"9\" exit-reason=\"why\"", 1, 4, "Invalid argument"),
            ("rc-code=\"4\" op-status=\"9\"", 1, 11, "Permission denied"),
            ("rc-code=\"5\" op-status=\"0\"", 1, 4, "No data available"),
            ("", 1, 4, "No data available"),
        ] {
            let text = format!("<st-reply t=\"stonith-ng\" st_callid=\"4\" {result}/>");
            let reply = Document::parse(&text, Limits::default()).unwrap();
            let answer = Outcome::with_reason(code, ExecStatus::of(status), reason);
            let reduced = decode_result(&reply).map(|(call, outcome)| (call, reduce_to_errno(&outcome)));
            assert_eq!(reduced, Some((4, answer)), "{result}");
        }
    }

    #[test]
    fn results_are_assigned_to_their_call() {
        let parse = |text: &str| Document::parse(text, Limits::default()).unwrap();
        let reply =
            parse("<st-reply t=\"stonith-ng\" st_callid=\"4\" rc-code=\"1\" op-status=\"2\" exit-reason=\"slow\"/>");
        let answer = Outcome::with_reason(1, ExecStatus::Timeout, "slow");
        assert_eq!(decode_result(&reply), Some((4, answer)));
        assert_eq!(decode_result(&parse("<notify t=\"st_notify\" st_callid=\"4\"/>")), None);
        assert_eq!(decode_result(&parse("<st-reply t=\"stonith-ng\" st_callid=\"4\"/>")).unwrap().1.code, 1);
    }
}
