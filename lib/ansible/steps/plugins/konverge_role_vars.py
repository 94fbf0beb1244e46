"""Finds the vars that a role reads, and where Ansible gets their values. It evaluates none, so no lookup runs."""

import datetime
import functools
import math
import os
import re
from collections.abc import Mapping

import jinja2
import jinja2.meta
from ansible import constants
from ansible.errors import AnsibleError
from jinja2 import nodes


class Encrypted(Exception):
    """A value from a vault must not be copied to a source file."""


def as_data(value):
    if isinstance(value, Mapping):
        return {str(key): as_data(item) for key, item in value.items()}
    if isinstance(value, (list, tuple)):
        return [as_data(item) for item in value]
    if value is None or isinstance(value, (str, int)) or (isinstance(value, float) and math.isfinite(value)):
        return value
    if isinstance(value, (float, datetime.date)):
        return str(value)
    raise Encrypted()


def list_files(folder):
    return sorted(os.path.join(parent, name) for parent, _, names in os.walk(folder) for name in names)


def read_text(path):
    with open(path, encoding="utf-8", errors="replace") as file:
        return file.read()


def is_vault(path):
    return read_text(path).startswith("$ANSIBLE_VAULT")


def describe_defaults(role):
    files = list_files(os.path.join(role.get_role_path(), "defaults"))
    has_vault = any(map(is_vault, files))
    for name, value in role._default_vars.items():
        try:
            yield {"name": str(name), **({"isEncrypted": True} if has_vault else {"value": as_data(value)})}
        except Encrypted:
            yield {"name": str(name), "isEncrypted": True}


class AnyFunction(dict):
    """Jinja looks up filters and tests even to list vars."""

    def get(self, _name, _default=None):
        return lambda *_args, **_kwargs: None


def list_var_paths(text):
    """Returns ['app', 'port'] for `{{ app.port }}`, if the template does not define `app` itself."""
    environment = jinja2.Environment(extensions=["jinja2.ext.do", "jinja2.ext.loopcontrols"], optimized=False)
    environment.filters = environment.tests = AnyFunction()
    tree = environment.parse(text)
    names = jinja2.meta.find_undeclared_variables(tree)
    methods = {id(call.node) for call in tree.find_all(nodes.Call)}

    def path_of(node):
        if isinstance(node, nodes.Name):
            return [node.name] if node.name in names and id(node) not in methods else None
        if isinstance(node, nodes.Getattr) and id(node) not in methods:
            key = node.attr
        elif isinstance(node, nodes.Getitem) and isinstance(getattr(node.arg, "value", None), str):
            key = node.arg.value
        else:
            return None
        parent = path_of(node.node)
        return parent and [*parent, key]

    return list(filter(None, map(path_of, tree.find_all((nodes.Name, nodes.Getattr, nodes.Getitem)))))


def describe_reads(path, texts):
    result = {"path": path, "reads": []}
    for text in texts:
        try:
            result["reads"].extend(list_var_paths(text) if "{" in text else [])
        except jinja2.TemplateError as error:
            result["problem"] = str(error)
    return result


def describe_templates(folder):
    in_files = [path for path in list_files(os.path.join(folder, "files")) if path.endswith(".j2")]
    paths = list_files(os.path.join(folder, "templates")) + in_files
    return [describe_reads(os.path.relpath(path, folder), [read_text(path)]) for path in paths]


def list_strings(value):
    if isinstance(value, (Mapping, list)):
        return [text for item in (value.values() if isinstance(value, Mapping) else value) for text in list_strings(item)]
    return [value] if isinstance(value, str) else []


def list_entries(value):
    """Yields the keys and values of the maps at any depth. A module's key loses its collection."""
    if isinstance(value, Mapping):
        yield from ((str(key).rpartition(".")[2], item) for key, item in value.items())
    if isinstance(value, (Mapping, list)):
        for item in value.values() if isinstance(value, Mapping) else value:
            yield from list_entries(item)


def load_files(role, folder):
    """Yields the path in the role and the data of each YAML file. Ansible reports a broken one if it ever uses it."""
    for path in list_files(os.path.join(role.get_role_path(), folder)):
        if re.search(r"/main$|\.(ya?ml|json)$", path):
            try:
                yield os.path.relpath(path, role.get_role_path()), role.get_loader().load_from_file(path)
            except AnsibleError:
                continue


def list_task_templates(tasks):
    """Conditions are expressions without braces."""
    bare = [value for key, value in list_entries(tasks) if key in ("when", "changed_when", "failed_when", "until", "that")]
    return [*list_strings(tasks), *("{{ %s }}" % text for text in list_strings(bare) if "{{" not in text)]


def list_task_names(tasks):
    """Yields the names that only the tasks themselves can give a value."""
    for key, value in list_entries(tasks):
        if key in ("register", "loop_var", "index_var") and isinstance(value, str):
            yield value


@functools.cache
def list_host_vars(play):
    """Returns the unevaluated vars of each host of the play."""
    variables = play.get_variable_manager()
    found = [variables.get_vars(play=play, host=host) for host in variables._inventory.get_hosts(play.hosts)]
    # Reading `hostvars` would evaluate its values.
    return [{name: own[name] for name in own if name not in ("hostvars", "vars")} for own in found]


def list_indirect_names(names, host_vars):
    """Returns `names`, and the names that their values read."""
    found = list(names)
    for name in found:
        texts = {text for own in host_vars for text in list_strings(own.get(name)) if "{" in text}
        found.extend(sorted({path[0] for path in describe_reads("", texts)["reads"]}.difference(found)))
    return found


