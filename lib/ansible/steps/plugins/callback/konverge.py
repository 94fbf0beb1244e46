"""Prints the events of a run as lines of JSON. ../../events.ts reads them."""

import json
import operator
import os
import sys
import time

from ansible.module_utils.common.text.converters import to_text
from ansible.plugins.callback import CallbackBase
from ansible.release import __version__

sys.path.append(os.path.dirname(os.path.dirname(__file__)))
import konverge_hooks
from konverge_internals import find, require

# A result has public attributes from ansible-core 2.19 on. Before that, callbacks use the names with an underscore.
RESULT_FIELDS = ("_host", "_task", "_result")
if tuple(map(int, __version__.split(".")[:2])) >= (2, 19):
    RESULT_FIELDS = ("host", "task", "result")
    # Ansible only warns of an error in a callback, so a failed task would not be reported.
    require(find("ansible.executor.task_result", "CallbackTaskResult"), *RESULT_FIELDS)
unpack_result = operator.attrgetter(*RESULT_FIELDS)


def print_event(**event):
    print("\nkonverge-event " + json.dumps(event), flush=True)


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


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = "konverge"

    def __init__(self, *args, **kwargs):
        super().__init__(*args, **kwargs)
        self._start_times = {}

    def v2_playbook_on_start(self, playbook):
        print_event(type="start", version=__version__)

    def v2_playbook_on_play_start(self, play):
        print_event(type="batch")

    def v2_playbook_on_stats(self, stats):
        print_event(type="end", **konverge_hooks.summary)

    def v2_runner_on_start(self, host, task):
        self._start_times[host.get_name()] = time.monotonic()
        self._print("started", host, task)

    def v2_runner_on_ok(self, result):
        self._print_result("ok", result)

    def v2_runner_on_failed(self, result, ignore_errors=False):
        self._print_result("ok" if ignore_errors else "failed", result)

    def v2_runner_on_unreachable(self, result):
        _, _, values = unpack_result(result)
        if not values.get("konverge_stopped"):
            self._print_result("unreachable", result)

    def _print_result(self, status, result):
        host, task, values = unpack_result(result)
        items = [values] + dictionaries(values.get("results"))
        failures = [] if status == "ok" else [values] + [item for item in items[1:] if item.get("failed")]
        keys = ("censored", "msg", "reason", "stdout", "stderr", "module_stdout", "module_stderr")
        is_debug = task.action.rpartition(".")[2] == "debug"
        printed = [item.get(task.args.get("var", "msg")) for item in items[1:] or items] if is_debug else []
        self._print(
            status,
            host,
            task,
            changed=bool(values.get("changed")),
            diffs=[diff for item in items if task.diff and item.get("changed") for diff in list_diffs(item)],
            errors=[as_text(item[key]) for item in failures for key in keys if item.get(key)],
            notes=[as_text(value).strip() for value in printed if value is not None],
        )

    def _print(self, status, host, task, **fields):
        name, now = host.get_name(), time.monotonic()
        ms = (now - self._start_times.get(name, now)) * 1000
        title = task.name or task.action
        print_event(type="task", status=status, host=name, task=title, at=task.get_path(), ms=ms, **fields)
