"""Prints each task's start and result as a line of JSON. ../../events.ts reads them."""

import json
import time

from ansible.module_utils.common.text.converters import to_text
from ansible.plugins.callback import CallbackBase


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

    def v2_runner_on_start(self, host, task):
        self._start_times[host.get_name()] = time.monotonic()
        self._print("started", host, task)

    def v2_runner_on_ok(self, result):
        self._print_result("ok", result)

    def v2_runner_on_failed(self, result, ignore_errors=False):
        self._print_result("ok" if ignore_errors else "failed", result)

    def v2_runner_on_unreachable(self, result):
        self._print_result("unreachable", result)

    def _print_result(self, status, result):
        task, values = result._task, result._result
        items = [values] + dictionaries(values.get("results"))
        failures = [] if status == "ok" else [values] + [item for item in items[1:] if item.get("failed")]
        keys = ("censored", "msg", "reason", "stdout", "stderr", "module_stdout", "module_stderr")
        is_debug = task.action.rpartition(".")[2] == "debug"
        printed = [item.get(task.args.get("var", "msg")) for item in items[1:] or items] if is_debug else []
        self._print(
            status,
            result._host,
            task,
            changed=bool(values.get("changed")),
            diffs=[diff for item in items if task.diff and item.get("changed") for diff in list_diffs(item)],
            errors=[as_text(item[key]) for item in failures for key in keys if item.get(key)],
            notes=[as_text(value).strip() for value in printed if value is not None],
        )

    def _print(self, status, host, task, **fields):
        name, now = host.get_name(), time.monotonic()
        ms = (now - self._start_times.get(name, now)) * 1000
        event = dict(fields, status=status, host=name, task=task.name or task.action, at=task.get_path(), ms=ms)
        print("\nkonverge-event " + json.dumps(event), flush=True)
