"""Sends requests to konverge. ../relay.ts is the other end."""

import json
import os
import socket

from ansible.errors import AnsibleConnectionFailure


def request(**fields):
    with socket.socket(socket.AF_UNIX) as relay:
        relay.connect(os.environ["KONVERGE_RELAY"])
        relay.sendall(json.dumps(fields).encode() + b"\n")
        reply = json.load(relay.makefile("rb"))
    if "error" in reply:
        raise AnsibleConnectionFailure(reply["error"])
    return reply
