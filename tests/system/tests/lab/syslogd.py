"""Stands in for a node's syslog daemon: appends the messages of /dev/log to a file that all nodes share."""

import os
import re
import socket
import sys
from datetime import datetime

# The priority and time with which syslog(3) begins a message.
HEADER = re.compile(r"^<\d+>\w{3} [ \d]\d \d\d:\d\d:\d\d ")


def serve(path: str) -> None:
    """Writes each message as one line of ASCII with the time and the node's name, forever."""
    os.umask(0)
    listener = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    listener.bind("/dev/log")
    node = socket.gethostname()
    log = os.open(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o644)
    while True:
        message = HEADER.sub("", listener.recv(1 << 16).decode("ascii", "backslashreplace"))
        text = message.rstrip("\0\n").replace("\n", "#012")
        time = datetime.now().strftime("%b %d %H:%M:%S.%f")[:-3]
        os.write(log, f"{time} {node} {text}\n".encode())


serve(sys.argv[1])
