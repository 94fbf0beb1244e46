# yaml-language-server: $schema=./schema.json
#
# Vars for the workers. For example:

# sysctl:
#   vm.max_map_count: 524288
