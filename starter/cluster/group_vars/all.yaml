# yaml-language-server: $schema=../node_modules/konverge/group_vars/schema.json
#
# Settings for all hosts. Everything else has a default; see node_modules/konverge/docs/reference/variables.md
# The networks and the API endpoint are chosen before the first run; see node_modules/konverge/docs/cluster-shapes.md

# The Kubernetes version selects all other component versions. Keep the quotes.
versions:
  kubernetes: "1.36.8"
