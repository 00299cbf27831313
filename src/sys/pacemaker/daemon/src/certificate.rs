//! Warns of a certificate that expires soon.

use crate::Logger;
use core_cib_model::values::{DateTime, Notation};
use core_types::Level;
use pacemaker_client::tokio::RemoteLink;

/// Seconds before a certificate's expiry from which on each connection logs a warning.
const EXPIRY_NOTICE: i64 = 30 * 24 * 60 * 60;

/// Logs a warning if a link's handshake has used a certificate of this host that expires soon.
pub fn warn_of_expiry(link: &RemoteLink, logger: &Logger) {
    if let Some(expiry) = link.certificate_expiry()
        && let Some(text) = describe_expiry(expiry.cast_signed(), sys_cib::now().timestamp())
    {
        logger.log(Level::Warning, "pcmk__tls_check_cert_expiration", &text);
    }
}

/// Returns the warning about a certificate, or `None` if it is too early for one. Times are seconds since 1970.
fn describe_expiry(expiry: i64, now: i64) -> Option<String> {
    let time = DateTime::from_timestamp(expiry).text(Notation::Calendar);
    (expiry - now <= EXPIRY_NOTICE).then(|| format!("TLS certificate will expire on: {time}"))
}

#[cfg(test)]
mod tests {
    use super::describe_expiry;

    #[test]
    fn warnings_begin_30_days_before_a_certificate_expires() {
        assert_eq!(describe_expiry(2_592_001, 0), None);
        assert_eq!(describe_expiry(2_592_001, 1).unwrap(), "TLS certificate will expire on: 1970-01-31 00:00:01Z");
    }
}
