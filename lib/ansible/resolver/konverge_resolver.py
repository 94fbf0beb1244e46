"""Lists the inventory and evaluates vars for konverge, and ends Ansible before its task. process.ts is the other end."""

import base64
import json
import os
import pickle
import re
import shutil
import sys
from collections.abc import Mapping

import jinja2
from ansible import template
from ansible.errors import AnsibleError
from ansible.plugins.callback import CallbackBase
from ansible.plugins.loader import lookup_loader
from ansible.utils.vars import combine_vars
from ansible.vars.hostvars import HostVars, HostVarsVars

try:
    from ansible._internal._json._profiles._inventory_legacy import Encoder

    ENCODER = {"cls": Encoder}
except ImportError:
    from ansible.parsing.ajson import AnsibleJSONEncoder

    ENCODER = {"cls": AnsibleJSONEncoder, "preprocess_unsafe": True}

CHANNEL = 3


class MissingNames:
    """The names that the current expression has found undefined, even if `default` has replaced them."""

    def __init__(self):
        self.hosts_with_facts = set()
        self.is_play_only = self.is_task_only = lambda name: False
        self.start(None)

    def start(self, host, allows_lookups=True):
        self.allows_lookups = allows_lookups
        self.needs_lookup = False
        # Pairs of a host and a name.
        self.found = []
        # The host of the expression, and then each host whose var is being evaluated for `hostvars`.
        self.stack = [host]
        self.visited = set()

    def add(self, name):
        hosts = [self.stack[-1]]
        # From 2.19 on, the items of another host's map or list are evaluated after `hostvars` has returned it.
        if len(self.stack) == 1 and self.stack[0] in self.hosts_with_facts:
            hosts.extend(self.visited)
        self.found.extend((host, name) for host in hosts)

    def list_facts(self, start=0):
        """Returns the pairs for which gathering facts may help."""
        return [
            (host, name)
            for host, name in self.found[start:]
            if host not in self.hosts_with_facts and self.is_play_only(name) and not self.is_task_only(name)
        ]

    def to_answer(self):
        """Returns None if the result does not depend on a play, on missing facts, or on a lookup that may not run."""
        if self.needs_lookup:
            return {"type": "needsLookup"}
        for _, name in self.found:
            if self.is_play_only(name) and self.is_task_only(name):
                return {"type": "needsPlay", "name": name}
        facts = self.list_facts()
        hosts = list(dict.fromkeys(host for host, _ in facts))
        return {"type": "needsFacts", "name": facts[0][1], "hosts": hosts} if facts else None


missing = MissingNames()


def watch_undefined():
    create_undefined = jinja2.Undefined.__init__

    def on_undefined(self, hint=None, obj=jinja2.utils.missing, name=None, *args, **kwargs):
        if obj is jinja2.utils.missing:
            missing.add(name)
        create_undefined(self, hint, obj, name, *args, **kwargs)

    jinja2.Undefined.__init__ = on_undefined


def watch_hostvars():
    get_var, has_var = HostVarsVars.__getitem__, HostVarsVars.__contains__

    def on_contains(self, name):
        if has_var(self, name):
            return True
        missing.found.append((get_var(self, "inventory_hostname"), name))
        return False

    def on_get(self, name):
        start, host = len(missing.found), get_var(self, "inventory_hostname")
        on_contains(self, name)
        missing.visited.add(host)
        missing.stack.append(host)
        try:
            value = get_var(self, name)
        except Exception:
            if not missing.list_facts(start):
                raise
        finally:
            missing.stack.pop()
        # The result will be discarded. With this value a loop goes on, and shows all the hosts that it needs.
        return jinja2.ChainableUndefined() if missing.list_facts(start) else value

    HostVarsVars.__getitem__, HostVarsVars.__contains__ = on_get, on_contains


def watch_lookups():
    lookup = lookup_loader.get("ansible.builtin.vars", class_only=True)
    run_lookup, get_lookup = lookup.run, lookup_loader.get

    def on_vars_lookup(self, terms, variables=None, **kwargs):
        for term in terms:
            if term not in variables:
                missing.add(term)
        return run_lookup(self, terms, variables, **kwargs)

    def on_lookup(*args, **kwargs):
        # Its arguments may be wrong, and a lookup such as `password` writes files.
        if missing.list_facts():
            raise AnsibleError("facts are missing")
        if not missing.allows_lookups:
            missing.needs_lookup = True
            raise AnsibleError("lookups may not run")
        return get_lookup(*args, **kwargs)

    lookup.run, lookup_loader.get = on_vars_lookup, on_lookup


def is_omitted(value):
    return isinstance(value, str) and value.startswith("__omit_place_holder__")


