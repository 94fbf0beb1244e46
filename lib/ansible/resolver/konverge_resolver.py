"""Lists the inventory and evaluates vars for konverge, and ends Ansible before its task. process.ts is the other end."""

import json
import os
import re
import shutil
import sys
from collections.abc import Mapping

import jinja2
from ansible import template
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

# The names that the current expression has found undefined, even if `default` has replaced them.
missing_names = []


def record_missing_names():
    create_undefined, get_var, has_var = jinja2.Undefined.__init__, HostVarsVars.__getitem__, HostVarsVars.__contains__

    def on_undefined(self, hint=None, obj=jinja2.utils.missing, name=None, *args, **kwargs):
        missing_names.append(name)
        create_undefined(self, hint, obj, name, *args, **kwargs)

    def watch(method):
        def on_host_var(self, name):
            if name == "ansible_facts" or not has_var(self, name):
                missing_names.append(name)
            return method(self, name)

        return on_host_var

    lookup = lookup_loader.get("ansible.builtin.vars", class_only=True)
    run_lookup = lookup.run

    def on_lookup(self, terms, variables=None, **kwargs):
        missing_names.extend(term for term in terms if term not in variables)
        return run_lookup(self, terms, variables, **kwargs)

    lookup.run = on_lookup
    jinja2.Undefined.__init__ = on_undefined
    HostVarsVars.__getitem__, HostVarsVars.__contains__ = watch(get_var), watch(has_var)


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

    def values(self, layers, hosts, playOnly, settings):
        trust = getattr(template, "trust_as_template", str)
        layers = [self.loader.load(trust("---\n" + text)) for text in layers]
        is_play_only = lambda name: isinstance(name, str) and re.match(playOnly, name) and name not in settings
        results = {}
        for host, question in hosts.items():
            own = self.get_vars(host)
            for layer in [*(layers[index] for index in question["plays"]), self.manager.extra_vars]:
                own = combine_vars(own, layer)
            variables = {**layers[question["defaults"]], **own}
            variables.pop("ansible_facts", None)
            templar = template.Templar(loader=self.loader, variables=variables)
            results[host] = {name: evaluate(templar, own, name, is_play_only) for name in question["names"]}
        return results


def evaluate(templar, variables, name, is_play_only):
    if name not in variables:
        return {"type": "unset"}
    missing_names.clear()
    try:
        value = templar.template(variables[name])
        result = {"type": "unset"} if is_omitted(value) else {"type": "value", "value": to_data(value)}
        json.dumps(result, allow_nan=False)
    except Exception as error:
        is_omit = type(error).__name__ == "AnsibleValueOmittedError"
        result = {"type": "unset"} if is_omit else {"type": "error", "message": describe(error)}
    needed = next(filter(is_play_only, missing_names), None)
    return result if needed is None else {"type": "needsPlay", "name": needed}


def serve(playbook):
    os.set_inheritable(CHANNEL, False)
    resolver = Resolver(playbook)
    record_missing_names()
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
