"""Describes how a loaded playbook uses some roles and tags. ../outline.ts reads the result."""

import os
import re

from ansible import constants
from ansible.module_utils.parsing.convert_bool import boolean

from konverge_hooks import SETTINGS, list_names_of_role, list_role_names
from konverge_internals import find
from konverge_role_vars import describe_contents, list_host_vars

Block = find("ansible.playbook.block", "Block")
IncludeRole = find("ansible.playbook.role_include", "IncludeRole")
Role = find("ansible.playbook.role", "Role")
RoleInclude = find("ansible.playbook.role.include", "RoleInclude")
TaskInclude = find("ansible.playbook.task_include", "TaskInclude")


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


def list_keywords(source):
    """Yields each keyword that a play, role, block or task sets itself. Only a short value is given, as others may be secret."""
    blank = type(source)()
    for name in source.fattributes:
        value = vars(source).get("_" + name)
        # An unset keyword holds the class Sentinel.
        if value is None or isinstance(value, type) or value in ([], {}):
            continue
        # A role does not keep its YAML. There, `become: false` may override the play.
        written = source.get_ds()
        if isinstance(written, dict):
            is_set = name in written
        else:
            is_set = name == "become" or value != getattr(blank, name)
        if is_set:
            is_short = isinstance(value, (int, float)) or (isinstance(value, str) and len(value) < 80)
            yield {"name": name, **({"value": value} if is_short else {})}
        elif name == "loop_with":
            yield {"name": "with_%s" % value}


def list_parents(task):
    while task is not None:
        yield task
        task = task._parent


def runs_as_root(play):
    return all(
        boolean(own.get("ansible_become", play.become), strict=False) or own.get("ansible_user", play.remote_user) == "root"
        for own in list_host_vars(play)
    )


def describe_keywords(play, sources):
    includes = [source for source in sources if isinstance(source, IncludeRole)]
    arguments = [{"name": name} for task in includes for name in task.args if name not in ("name", "role")]
    # ansible.cfg can set this for all plays.
    configured = [{"name": "any_errors_fatal", "value": True}] if play.any_errors_fatal is True else []
    return {
        "playKeywords": [*list_keywords(play), *configured],
        "entryKeywords": [keyword for source in sources for keyword in list_keywords(source)] + arguments,
        "isRoot": runs_as_root(play),
    }


def describe_use(play, sources, tags, conditions):
    """`sources` are the roles, blocks and tasks whose keywords the role's tasks inherit."""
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
        **(describe_keywords(play, sources) if SETTINGS["outline"]["withContents"] else {}),
    }


def describe_static_use(task, play):
    """For `roles`, a dependency or `import_role`."""
    role, importer = task._role, task
    while importer is not None and importer._role is role:
        importer = importer._parent
    sources = [*(task.get_dep_chain() or []), role, *list_parents(importer)]
    tags = [play.tags, *(source.tags for source in sources)]
    return describe_use(play, sources, tags, [source.when for source in sources])


def describe_dynamic_use(task, play):
    """The tasks of `include_role` inherit only `apply`, and the tags of what surrounds the include."""
    tags = [task._parent.tags, (task.args.get("apply") or {}).get("tags")]
    sources = [*(task.get_dep_chain() or []), *list_parents(task)]
    return {**describe_use(play, sources, tags, task.when), "includeTags": as_tags(task.tags)}


def enter(play, playbook):
    """Roles are searched beside the playbook that has the play."""
    play.get_loader().set_basedir(play._included_path or playbook._basedir)


def describe_role(name, playbook, settings):
    role, uses, position, remaining = None, [], None, 0
    own_plays, other_tasks = [], []
    for play in playbook.get_plays():
        enter(play, playbook)
        if settings["outline"]["withContents"]:
            # The result is kept, and depends on the directory.
            list_host_vars(play)
        for task in list_tasks(play.compile()):
            use = None
            if task._role is not None and name in list_names_of_role(task._role):
                role, use = task._role, describe_static_use(task, play)
            elif isinstance(task, IncludeRole) and name in (task._role_name, os.path.basename(task._role_name)):
                role, use = load_role(task._role_name, play), describe_dynamic_use(task, play)
            else:
                other_tasks.append(task)
                if not {name, *settings["without"]}.intersection(list_role_names(task)):
                    remaining += 1
            if use is not None and play not in own_plays:
                own_plays.append(play)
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
        **(describe_contents(role, own_plays, playbook.get_plays(), other_tasks) if settings["outline"]["withContents"] else {}),
    }


def read_yaml_files(folder):
    for parent, children, names in os.walk(folder):
        children[:] = [name for name in children if not name.startswith(".") and name != "node_modules"]
        # A role is often a link. Links elsewhere could form a loop.
        if os.path.basename(parent) == "roles":
            links = [os.path.join(parent, name) for name in children if os.path.islink(os.path.join(parent, name))]
            for link in links:
                yield from read_yaml_files(os.path.join(link, "tasks"))
        for path in (os.path.join(parent, name) for name in names if name.endswith((".yml", ".yaml"))):
            if os.path.isfile(path) and os.access(path, os.R_OK):
                with open(path, encoding="utf-8", errors="replace") as file:
                    yield file.read()


def find_unknown_tags(tags, playbook):
    known, folders, has_includes = set(), {os.getcwd(), playbook._basedir}, False
    for play in playbook.get_plays():
        enter(play, playbook)
        known.update(as_tags(play.tags))
        folders.add(play._included_path or playbook._basedir)
        for task in list_tasks(play.compile()):
            # A plugin may tag each role with its name.
            known.update(as_tags(task.tags), list_role_names(task))
            has_includes = has_includes or isinstance(task, TaskInclude)
            if task._role is not None:
                folders.add(task._role.get_role_path())
    if any("{{" in tag for tag in known):
        return []

    unknown = [tag for tag in tags if tag not in known]
    if unknown and has_includes:
        # Ansible loads an included file only when it gets there, so any file that has the word may have the tag.
        for folder in folders.union(constants.DEFAULT_ROLES_PATH, constants.COLLECTIONS_PATHS):
            for text in read_yaml_files(folder):
                unknown = [tag for tag in unknown if not re.search(r"(?<![\w-])%s(?![\w-])" % re.escape(tag), text)]
    return unknown
