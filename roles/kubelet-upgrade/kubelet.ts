import { command, type Resource, scaledTimeout, sh, waitFor } from '../../lib/index.ts';
import { type ApiServer, checkKubeletHealth, defineKubectl, nodeTemplate } from '../../lib/kubernetes/internal.ts';
import type { KubeletUpgradeVars } from './vars.ts';

type Settings = Pick<KubeletUpgradeVars, 'version' | 'ignorePreflightErrors'>;

/**
 * Exits 0 when the kubelet that runs is of this version. Its own program is asked, also when the package has put another in its place:
 * the API may be silent for a moment just then, as this kubelet may start an API server and a member of etcd anew.
 */
const runs = (version: string) => sh`pid=$(systemctl show --value -p MainPID kubelet)
[ "\${pid:-0}" -gt 0 ] || { echo 'no kubelet runs'; exit 1; }
said=$("/proc/$pid/exe" --version 2>&1)
[ "$said" = ${`Kubernetes v${version}`} ] || { echo "what runs is $said"; exit 1; }`;

/**
 * The kubelet has the configuration that the cluster keeps for this version. Before its package: flags and fields that the
 * new one no longer knows are gone when it starts.
 */
export function kubeletConfigured(name: string, { version, ignorePreflightErrors }: Settings): Resource<unknown> {
  const self: Resource<unknown> = {
    kind: 'kubelet-config',
    id: name,
    probe: { script: sh`:`, parse: () => undefined },
    // Asked for only while an older kubelet runs; which version wrote the file cannot be seen in it.
    diff: (_state, seen) => (seen.changed(self) ? [] : [{ path: 'kubelet configuration', to: `of ${version}` }]),
    async apply(host) {
      const ignored = ignorePreflightErrors.join(',');
      await host.run(sh`kubeadm upgrade node --ignore-preflight-errors ${ignored} </dev/null`, {
        what: 'kubeadm upgrade node',
      });
    },
  };
  return self;
}

/** The kubelet that runs is the one of the package; installing it restarts nothing. */
export function kubeletRuns(name: string, version: string): Resource<unknown> {
  return command(`the kubelet of ${name} runs at ${version}`, {
    changes: [{ path: 'kubelet', to: `restarted, ${version}` }],
    unless: runs(version),
    run: sh`systemctl daemon-reload && systemctl restart kubelet || exit 1
n=0
until said=$( ( ${runs(version)} ) 2>&1 ) && ${checkKubeletHealth}; do
  n=$((n + 1)); [ $n -lt ${scaledTimeout(60)} ] || { printf '%s\n' "$said" >&2; journalctl -u kubelet -n 20 --no-pager >&2; exit 1; }
  sleep 2
done`,
    timeout: 300,
  });
}

/**
 * Waits until the kubelet has run for half a minute. One of another minor version may start every container anew, and does so seconds after
 * its own start; until then the old ones, an API server among them, still pass for ready.
 */
export const kubeletTookOver = (name: string): Resource<unknown> =>
  waitFor(`the kubelet of ${name} has taken over its pods`, {
    until: sh`since=$(systemctl show --value -p ActiveEnterTimestampMonotonic kubelet)
read -r up _ </proc/uptime
[ $((\${up%%.*} - since / 1000000)) -ge 30 ] || { echo 'it has just started'; exit 1; }`,
    seconds: 120,
    fix: `look at \`journalctl -u kubelet\` on ${name}: it starts again and again`,
  });

/** Waits until the Node is Ready with a kubelet of this version, and the pods of kube-system that belong to it are. Asked on a control plane. */
export function nodeCarriesItsPods(name: string, version: string, api: ApiServer): Resource<unknown> {
  const template = `jsonpath={range .items[*]}{.metadata.name}={.status.conditions[?(@.type=="Ready")].status}={.status.phase}{"\\n"}{end}`;
  return waitFor(`Node ${name} is Ready, and so are its own pods`, {
    until: sh`${defineKubectl(api)}
node=$(k get node ${name} -o ${nodeTemplate}) || exit 1
case $node in *'|True|'*'|v${version}|'*) ;; *) echo "name, ready, address, version: $node"; exit 1 ;; esac
pods=$(k -n kube-system get pods --field-selector spec.nodeName=${name} -o ${template}) || exit 1
waiting=$(printf '%s\n' "$pods" | grep -v -e '=True=' -e '=Succeeded$' -e '^$') && { echo "not Ready: $waiting"; exit 1; }
exit 0`,
    seconds: 300,
    fix: `look at \`journalctl -u kubelet\` on ${name}, and at \`kubectl -n kube-system describe pod\` of those that are named`,
  });
}
