"""Adds what ansible-playbook has no option for: stopping, prompts, leaving out roles, and running one batch of a play.

No plugin interface can do these: a callback cannot stop a task or answer a prompt, a play chooses its own strategy, and
`ansible.builtin.pause` bypasses an action plugin of that name. So they wrap Ansible's own methods, and every name that
they use goes through konverge_internals before the first task.
"""

import base64
import json
import os
import pickle
import sys
import types

from ansible.errors import AnsibleConnectionFailure
from konverge_internals import find, require, wrap
from konverge_relay import request

# `HookSettings` in ../program.ts.
with open(os.path.join(os.path.dirname(__file__), "hooks.json"), encoding="utf-8") as file:
    SETTINGS = json.load(file)

# What the callback reports at the end. `Summary` in ../events.ts.
summary = {"leftOut": [], "facts": {}}

PromptNoninteractive = find("ansible.errors", "AnsiblePromptNoninteractive")
Handler = find("ansible.playbook.handler", "Handler")


def run_task_unless_interrupted(run, executor):
    """An unreachable host runs no further task, including those of `rescue` and `always`."""
    try:
        request(type="proceed")
    except AnsibleConnectionFailure as error:
        return {"unreachable": True, "msg": str(error), "konverge_stopped": True}
    return run(executor)


def ask(text, hidden):
    """Returns None if konverge has no terminal."""
    return request(type="prompt", text=str(text), isHidden=bool(hidden)).get("answer")


def prompt_for_pause(_original, _display, msg, private=False, seconds=None, **_options):
    answer = ask(msg + " ", private) if seconds is None else None
    if answer is None:
        # `pause` then waits for its seconds, or continues.
        raise PromptNoninteractive("stdin is not interactive")
    return answer.encode()


def prompt_for_var(do_var_prompt, *args, **kwargs):
    stdin = sys.__stdin__
    # Ansible calls `Display.prompt` only on a terminal.
    sys.__stdin__ = types.SimpleNamespace(isatty=lambda: True)
    try:
        return do_var_prompt(*args, **kwargs)
    finally:
        sys.__stdin__ = stdin


def list_names_of_role(role):
    name = role.get_name(include_role_fqcn=False)
    return role.get_name(), name, os.path.basename(name.rstrip("/"))


def list_role_names(task):
    """Yields the names of the task's role, and of the roles whose tasks include or import it."""
    while task is not None:
        if task._role is not None:
            yield from list_names_of_role(task._role)
        task = task._parent


def select_task(evaluate_tags, task, *args, **kwargs):
    """A role that is left out keeps its vars, handlers and dependencies, which other roles may rely on."""
    names = set(SETTINGS["without"]).intersection(list_role_names(task))
    summary["leftOut"].extend(names.difference(summary["leftOut"]))
    if names and not task.implicit and not isinstance(task, Handler):
        return False
    return evaluate_tags(task, *args, **kwargs)


def save_facts(variables, host):
    """Returns the host's gathered facts, registered and set vars, and included vars, as text."""
    try:
        gathered = dict(variables._fact_cache.get(host) or {})
    except KeyError:
        gathered = {}
    layers = (gathered, variables._nonpersistent_fact_cache.get(host, {}), variables._vars_cache.get(host, {}))
    return base64.b64encode(pickle.dumps(layers)).decode()


def restore_facts(variables, host, text):
    gathered, registered, included = pickle.loads(base64.b64decode(text))
    if gathered:
        variables.set_host_facts(host, gathered)
    variables.set_nonpersistent_facts(host, registered)
    for name, value in included.items():
        variables.set_host_variable(host, name, value)


def run_batch(run, manager, play):
    """Runs the play for some of its hosts, as Ansible runs one batch of `serial`."""
    batch = SETTINGS["batch"]
    require(manager, "get_inventory", "get_variable_manager", "_unreachable_hosts")
    inventory, variables = manager.get_inventory(), manager.get_variable_manager()
    require(inventory, "restrict_to_hosts", "get_host", "hosts")
    require(variables, "_fact_cache", "_nonpersistent_fact_cache", "_vars_cache")
    require(variables, "set_host_facts", "set_nonpersistent_facts", "set_host_variable")
    inventory.restrict_to_hosts([inventory.get_host(name) for name in batch["hosts"]])
    manager._unreachable_hosts.update(dict.fromkeys(batch["failedHosts"], True))
    for host, text in batch["facts"].items():
        restore_facts(variables, host, text)
    before = {host: save_facts(variables, host) for host in inventory.hosts}
    try:
        return run(manager, play)
    finally:
        after = {host: save_facts(variables, host) for host in before}
        summary["facts"] = {host: text for host, text in after.items() if text != before[host]}


def report_facts(run, manager, play):
    require(manager, "get_variable_manager")
    variables = manager.get_variable_manager()
    require(variables, "_fact_cache", "_nonpersistent_fact_cache", "_vars_cache")
    try:
        return run(manager, play)
    finally:
        summary["facts"] = {host: save_facts(variables, host) for host in SETTINGS["reportsFacts"]}


def read_task_file(read, loader, file_name):
    """Ansible searches for a task's files beside the task, so it must not learn that the task is in the workspace."""
    name, prefix = os.path.basename(str(file_name)), SETTINGS["taskPrefix"]
    if not name.startswith(prefix):
        return read(loader, file_name)
    with open(os.path.join(os.path.dirname(__file__), name[len(prefix) :]), "rb") as task_file:
        # True means that the file was not encrypted.
        return task_file.read(), True


def install():
    """Wraps only what this step needs."""
    wrap(find("ansible.executor.task_executor", "TaskExecutor"), "run", run_task_unless_interrupted)
    display = find("ansible.utils.display", "Display")
    wrap(display, "prompt_until", prompt_for_pause)
    wrap(display, "do_var_prompt", prompt_for_var)
    require(display, "prompt")
    display.prompt = staticmethod(lambda msg, private=False: ask(msg, private))
    if SETTINGS["without"]:
        task = find("ansible.playbook.task", "Task")
        require(task(), "_role", "_parent", "implicit")
        require(find("ansible.playbook.block", "Block")(), "_role", "_parent")
        require(find("ansible.playbook.role", "Role"), "get_name")
        wrap(task, "evaluate_tags", select_task)
    if "taskPrefix" in SETTINGS:
        wrap(find("ansible.parsing.dataloader", "DataLoader"), "_get_file_contents", read_task_file)
    if "batch" in SETTINGS:
        wrap(find("ansible.executor.task_queue_manager", "TaskQueueManager"), "run", run_batch)
    if "reportsFacts" in SETTINGS:
        wrap(find("ansible.executor.task_queue_manager", "TaskQueueManager"), "run", report_facts)


install()
