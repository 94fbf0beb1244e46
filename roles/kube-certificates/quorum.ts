import { type Probe, type Script, scaledTimeout, sh } from '../../lib/index.ts';

/**
 * Whether the member that is asked has a quorum behind it. It is given half a minute: an election may be under way, and a wrong no would
 * restart every member at once. `etcdctl` defines `e`.
 */
export const quorumProbe = (etcdctl: Script): Probe<boolean> => ({
  script: sh`${etcdctl}
seconds=${scaledTimeout(6)} n=0
until e endpoint health >/dev/null 2>&1; do
  n=$((n + 1)); [ $n -lt 5 ] || exit 0
  sleep 1
done
echo yes`,
  parse: (out) => out.toString('utf8').trim() === 'yes',
});
