"""Prints what ansible-core reads from each inventory on stdin. It contacts no host and runs only local lookups."""

import json
import os
import sys

from ansible.plugins.loader import become_loader, connection_loader, init_plugin_loader, lookup_loader

init_plugin_loader()

from ansible import constants
from ansible.inventory import group
from ansible.inventory.manager import InventoryManager
from ansible.parsing import vault
from ansible.parsing.dataloader import DataLoader
from ansible.playbook.play_context import PlayContext
from ansible.template import Templar
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager

SECRETS = [('default', vault.VaultSecret(b'sesame'))]
if hasattr(vault, 'VaultSecretsContext'):
    vault.VaultSecretsContext.initialize(vault.VaultSecretsContext(SECRETS))


class OrderedSet(dict):
    """Ansible walks each level of groups in a set, whose order depends on memory addresses. This selects one order."""

    def __init__(self, items=()):
        self.update(items)

    def add(self, item):
        self[item] = None

    def update(self, items):
        for item in items:
            self.add(item)

    def difference_update(self, items):
        for item in items:
            self.pop(item, None)


group.set = OrderedSet

refused_lookups = []
load_lookup = lookup_loader.get


def load_local_lookup(name, *args, **kwargs):
    if name.removeprefix('ansible.builtin.') in ('env', 'file', 'template', 'vars'):
        return load_lookup(name, *args, **kwargs)
    refused_lookups.append(name)
    raise RuntimeError('only local lookups run')


lookup_loader.get = load_local_lookup


def attempt(action):
    refused_lookups.clear()
    try:
        result = {'value': json.loads(json.dumps(action(), default=str))}
    except Exception as error:
        result = {'error': str(error)}
    return {'error': 'a lookup was not run', 'lookup': refused_lookups[0]} if refused_lookups else result


def configure(plugin, kind, variables, templar):
    names = constants.config.get_plugin_vars(kind, plugin._load_name)
    plugin.set_options(var_options={name: templar.template(variables[name]) for name in names if name in variables})


def read_connection(variables, templar):
    """Also adds the connection vars that a task has."""
    ssh = connection_loader.get('ssh', PlayContext())
    configure(ssh, 'connection', variables, templar)
    ssh.update_vars(variables)
    context = PlayContext()
    context.remote_addr, context.remote_user, context.port = map(ssh.get_option, ('host', 'remote_user', 'port'))
    context.update_vars(variables)
    sudo = become_loader.get('sudo')
    configure(sudo, 'become', variables, templar)
    options = {name: ssh.get_option(name) for name in ('host', 'port', 'remote_user', 'private_key_file', 'password')}
    return {**options, 'become_pass': sudo.get_option('become_pass'), 'connection': templar.template(variables['ansible_connection'])}


def read(folder, paths, playbooks='.', sample=None):
    os.chdir(folder)
    loader = DataLoader()
    loader.set_basedir(os.path.normpath(os.path.join(folder, playbooks)))
    loader.set_vault_secrets(SECRETS)
    inventory = InventoryManager(loader, [os.path.join(folder, path) for path in paths])
    manager = VariableManager(loader, inventory)
    HostVars(inventory, manager, loader)
    hosts = {}
    for host in inventory.get_hosts():
        variables = manager.get_vars(host=host)
        names = [name for name in variables if name not in MAGIC] if sample is None or host.name in sample else []
        templar = Templar(loader, variables)
        connection = attempt(lambda: read_connection(variables, templar))
        templar.available_variables = variables
        values = {name: attempt(lambda: templar.template(variables[name])) for name in names}
        hosts[host.name] = {'connection': connection, 'vars': values}
    return {'groups': inventory.get_groups_dict(), 'hosts': hosts}


MAGIC = """ansible_check_mode ansible_config_file ansible_diff_mode ansible_facts ansible_forks ansible_inventory_sources
ansible_playbook_python ansible_run_tags ansible_skip_tags ansible_verbosity ansible_version group_names groups hostvars
inventory_dir inventory_file inventory_hostname inventory_hostname_short omit playbook_dir vars""".split()


def try_read(request):
    try:
        return read(**request)
    except Exception as error:
        return {'error': str(error)}


print(json.dumps([try_read(request) for request in json.load(sys.stdin)]))
