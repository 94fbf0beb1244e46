# shellcheck shell=sh
# Checks the rollout of DaemonSets and Deployments, for `waitForRollout` in waits.ts.
#
# The caller defines this function:
#   progress STEPS   Reports how many steps of the rollouts are finished.

# check_rollouts ROWS DOWN_NODES NAMESPACE WORKLOAD...
# Succeeds if each workload, given as KIND/NAME, is rolled out, and prints the state of those that are not. ROWS has the
# `replicaFields` of each workload in the namespace. DOWN_NODES is the number of Nodes whose pods need not be ready.
check_rollouts() {
  local rows="$1" down_nodes="$2" namespace="$3" steps=0 status=0 workload
  shift 3
  for workload; do
    is_rolled_out "$workload" <<END || status=1
$rows
END
  done
  progress "$steps"
  return "$status"
}

# is_rolled_out WORKLOAD
# Reads the rows from stdin, and adds the workload's finished steps to the caller's `steps`.
is_rolled_out() {
  local name generation observed desired updated available replicas old
  while IFS=, read -r name generation observed desired updated available replicas; do
    [ "$name" = "$1" ] || continue

    # The API omits a count of zero.
    updated=${updated:-0}
    available=${available:-0}

    # The available pods of a Deployment include its old ones.
    old=$((${replicas:-$updated} - updated))

    # The counts describe the previous generation until the new one is observed.
    if [ "$generation" = "$observed" ]; then
      steps=$((steps + updated + available))
      if [ "$old" -eq 0 ]; then
        # A Deployment that is scaled to zero has no pods to wait for.
        [ "${name%%/*} $desired" != 'Deployment 0' ] || return 0
        is_enough "$updated" "${desired:-0}" && is_enough "$available" "${desired:-0}" && return 0
      fi
    fi

    echo "$name: generation $generation, observed $observed; desired ${desired:-0}, updated $updated, available $available, old $old"
    return 1
  done
  echo "$1 not found in namespace $namespace"
  return 1
}

# is_enough PODS DESIRED
# Each Node that is down can hold one pod, but one pod must always run.
is_enough() {
  local pods="$1" desired="$2"
  [ "$pods" -gt 0 ] && [ "$pods" -le "$desired" ] && [ $((pods + down_nodes)) -ge "$desired" ]
}
