"""The log lines that the lab waits for after it has killed a daemon, and that Systole does not write.

They are waived only if the daemon was killed on a node with Systole.
"""

from typing import NamedTuple, Optional


class Waiver(NamedTuple):
    """Drops the lab's patterns that contain `text`, after the death of `daemon` or, for None, of any daemon."""

    daemon: Optional[str]
    text: str
    reason: str


NO_RECOVERY_STATE = "the controller exits at once, without states and inputs for a recovery"
ATTRIBUTES_SURVIVE = "the attribute daemon connects to the next CIB manager"
CONTROLLER_SURVIVES = "the controller connects to the next scheduler"

WAIVERS = [
    Waiver(None, "S_RECOVERY", NO_RECOVERY_STATE),
    Waiver(None, "I_ERROR", NO_RECOVERY_STATE),
    Waiver(None, "I_TERMINATE", NO_RECOVERY_STATE),
    Waiver(None, "Could not recover", NO_RECOVERY_STATE),
    Waiver("pacemaker-based", "exited with status 102", ATTRIBUTES_SURVIVE),
    Waiver("pacemaker-based", "Respawning pacemaker-attrd", ATTRIBUTES_SURVIVE),
    Waiver("pacemaker-schedulerd", "exited with status 1", CONTROLLER_SURVIVES),
    Waiver("pacemaker-schedulerd", "Respawning pacemaker-controld", CONTROLLER_SURVIVES),
]


def find_reason(daemon: str, pattern: str) -> Optional[str]:
    """Returns why a pattern is waived after the death of a daemon, or None if it is not."""
    return next((each.reason for each in WAIVERS if each.daemon in (None, daemon) and each.text in pattern), None)
