# The playbooks that use plain.ts have no vars.