def list_related_roles(role, play):
    """Returns the roles whose defaults and vars `role` sees, in rising precedence."""
    public = [other for other in play.get_roles() if getattr(other, "public", True) is not False]
    related = [found for other in [*public, role] for found in [*other.get_all_dependencies(), other]]
    return [other for other in related if other.get_role_path() != role.get_role_path()]


def list_other_defaults(role, plays, names):
    """Returns the defaults that other roles supply for these names."""
    found = {
        default["name"]: {**default, "role": other.get_name()}
        for play in plays
        for other in list_related_roles(role, play)
        for default in describe_defaults(other)
    }
    return [found[name] for name in names if name in found]


def list_other_sources(role, own_plays, plays, other_tasks):
    """Yields a name and a place for each value that the port and the original may not share."""
    for _, data in load_files(role, "vars"):
        yield from ((name, "a file in vars/ sets it") for name in (data if isinstance(data, Mapping) else ()))
    for play in own_plays:
        for other in list_related_roles(role, play):
            for _, data in load_files(other, "vars"):
                place = "a file in vars/ of the role %s sets it" % other.get_name()
                yield from ((name, place) for name in (data if isinstance(data, Mapping) else ()))
        own_vars = {own["inventory_hostname"]: own for own in list_host_vars(play)}
        for other in plays:
            if other is not play and (other.vars or other.vars_files):
                place = "the play '%s' sets it, and the port gets the vars of all plays of its host" % other.get_name()
                yield from ((name, place) for name in list_differing_names(other, own_vars))
    for task in other_tasks:
        names = [task.register, *(task.args if task.action.endswith("set_fact") else ())]
        yield from ((name, "the task '%s' sets it" % task.get_name()) for name in names if isinstance(name, str))


def list_differing_names(play, own_vars):
    """Yields the vars that the play itself gives another value than `own_vars` has for the same host."""
    roles = [found for role in play.get_roles() for found in [*role.get_all_dependencies(), role]]
    layers = [layer for role in roles for layer in (role._default_vars, role._role_vars)]
    for theirs in list_host_vars(play):
        own = own_vars.get(theirs["inventory_hostname"])
        if own is None:
            continue
        for name in theirs if play.vars_files else play.vars:
            is_of_role = name not in play.vars and any(name in layer and layer[name] is theirs[name] for layer in layers)
            if not is_of_role and as_comparable(own.get(name)) != as_comparable(theirs[name]):
                yield name


def as_comparable(value):
    try:
        return as_data(value)
    except Encrypted:
        return Encrypted


def as_sample(value):
    """Returns a value of the same type, without its content."""
    if isinstance(value, dict):
        return {}
    if isinstance(value, list):
        return [as_sample(item) for item in value]
    return next((kind() for kind in (bool, int, float, str) if isinstance(value, kind)), None)


def has_jinja(value):
    return any(re.search(r"\{[{%]", text) for text in list_strings(value))


SPEC_SAMPLES = {"str": "", "path": "", "int": 0, "float": 0, "bool": False, "dict": {}}


def list_samples(name, role, host_vars):
    """Covers vars plugins and `argument_specs`. konverge evaluates the values with Jinja itself."""
    values = [as_comparable(own[name]) for own in [*host_vars, role._role_params, role.vars] if name in own]
    samples = [as_sample(value) for value in values if value is not Encrypted and not has_jinja(value)]
    spec = ((role._get_role_argspecs().get("main") or {}).get("options") or {}).get(name) or {}
    if spec.get("type") == "list":
        samples.append([SPEC_SAMPLES[spec["elements"]]] if spec.get("elements") in SPEC_SAMPLES else [])
    elif spec.get("type") in SPEC_SAMPLES:
        samples.append(SPEC_SAMPLES[spec["type"]])
    return list({repr(sample): sample for sample in samples}.values())


def describe_contents(role, own_plays, plays, other_tasks):
    defaults = {default["name"]: default for default in describe_defaults(role)}
    task_files = [*load_files(role, "tasks"), *load_files(role, "handlers")]
    # What looks like Jinja in a vault may be part of a password.
    vars_files = [(path, data) for path, data in load_files(role, "vars") if not is_vault(os.path.join(role.get_role_path(), path))]
    templates = [
        *describe_templates(role.get_role_path()),
        *(describe_reads(path, list_task_templates(tasks)) for path, tasks in task_files),
        *(describe_reads(path, list_strings(data)) for path, data in vars_files),
        describe_reads("defaults", list_strings([default.get("value") for default in defaults.values()])),
    ]
    host_vars = [own for play in own_plays for own in list_host_vars(play)]
    direct = dict.fromkeys([*defaults, *(path[0] for template in templates for path in template["reads"])])
    names = list_indirect_names(direct, host_vars)
    own_vars = [*map(str, role._role_vars), *list_task_names([tasks for _, tasks in task_files])]
    unset = [name for name in names if name not in defaults and name not in own_vars]
    sources = list(list_other_sources(role, own_plays, plays, other_tasks))
    if constants.DEFAULT_HASH_BEHAVIOUR == "merge":
        maps = [name for name, default in defaults.items() if isinstance(default.get("value"), dict)]
        sources.extend((name, "hash_behaviour merges the inventory's map into the default") for name in maps)
    return {
        "defaults": [*defaults.values(), *list_other_defaults(role, own_plays or plays[:1], unset)],
        "ownVars": own_vars,
        "otherSources": [{"name": name, "place": place} for name, place in dict.fromkeys(sources) if name in names],
        "samples": {name: list_samples(name, role, host_vars) for name in names},
        "dependencies": [dependency.get_name() for dependency in role.get_direct_dependencies()],
        "templates": templates,
    }
