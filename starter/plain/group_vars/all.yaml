# Settings for all hosts. GROUP.yaml overrides them for a group, and ../host_vars/HOST.yaml for one host.

base:
  contact: ops@example.com
  packages: [] # for example [rsync, tmux]
