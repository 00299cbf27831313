"""Keeps a process from ending, even after SIGKILL, as dead storage does.

Usage: hold_exit.py PID LINE. Prints LINE once the process is held.
"""

import ctypes
import signal
import sys

PTRACE_SEIZE: int = 0x4206
PTRACE_O_TRACEEXIT: int = 0x40


def main() -> None:
    """Traces the process, and never lets it continue from its stop at the exit."""
    libc = ctypes.CDLL(None, use_errno=True)
    options = ctypes.c_void_p(PTRACE_O_TRACEEXIT)
    if libc.ptrace(PTRACE_SEIZE, int(sys.argv[1]), None, options) != 0:
        sys.exit(f"ptrace failed with errno {ctypes.get_errno()}")
    print(sys.argv[2], flush=True)
    signal.pause()


if __name__ == "__main__":
    main()
