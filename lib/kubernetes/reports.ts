import { type Probe, sh } from '../index.ts';
import { type ApiServer, defineKubectl } from './kubectl.ts';

/**
 * Whether a kubelet reports as this Node: it renews the Node's lease four times in the time that the lease names, which is how long
 * this takes to say no. The Node itself says so a minute late, and later where a backup was restored.
 * Source: https://kubernetes.io/docs/concepts/architecture/leases/#node-heart-beats
 */
export const kubeletHeartbeatProbe = (name: string, via: ApiServer): Probe<boolean> => ({
  script: sh`${defineKubectl(via)}
lease() {
  k -n kube-node-lease get lease ${name} --ignore-not-found -o 'jsonpath={.spec.renewTime} {.spec.leaseDurationSeconds}'
}
first=$(lease) || exit 1
left=\${first##* }
while [ "\${left:-0}" -gt 0 ]; do
  sleep 5
  left=$((left - 5))
  now=$(lease) || exit 1
  [ "$now" = "$first" ] || { echo yes; exit 0; }
done`,
  parse: (out) => out.toString('utf8').trim() === 'yes',
});
