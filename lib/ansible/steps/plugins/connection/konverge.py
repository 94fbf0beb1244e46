"""Runs Ansible's commands over konverge's connections. ../../relay.ts is the other end."""

import base64
import json
import os
import socket

from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible.module_utils.common.text.converters import to_text
from ansible.module_utils.common.yaml import yaml_dump, yaml_load
from ansible.plugins.connection import ssh

# This extends the ssh plugin, which serves a delegate outside konverge's inventory and gives `synchronize` its options.
_documentation = yaml_load(ssh.DOCUMENTATION)
_documentation["options"]["konverge_host"] = {"description": "The name in konverge.", "vars": [{"name": "konverge_host"}]}
DOCUMENTATION = yaml_dump(_documentation)


class Connection(ssh.Connection):
    @property
    def _relayed_host(self):
        return super().get_option("konverge_host")

    def get_option(self, option, hostvars=None):
        if option == "pipelining" and self._relayed_host:
            return True
        # konverge's shell is root already, so Ansible needs its become plugin only for another user.
        if option == "remote_user" and self.become and self._relayed_host:
            return "root"
        return super().get_option(option, hostvars=hostvars)

    def exec_command(self, cmd, in_data=None, sudoable=True):
        if not self._relayed_host:
            return super().exec_command(cmd, in_data=in_data, sudoable=sudoable)
        return self._request(type="exec", command=to_text(cmd), stdin=base64.b64encode(in_data or b"").decode())

    def put_file(self, in_path, out_path):
        if not self._relayed_host:
            return super().put_file(in_path, out_path)
        return self._transfer("put", in_path, out_path)

    def fetch_file(self, in_path, out_path):
        if not self._relayed_host:
            return super().fetch_file(in_path, out_path)
        return self._transfer("fetch", out_path, in_path)

    def reset(self):
        if not self._relayed_host:
            super().reset()

    def _transfer(self, direction, local, remote):
        code, _, stderr = self._request(type=direction, local=os.path.abspath(to_text(local)), remote=to_text(remote))
        if code != 0:
            raise AnsibleError("cannot %s %s: %s" % (direction, remote, to_text(stderr)))

    def _request(self, **fields):
        with socket.socket(socket.AF_UNIX) as relay:
            relay.connect(os.environ["KONVERGE_RELAY"])
            relay.sendall(json.dumps(dict(fields, host=self._relayed_host, become=bool(self.become))).encode() + b"\n")
            reply = json.load(relay.makefile("rb"))
        if "error" in reply:
            raise AnsibleConnectionFailure(reply["error"])
        return reply["code"], base64.b64decode(reply["stdout"]), base64.b64decode(reply["stderr"])
