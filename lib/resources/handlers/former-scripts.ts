// Parts of probes, exactly as releases 0.11.0 and 0.12.0 had them. They are only hashed, and never run. Do not edit them:
// former-probes.ts derives the keys of stored state from their text.

import { sh } from '../../script/sh.ts';

/** Preceded kube/api/rollout.sh. The arguments are shell code. */
export const restoreRolloutCheck = (namespace: string, workloads: string): string =>
  rolloutCheck.text.replace('WORKLOADS', () => workloads).replace('NAMESPACE', () => namespace);

const rolloutCheck = sh`# Each Node that is down can hold one pod, but one pod must always run.
is_enough() { [ "$1" -gt 0 ] && [ "$1" -le "\${desired:-0}" ] && [ $(($1 + down)) -ge "$desired" ]; }
is_rolled_out() {
  while IFS=, read -r workload generation observed desired updated available replicas; do
    [ "$workload" = "$1" ] || continue
    # The counts describe the previous generation until the new one is observed.
    [ "$generation" != "$observed" ] || steps=$((steps + \${updated:-0} + \${available:-0}))
    # The available pods of a Deployment include its old ones.
    old=$((\${replicas:-\${updated:-0}} - \${updated:-0}))
    if [ "$generation" = "$observed" ] && [ $old -eq 0 ]; then
      [ "\${workload%%/*} $desired" != 'Deployment 0' ] || return 0
      is_enough "\${updated:-0}" && is_enough "\${available:-0}" && return
    fi
    echo "$workload: generation $generation, observed $observed; desired \${desired:-0}, updated \${updated:-0}, available \${available:-0}, old $old"
    return 1
  done
  echo "$1 not found in namespace" NAMESPACE
  return 1
}
code=0 steps=0
for name in WORKLOADS; do
  is_rolled_out "$name" <<END || code=1
$rows
END
done
progress $steps
exit $code`;
