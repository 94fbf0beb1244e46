"""Prints the events of a run as lines of JSON. ../../events.ts reads them."""

import json
import operator
import os
import shlex
import sys
import time

from ansible.module_utils.common.text.converters import to_text
from ansible.plugins.callback import CallbackBase
from ansible.release import __version__

sys.path.append(os.path.dirname(os.path.dirname(__file__)))
import konverge_hooks
from konverge_internals import find, require
from konverge_relay import print_event

# A result has public attributes from ansible-core 2.19 on. Before that, callbacks use the names with an underscore.
RESULT_FIELDS = ("_host", "_task", "_result")
if tuple(map(int, __version__.split(".")[:2])) >= (2, 19):
    RESULT_FIELDS = ("host", "task", "result")
    # Ansible only warns of an error in a callback, so a failed task would not be reported.
    require(find("ansible.executor.task_result", "CallbackTaskResult"), *RESULT_FIELDS)
unpack_result = operator.attrgetter(*RESULT_FIELDS)


def as_text(value):
    if value is None or isinstance(value, (str, bytes)):
        return to_text(value or "", errors="replace")
    return json.dumps(value, indent=2, default=to_text, ensure_ascii=False) + "\n"


def dictionaries(value):
    return [item for item in (value if isinstance(value, list) else [value]) if isinstance(item, dict)]


def list_diffs(item):
    return [
        {
            "path": as_text(item.get("dest") or item.get("path") or diff.get("before_header")),
            "before": as_text(diff.get("before")),
            "after": as_text(diff.get("after", diff.get("prepared"))),
        }
        for diff in dictionaries(item.get("diff"))
    ]


def describe_failure(values, item=None):
    # The message of `gather_facts` only names the module that has failed.
    for result in dictionaries(values.get("failed_modules")):
        values = next(iter(result.values()), values)
    command = values.get("cmd")
    message, *details = [as_text(values[key]).strip() for key in ("censored", "msg", "reason") if values.get(key)] or [""]
    outputs = [as_text(values.get(key)).strip() for key in ("stderr", "stdout", "module_stderr", "module_stdout")]
    fields = {
        "item": item if item is None or isinstance(item, str) else json.dumps(item, default=to_text, ensure_ascii=False),
        "message": message or None,
        "command": shlex.join(map(to_text, command)) if isinstance(command, list) else as_text(command) or None,
        "code": values["rc"] if isinstance(values.get("rc"), int) else None,
        "output": "\n".join(filter(None, details + outputs)),
    }
    return {name: value for name, value in fields.items() if value is not None}


def as_result(values):
    return {key: value for key, value in values.items() if key != "invocation" and not key.startswith("_ansible")}


def print_outline(playbook):
    import konverge_outline

    settings = konverge_hooks.SETTINGS
    if "tags" in settings["outline"]:
        print_event(type="unknown-tags", tags=konverge_outline.find_unknown_tags(settings["outline"]["tags"], playbook))
    for name in settings["outline"]["roles"]:
        try:
            print_event(type="role", **konverge_outline.describe_role(name, playbook, settings))
        except Exception as error:
            print_event(type="role-problem", message=to_text(error))


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = "konverge"

    def __init__(self, *args, **kwargs):
        super().__init__(*args, **kwargs)
        self._start_times = {}
        self._play = None
        self._play_name = ""

    def v2_playbook_on_start(self, playbook):
        print_event(type="start", version=__version__)
        if "outline" in konverge_hooks.SETTINGS:
            # After an exception, Ansible would only warn and then run the playbook.
            try:
                print_outline(playbook)
            finally:
                os._exit(0)

    def v2_playbook_on_play_start(self, play):
        self._play_name = to_text(play.get_name())
        print_event(type="batch")
        self._play = play

    def v2_playbook_on_no_hosts_matched(self):
        groups = self._play.get_variable_manager().get_vars(play=self._play)["groups"]
        print_event(type="no-hosts", pattern=",".join(map(to_text, self._play.hosts)), names=[*groups, *groups["all"]])

    def v2_playbook_on_stats(self, stats):
        print_event(type="end", **konverge_hooks.summary)

    def v2_runner_on_start(self, host, task):
        self._start_times[host.get_name()] = time.monotonic()
        self._print("started", host, task)

    def v2_runner_on_ok(self, result):
        self._print_result("ok", result)

    def v2_runner_on_failed(self, result, ignore_errors=False):
        self._print_result("ok" if ignore_errors else "failed", result, has_failed=True)

    def v2_runner_on_unreachable(self, result):
        _, _, values = unpack_result(result)
        if not values.get("konverge_stopped"):
            self._print_result("unreachable", result, has_failed=True)

    def _list_failures(self, values):
        items = [item for item in dictionaries(values.get("results")) if "ansible_loop_var" in item or "censored" in item]
        failed = [item for item in items if item.get("failed") or item.get("unreachable")]
        # The label is that of `loop_control`, and is hidden with `no_log`.
        return [describe_failure(item, self._get_item_label(item)) for item in failed] or [describe_failure(values)]

    def _print_result(self, status, result, has_failed=False):
        host, task, values = unpack_result(result)
        items = [values] + dictionaries(values.get("results"))
        is_debug = task.action.rpartition(".")[2] == "debug"
        printed = [item.get(task.args.get("var", "msg")) for item in items[1:] or items] if is_debug else []
        self._print(
            status,
            host,
            task,
            changed=bool(values.get("changed")),
            diffs=[diff for item in items if task.diff and item.get("changed") for diff in list_diffs(item)],
            failures=self._list_failures(values) if has_failed else [],
            notes=[as_text(value).strip() for value in printed if value is not None],
            result=as_result(values) if konverge_hooks.SETTINGS.get("reportsResults") else None,
        )

    def _print(self, status, host, task, **fields):
        name, now = host.get_name(), time.monotonic()
        ms = (now - self._start_times.get(name, now)) * 1000
        title = task.name or task.action
        place = {"play": self._play_name, "at": task.get_path(), **({"role": task._role.get_name()} if task._role else {})}
        print_event(type="task", status=status, host=name, task=title, ms=ms, **place, **fields)