def to_data(value):
    """Returns what JSON can express. Other values become the text that a template would show."""
    if isinstance(value, Mapping):
        return {key: to_data(item) for key, item in value.items() if not is_omitted(item)}
    if isinstance(value, (list, tuple, set)):
        return [to_data(item) for item in value if not is_omitted(item)]
    if isinstance(value, bytes):
        return value.decode()
    return value if value is None or isinstance(value, (bool, int, float)) else str(value)


def describe(error):
    """Before 2.19, the message of an error quotes the expression, which may be from a vault."""
    message = getattr(error, "message", None) or str(error)
    return re.sub(r"while templating '.*?'\. Error was|\. String: .*", "", message, flags=re.DOTALL)


class Resolver:
    def __init__(self, playbook):
        self.loader = playbook.get_loader()
        self.manager = playbook.get_plays()[0].get_variable_manager()
        self.inventory = self.manager._inventory
        # This adds `hostvars` to the vars of the manager.
        HostVars(inventory=self.inventory, variable_manager=self.manager, loader=self.loader)
        self.vars_by_host = {}
        get_vars = self.manager.get_vars

        def hide_empty_facts(*args, **kwargs):
            variables = get_vars(*args, **kwargs)
            if variables.get("inventory_hostname") not in missing.hosts_with_facts:
                variables.pop("ansible_facts", None)
            return variables

        self.manager.get_vars = hide_empty_facts

    def get_vars(self, host):
        if host not in self.vars_by_host:
            self.vars_by_host[host] = self.manager.get_vars(host=self.inventory.get_host(host))
        return self.vars_by_host[host]

    def list(self):
        """Returns the groups and hosts in the format of an inventory script, without the vars of vars plugins."""
        listing = {"_meta": {"hostvars": {name: host.vars for name, host in self.inventory.hosts.items()}}}
        for name, group in self.inventory.groups.items():
            listing[name] = {
                "hosts": [host.name for host in group.hosts],
                "children": [child.name for child in group.child_groups],
                "vars": {**group.vars, "ansible_group_priority": group.priority},
            }
        return json.loads(json.dumps(listing, **ENCODER))

    def names(self, hosts):
        return {host: list(self.get_vars(host)) for host in hosts}

    def values(self, layers, hosts, playOnly, taskOnly, settings, facts, lookupHosts=None):
        for host, text in facts.items():
            # From `save_facts` in ../steps/plugins/konverge_hooks.py.
            self.manager.set_host_facts(host, pickle.loads(base64.b64decode(text))[0])
            missing.hosts_with_facts.add(host)
        trust = getattr(template, "trust_as_template", str)
        layers = [self.loader.load(trust("---\n" + text)) for text in layers]
        missing.is_play_only = lambda name: isinstance(name, str) and re.match(playOnly, name) and name not in settings
        missing.is_task_only = lambda name: re.match(taskOnly, name)
        results = {}
        for host, question in hosts.items():
            own = self.get_vars(host)
            for layer in [*(layers[index] for index in question["plays"]), self.manager.extra_vars]:
                own = combine_vars(own, layer)
            variables = {**layers[question["defaults"]], **own}
            templar = template.Templar(loader=self.loader, variables=variables)
            allows_lookups = lookupHosts is None or host in lookupHosts
            results[host] = {name: evaluate(templar, own, name, host, allows_lookups) for name in question["names"]}
        return results


def evaluate(templar, variables, name, host, allows_lookups):
    if name not in variables:
        return {"type": "unset"}
    missing.start(host, allows_lookups)
    try:
        value = templar.template(variables[name])
        result = {"type": "unset"} if is_omitted(value) else {"type": "value", "value": to_data(value)}
        json.dumps(result, allow_nan=False)
    except Exception as error:
        is_omit = type(error).__name__ == "AnsibleValueOmittedError"
        result = {"type": "unset"} if is_omit else {"type": "error", "message": describe(error)}
    answer = missing.to_answer() or result
    # A vars plugin may use lookups for the next host.
    missing.start(None)
    return answer


def serve(playbook):
    os.set_inheritable(CHANNEL, False)
    resolver = Resolver(playbook)
    watch_undefined()
    watch_hostvars()
    watch_lookups()
    with open(CHANNEL, encoding="utf-8") as requests, open(CHANNEL, "w", encoding="utf-8", closefd=False) as replies:
        for line in requests:
            request = json.loads(line)
            try:
                reply = json.dumps({"result": getattr(resolver, request.pop("type"))(**request)})
            except Exception as error:
                reply = json.dumps({"error": describe(error)})
            print(reply, file=replies, flush=True)


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = "konverge_resolver"

    def v2_playbook_on_start(self, playbook):
        # It has the vars of -e, and konverge may be killed before it removes them.
        shutil.rmtree(os.path.dirname(__file__), ignore_errors=True)
        try:
            serve(playbook)
        except Exception as error:
            # Ansible would only warn, and run its task.
            sys.exit("konverge cannot use this version of Ansible: %r" % error)
        sys.exit(0)
