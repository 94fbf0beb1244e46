import { type Change, type Resource, reveal, type Script, sh } from '../../lib/index.ts';
import { planned } from '../../lib/internal.ts';
import {
  type ClusterSettings,
  classifyKubeadmFiles,
  etcdTopology,
  formatEndpoint,
  type HostRole,
  hostApiServer,
  type KubeadmState,
  kubeadmStateProbe,
  type Machine,
  stackedEtcdDataDir,
  validateKubeadmConfig,
} from '../../lib/kubernetes/internal.ts';
import type { HiddenText } from './credentials.ts';

/** The host has everything that kubeadm gives to a member of this role. `config` undefined: it exists only in a real run. */
export function kubeadmJoin(
  machine: Machine,
  role: HostRole,
  settings: ClusterSettings,
  config: HiddenText | undefined,
): Resource<KubeadmState | undefined> {
  const { timeout } = settings;
  const changes: readonly Change[] = [{ path: 'cluster', to: `${role} of ${formatEndpoint(settings)}` }];
  if (config === undefined) return planned('kubeadm-join', machine.name, changes);
  return {
    kind: 'kubeadm-join',
    id: machine.name,
    probe: kubeadmStateProbe(machine.name, hostApiServer(machine, settings), stackedEtcdDataDir(settings)),
    diff: (witness) =>
      witness !== undefined && classifyKubeadmFiles(witness.files, role, etcdTopology(settings)) === 'all'
        ? []
        : changes,
    async apply(host) {
      const stdin = Buffer.from(reveal(config).text);
      await host.run(joinScript, { stdin, what: 'kubeadm join', timeout: timeout * 2 + 60 });
    },
  };
}

// The file with the token lives in memory (/run) and not longer than kubeadm. What kubeadm prints goes to a file: if the
// connection dies, it must not be killed by a closed pipe between announcing an etcd member and starting it.
const joinScript: Script = sh`rm -rf /run/konverge-join.*
d=$(mktemp -d /run/konverge-join.XXXXXX) || exit 1
trap 'rm -rf "$d"' EXIT
trap 'exit 129' HUP; trap 'exit 130' INT; trap 'exit 143' TERM
cat >"$d/config.yaml" || exit 1
${validateKubeadmConfig}
kubeadm join --config "$d/config.yaml" >"$d/log" 2>&1 </dev/null || { code=$?; tail -n 60 "$d/log" >&2; exit $code; }`;
