"""Describes how a loaded playbook uses some roles, and what those roles need. ../outline.ts reads the result."""

import datetime
import math
import os
from collections.abc import Mapping

import jinja2
import jinja2.meta
from jinja2 import nodes

from konverge_hooks import list_names_of_role, list_role_names
from konverge_internals import find

Block = find("ansible.playbook.block", "Block")
IncludeRole = find("ansible.playbook.role_include", "IncludeRole")
Role = find("ansible.playbook.role", "Role")
RoleInclude = find("ansible.playbook.role.include", "RoleInclude")


def list_tasks(entries):
    for entry in entries:
        if isinstance(entry, Block):
            yield from list_tasks([*entry.block, *entry.rescue, *entry.always])
        elif not entry.implicit:
            yield entry


def as_texts(value):
    if isinstance(value, (list, tuple)):
        return [text for item in value for text in as_texts(item)]
    return [] if value is None else [str(value)]


def as_tags(value):
    return [tag.strip() for text in as_texts(value) for tag in text.split(",")]


def load_role(name, play):
    include = RoleInclude.load(name, play=play, variable_manager=play.get_variable_manager(), loader=play.get_loader())
    return Role.load(include, play)


def describe_use(play, sources, tags, conditions):
    """`sources` are the roles and tasks whose keywords the role's tasks inherit."""
    variables = play.get_variable_manager()
    names = {name for source in sources for name in [*source.vars, *getattr(source, "_role_params", ())]}
    return {
        "play": str(play.get_name()),
        "pattern": ",".join(as_texts(play.hosts)),
        "hosts": [host.name for host in variables._inventory.get_hosts(play.hosts)],
        "serial": as_texts(play.serial),
        "tags": list(dict.fromkeys(as_tags(tags))),
        "conditions": list(dict.fromkeys(as_texts(conditions))),
        "vars": sorted(map(str, names)),
    }


def describe_static_use(task, play):
    """For `roles`, a dependency or `import_role`."""
    role, importer = task._role, task
    while importer is not None and importer._role is role:
        importer = importer._parent
    sources = [*(task.get_dep_chain() or []), role, *([] if importer is None else [importer])]
    tags = [play.tags, *(source.tags for source in sources)]
    return describe_use(play, sources, tags, [source.when for source in sources])


def describe_dynamic_use(task, play):
    """The tasks of `include_role` inherit only `apply`, and the tags of what surrounds the include."""
    tags = [task._parent.tags, (task.args.get("apply") or {}).get("tags")]
    return {**describe_use(play, [task], tags, task.when), "includeTags": as_tags(task.tags)}


def enter(play, playbook):
    """Roles are searched beside the playbook that has the play."""
    play.get_loader().set_basedir(play._included_path or playbook._basedir)


def describe_role(name, playbook, settings):
    role, uses, position, remaining = None, [], None, 0
    for play in playbook.get_plays():
        enter(play, playbook)
        for task in list_tasks(play.compile()):
            use = None
            if task._role is not None and name in list_names_of_role(task._role):
                role, use = task._role, describe_static_use(task, play)
            elif isinstance(task, IncludeRole) and name in (task._role_name, os.path.basename(task._role_name)):
                role, use = load_role(task._role_name, play), describe_dynamic_use(task, play)
            elif not {name, *settings["without"]}.intersection(list_role_names(task)):
                remaining += 1
            if use is not None and use not in uses:
                uses.append(use)
                position = remaining if position is None else position
    # A file that is included at run time may use it.
    role = role or load_role(name, playbook.get_plays()[0])
    return {
        "name": name,
        "path": role.get_role_path(),
        "uses": uses,
        "tasksBefore": position or 0,
        "tasksAfter": remaining - (position or 0),
        **(describe_contents(role) if settings["outline"]["withContents"] else {}),
    }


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


def describe_defaults(role):
    files = list_files(os.path.join(role.get_role_path(), "defaults"))
    has_vault = any(read_text(path).startswith("$ANSIBLE_VAULT") for path in files)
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
    try:
        return {"path": path, "reads": [found for text in texts for found in list_var_paths(text)]}
    except jinja2.TemplateError as error:
        return {"path": path, "reads": [], "problem": str(error)}


def describe_templates(folder):
    in_files = [path for path in list_files(os.path.join(folder, "files")) if path.endswith(".j2")]
    paths = list_files(os.path.join(folder, "templates")) + in_files
    return [describe_reads(os.path.relpath(path, folder), [read_text(path)]) for path in paths]


def list_strings(value):
    if isinstance(value, (dict, list)):
        return [text for item in (value.values() if isinstance(value, dict) else value) for text in list_strings(item)]
    return [value] if isinstance(value, str) else []


def describe_contents(role):
    defaults = list(describe_defaults(role))
    return {
        "defaults": defaults,
        "ownVars": list(map(str, role._role_vars)),
        "dependencies": [dependency.get_name() for dependency in role.get_direct_dependencies()],
        "templates": [
            *describe_templates(role.get_role_path()),
            describe_reads("defaults", list_strings([default.get("value") for default in defaults])),
        ],
    }
