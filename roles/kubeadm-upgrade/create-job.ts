// kubeadm's preflight check CreateJob runs a pod and allows it 15 s, which a slow image pull or a full cluster can exceed.

import { type ApiServer, defineKubectl } from '../../kube/api/kubectl.ts';
import { type Script, sh } from '../../lib/index.ts';

/** Carries the cause from kubeadm's preflight phase to the end of the upgrade, which may be another script. */
const causeFile = '/run/konverge-upgrade.ignored';
const prefix = 'ignored CreateJob: ';

const eventRows = 'jsonpath={range .items[*]}{.involvedObject.name}: {.reason}: {.message}{"\\n"}{end}';

/**
 * Defines `excuse_create_job LOG`, which reads why the check has failed. It fails with the cause if a webhook cannot be
 * called, because the upgraded pods would then be rejected too. Otherwise it records the cause for `printIgnoredChecks`.
 */
export const defineExcuseCreateJob = (api: ApiServer): Script => sh`excuse_create_job() (
  ${defineKubectl(api)}
  error=$(grep 'ERROR CreateJob' "$1" | tail -n 1 | sed 's/.*ERROR CreateJob]: *//')
  event=$(k -n kube-system get events --field-selector type=Warning --sort-by .metadata.creationTimestamp -o ${eventRows} 2>/dev/null |
    grep '^upgrade-health-check' | tail -n 1)
  cause="$error\${event:+; newest warning: $event}"
  case $cause in
    *'failed calling webhook'*) printf '[ERROR CreateJob]: %s\n' "$cause" >&2; exit 1 ;;
  esac
  printf '%s%s\n' ${prefix} "$cause" >${causeFile}
)`;

export const printIgnoredChecks: Script = sh`[ ! -f ${causeFile} ] || { cat ${causeFile}; rm -f ${causeFile}; }`;

/** Returns a note for each line of `printIgnoredChecks` in the output. */
export const parseIgnoredChecks = (stdout: Buffer): readonly string[] =>
  stdout
    .toString('utf8')
    .split('\n')
    .filter((line) => line.startsWith(prefix))
    .map((line) => `kubeadm's check CreateJob failed three times and was ignored: ${line.slice(prefix.length)}`);
