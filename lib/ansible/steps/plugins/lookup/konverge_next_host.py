"""Waits for the `ansibleTask` with the given index, and returns its host. ../../task-process.ts is the other end."""

from ansible.plugins.lookup import LookupBase

# The callback plugin has put this module on the path.
from konverge_relay import print_event, request


class LookupModule(LookupBase):
    def run(self, terms, variables=None, **kwargs):
        index = int(terms[0])
        # On stdout, this follows the events of the previous task.
        print_event(type="ready", index=index)
        return [request(type="next-host", index=index)["host"]]
