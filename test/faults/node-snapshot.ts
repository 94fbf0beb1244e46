import { z } from 'zod';
import { kubectlIn } from '../e2e/cluster.ts';
import { ssh } from '../e2e/site.ts';
import type { ContainerName } from '../lab/layout.ts';

/** Describes a cluster of one machine as lines that are equal for equal states. It does not use konverge. */

const hostScript = (password: string): string => String.raw`
label() { sed "s|^|$1 |"; }
folders='/etc /usr/local /opt/cni /root /home /srv'
kubelet=$(find /var/lib/kubelet -maxdepth 1 -type f ! -name '*_state' ! -name '.[0-9]*'; find /var/lib/kubelet/pki ! -type d)
# Backups, caches, and the certificate whose names follow below.
ignored='~ |/konverge-replaced/|\.old |/\.(kube/cache|cache)/|/ld\.so\.cache |/pki/apiserver\.(crt|key) '
{
  find $folders $kubelet ! -type d ! -empty -printf '%p mode %m %u %l\n'
  find $folders $kubelet -type f -size -1024k ! -empty ! -name '*.yaml' -exec sha256sum {} + | awk '{ print $2, $1 }'
  # kubeadm and konverge indent lists differently.
  find $folders $kubelet -type f -name '*.yaml' -exec awk '{ $1 = $1; print FILENAME, $0 }' {} +
  find /var/log -name 'audit*.log' -printf '%p exists\n'
} 2>/dev/null | grep -Ev "$ignored" | label file
grep -rlsE "${password}|$(printf %s robot:${password} | base64)" /etc /root /home /var/lib/konverge /var/lib/kubelet/*.* | label password
dpkg-query -W -f '$'{Package}'\n' | label package
ctr -n k8s.io images ls -q | grep -v sha256: | label image
systemctl list-unit-files --no-legend --state enabled | awk '{ print $1, "enabled" }' | label unit
# These units end by themselves, such as the one that watches haproxy's old process after a reload.
systemctl list-units --no-legend --plain --type service,timer --state running,waiting,failed |
  awk '$1 !~ /^(user@|systemd-|packagekit|polkit)|haproxy-watch-/ { print $1, $3 }' | label unit
# Ephemeral ports differ with each start.
ss -Hlntup | awk '{ n = split($5, part, ":"); split($7, name, "\""); if (part[n] < 32768) print $1, $5, name[2] }' | label listener
for name in containerd buildkitd kubelet etcd kube-apiserver kube-controller kube-scheduler kube-proxy; do
  for pid in $(pgrep -x $name); do
    { cat /proc/$pid/cmdline /proc/$pid/environ | tr '\0' '\n'; grep -E 'open files|core file' /proc/$pid/limits; } |
      grep -Ev '^(INVOCATION_ID|JOURNAL_STREAM|SYSTEMD_EXEC_PID)=|_(PORT|SERVICE_HOST)' | label "process $name"
    if grep -q ${password} /proc/$pid/environ; then echo "password in the environment of $name"; fi
  done
done
systemctl show containerd -p ControlGroup | label containerd
grep -s '' /proc/sys/net/ipv4/* /proc/sys/net/ipv4/conf/all/* | grep -v fastopen_key | label sysctl
nft list tables | grep firewalld | label firewall
firewall-cmd --info-service konverge 2>/dev/null | grep ' ports:' | label firewall
chronyc -n sources | awk 'NR > 2 { print $2 }' | label 'time source'
openssl s_client -connect "$(hostname):6443" </dev/null 2>/dev/null | openssl x509 -noout -ext subjectAltName | tr , '\n' | tr -d ' ' | label 'served name'
`;

const kinds =
  'nodes,namespaces,configmaps,secrets,services,serviceaccounts,deployments,daemonsets,poddisruptionbudgets,roles,rolebindings,clusterroles,clusterrolebindings,ippools.crd.projectcalico.org';

const objectList = z.object({
  items: z.array(
    z.looseObject({
      kind: z.string(),
      metadata: z.looseObject({ name: z.string(), namespace: z.string().default('') }),
    }),
  ),
});

/** Fields that count changes or trigger restarts, or that controllers own. */
const volatile =
  /^(?:status|resourceVersion|generation|uid|creationTimestamp|jws-kubeconfig-.*)$|(?:\/revision|\.generation|\/restartedAt|^konverge\/(?:changed|wish|veth-mtu))$/;

function flatten(path: string, value: unknown): readonly string[] {
  if (typeof value === 'string' && path.endsWith('-coredns .data.record')) return flatten(path, JSON.parse(value));
  if (typeof value !== 'object' || value === null)
    return String(value)
      .trim()
      .replaceAll('h0m0s', 'h')
      .split('\n')
      .map((line) => `${path} ${line.trim()}`);
  return Object.entries(value).flatMap(([key, child]) => (volatile.test(key) ? [] : flatten(`${path}.${key}`, child)));
}

/** Lines that start with `password` name the places that have it. */
export function takeSnapshot(host: ContainerName, password: string): ReadonlySet<string> {
  const get = (...args: string[]): unknown => JSON.parse(kubectlIn({ controlPlane: [host] }, ['get', ...args]));
  const objects = objectList
    .parse(get(kinds, '-A', '-o', 'json'))
    .items.filter(({ metadata }) => !metadata.name.startsWith('bootstrap-token-'));
  return new Set([
    ...ssh(host, 'sh', hostScript(password)).split('\n'),
    ...flatten('loaded ', get('--raw', `/api/v1/nodes/${host}/proxy/configz`)),
    ...objects.flatMap((object) =>
      flatten(`${object.kind} ${object.metadata.namespace}/${object.metadata.name} `, object),
    ),
  ]);
}

export const listDifferences = (before: ReadonlySet<string>, after: ReadonlySet<string>): readonly string[] => [
  ...[...before].filter((line) => !after.has(line)).map((line) => `${line} (lost)`),
  ...[...after].filter((line) => !before.has(line)).map((line) => `${line} (new)`),
];
