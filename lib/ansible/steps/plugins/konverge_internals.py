"""Finds the parts of Ansible that are not in its plugin interfaces, and refuses a version that lacks one."""

import importlib

from ansible.errors import AnsibleError
from ansible.release import __version__


def refuse(name):
    raise AnsibleError(
        "konverge cannot run this step with ansible-core %s, which has no %s. No task has run. "
        "Install ansible-core 2.17 to 2.20, or update konverge." % (__version__, name)
    ) from None


def find(module, name):
    """Returns a class of one of Ansible's modules."""
    try:
        return getattr(importlib.import_module(module), name)
    except (ImportError, AttributeError):
        return refuse("%s.%s" % (module, name))


def require(owner, *names):
    """Checks the attributes of a class or an instance."""
    for name in names:
        if not hasattr(owner, name):
            refuse("%s.%s" % ((owner if isinstance(owner, type) else type(owner)).__name__, name))


def wrap(owner, name, wrapper):
    """Replaces a method with a function whose first argument is the original."""
    require(owner, name)
    original = getattr(owner, name)
    setattr(owner, name, lambda *args, **kwargs: wrapper(original, *args, **kwargs))
