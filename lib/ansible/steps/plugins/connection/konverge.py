"""Runs Ansible's commands over konverge's connections. ../../relay.ts is the other end."""

import base64
import os

from ansible import constants
from ansible.errors import AnsibleError
from ansible.module_utils.common.text.converters import to_text
from ansible.module_utils.common.yaml import yaml_dump, yaml_load
from ansible.plugins.connection import ssh

# The callback plugin has put this module on the path.
from konverge_relay import request

# This extends the ssh plugin, which serves the machines that konverge does not know and gives `synchronize` its options.
_documentation = yaml_load(ssh.DOCUMENTATION)
_documentation["options"]["konverge_login"] = {
    "description": "The name, address, port and user of the host in konverge.",
    "type": "dict",
    "vars": [{"name": "konverge_login"}],
}
DOCUMENTATION = yaml_dump(_documentation)


class Connection(ssh.Connection):
    _is_updating_vars = False

    def _get_override(self, option, field, default=None):
        """Returns the value that a play or task has chosen instead of konverge's, or None."""
        value = super().get_option(option)
        own = super().get_option("konverge_login").get(field, default)
        return None if value is None or str(value) == str(own) else str(value)

    @property
    def _relayed_host(self):
        """The host's name in konverge. Another address or port may be another machine."""
        login = super().get_option("konverge_login")
        if not login or self._get_override("host", "address"):
            return None
        return None if self._get_override("port", "port", constants.DEFAULT_REMOTE_PORT) else login["name"]

    @property
    def _uses_root_shell(self):
        if not self.become or not self._relayed_host:
            return False
        # Ansible does not use sudo to become the login user.
        user = self.become.get_option("become_user")
        return user == "root" or user != super().get_option("remote_user")

    def get_option(self, option, hostvars=None):
        if option == "pipelining" and self._relayed_host:
            return True
        # konverge's shell is root already, so Ansible needs its become plugin only for another user.
        if option == "remote_user" and not self._is_updating_vars and self._uses_root_shell:
            return "root"
        return super().get_option(option, hostvars=hostvars)

    def update_vars(self, variables):
        """`ansible_user` remains the login user, also in konverge's root shell."""
        self._is_updating_vars = True
        try:
            super().update_vars(variables)
        finally:
            self._is_updating_vars = False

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
            return super().reset()
        return request(type="reset", host=self._relayed_host)

    def _transfer(self, direction, local, remote):
        code, _, stderr = self._request(type=direction, local=os.path.abspath(to_text(local)), remote=to_text(remote))
        if code != 0:
            raise AnsibleError("cannot %s %s: %s" % (direction, remote, to_text(stderr)))

    def _request(self, **fields):
        user = self._get_override("remote_user", "user", constants.DEFAULT_REMOTE_USER)
        become = self._uses_root_shell
        password = self.become.get_option("become_pass") if become else None
        if password:
            fields["becomePassword"] = to_text(password)
        reply = request(host=self._relayed_host, user=user, become=become, **fields)
        return reply["code"], base64.b64decode(reply["stdout"]), base64.b64decode(reply["stderr"])
