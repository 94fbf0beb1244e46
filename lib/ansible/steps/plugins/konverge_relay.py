"""Sends events and requests to konverge. ../events.ts and ../relay.ts are the other ends."""

import json
import os
import socket

from ansible.errors import AnsibleConnectionFailure
from ansible.module_utils.common.text.converters import to_text


def print_event(**event):
    print("\nkonverge-event " + json.dumps(event, default=to_text), flush=True)


def request(**fields):
    with socket.socket(socket.AF_UNIX) as relay:
        relay.connect(os.environ["KONVERGE_RELAY"])
        relay.sendall(json.dumps(fields).encode() + b"\n")
        reply = json.load(relay.makefile("rb"))
    if "error" in reply:
        raise AnsibleConnectionFailure(reply["error"])
    return reply
