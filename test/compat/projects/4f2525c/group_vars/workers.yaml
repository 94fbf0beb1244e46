# yaml-language-server: $schema=./schema.json
#
# What is true of the workers. Nothing yet; for example:

# sysctl:
#   vm.max_map_count: 524288
