import type { ClusterHost } from '../../../../cluster/core/topology.ts';
import { type CisReport, getCisReport } from '../../../../cluster/features/cis/report.ts';
import { effectiveKubeadm } from '../../../../cluster/features/security/components.ts';
import type { Probe } from '../../../../lib/index.ts';
import { fileSets } from '../../../../roles/cis-files/files.ts';
import { baseVars, type InventoryFixture, loadFixture } from '../../../support/inventory.ts';
import { probeName } from '../../../support/named-probes.ts';

/** Stub hosts: they answer the report's probes as kubeadm would have set them up from the vars. */

const pki = '/etc/kubernetes/pki';
const kubeadmFlags: Readonly<Record<string, string>> = {
  'kube-apiserver': `--authorization-mode=Node,RBAC --client-ca-file=${pki}/ca.crt --enable-admission-plugins=NodeRestriction
    --etcd-cafile=a --etcd-certfile=b --etcd-keyfile=c --kubelet-client-certificate=d --kubelet-client-key=e
    --service-account-key-file=f --tls-cert-file=g --tls-private-key-file=h`,
  'kube-controller-manager': `--bind-address=127.0.0.1 --root-ca-file=a --service-account-private-key-file=b
    --use-service-account-credentials=true`,
  'kube-scheduler': '--bind-address=127.0.0.1',
  etcd: `--cert-file=a --key-file=b --client-cert-auth=true --peer-cert-file=c --peer-key-file=d --peer-client-cert-auth=true
    --trusted-ca-file=${pki}/etcd/ca.crt`,
  'kube-proxy': '--config=/var/lib/kube-proxy/config.conf',
};

const kubeadmKubelet = {
  authentication: { anonymous: { enabled: false }, x509: { clientCAFile: `${pki}/ca.crt` } },
  authorization: { mode: 'Webhook' },
  makeIPTablesUtilChains: true,
  podPidsLimit: -1,
  rotateCertificates: true,
  seccompDefault: false,
};

/** How a host differs from its vars. */
export interface Damage {
  /** Further arguments by program; null stops it. */
  readonly args?: Readonly<Record<string, string | null>>;
  /** Replaces a line of the process probe, such as `proxy`. */
  readonly output?: Readonly<Record<string, string>>;
  /** Replaces the lines of a file set. */
  readonly files?: Readonly<Record<string, string>>;
  /** null: the kubelet does not answer. */
  readonly kubelet?: object | null;
  readonly error?: Error;
  readonly apiDown?: true;
}

function printProcesses({ vars }: ClusterHost, { args = {}, output }: Damage): string {
  const kubeadm = effectiveKubeadm(vars);
  const extra: Readonly<Record<string, object>> = {
    'kube-apiserver': kubeadm.apiServerExtraArgs,
    'kube-controller-manager': kubeadm.controllerManagerExtraArgs,
    'kube-scheduler': kubeadm.schedulerExtraArgs,
  };
  const commands = Object.entries(kubeadmFlags).flatMap(([name, flags]) => {
    const added = Object.entries(extra[name] ?? {}).map(([flag, value]) => `--${flag}=${String(value)}`);
    const words = [name, flags, ...added, args[name] ?? []].flat().join(' ').split(/\s+/);
    return args[name] === null ? [] : [[name, `${words.join('\0')}\0`] as const];
  });
  const proxy = 'kind: KubeProxyConfiguration\nmetricsBindAddress: ""\n';
  return Object.entries({
    ...Object.fromEntries(commands),
    proxy,
    providers: 'resources:-secrets\nproviders:-secretbox\n',
    ...output,
  })
    .map(([key, text]) => `${key} ${Buffer.from(text).toString('base64')}\n`)
    .join('');
}

function printFiles({ vars }: ClusterHost, { files = {} }: Damage): string {
  const isLoose = (name: string): boolean => vars.security === undefined && /^kubelet(?:Unit|Config)$/.test(name);
  const owner = (name: string): string => (name === 'etcdData' && vars.cluster.etcd === 'external' ? 'etcd' : 'root');
  return Object.entries(fileSets)
    .map(([name, { mode = 0o755 }]) => {
      const row = `file ${isLoose(name) ? 644 : mode.toString(8)} ${owner(name)}:${owner(name)} /${name}`;
      return `set ${name}\n${files[name] ?? row}\n`;
    })
    .join('');
}

export const withProfile = (more = ''): InventoryFixture => ({
  files: { 'all.yaml': `${baseVars}security: { profile: cis, ${more} }\n` },
});

export async function reportOf(
  fixture: InventoryFixture,
  damage: (host: string) => Damage | undefined = () => undefined,
  isSelected: (host: string) => boolean = () => true,
): Promise<CisReport> {
  const { hosts } = await loadFixture(fixture);
  function answer(host: ClusterHost, script: string): string {
    const own = damage(host.name) ?? {};
    if (own.error !== undefined) throw own.error;
    const probe = probeName(script);
    if (probe === 'cis-files') return printFiles(host, own);
    if (probe === 'cis-processes') return printProcesses(host, own);
    if (probe !== 'cis-kubelets') throw new Error(`${host.name} has no output for the probe ${probe}`);
    if (own.apiDown) throw new Error('the API server is not ready');
    const asked = hosts.filter(({ name }) => new RegExp(` ${name}\\b`).test(script));
    const lines = asked.map(({ name, vars }) => {
      const changes = damage(name)?.kubelet;
      const kubeletconfig = { ...kubeadmKubelet, ...effectiveKubeadm(vars).kubelet, ...changes };
      return `${name} ${changes === null ? '' : JSON.stringify({ kubeletconfig })}\n`;
    });
    return lines.join('');
  }
  async function read<State>(name: string, probe: Probe<State>): Promise<State> {
    const host = hosts.find((candidate) => candidate.name === name);
    if (host === undefined) throw new Error(`no host ${name}`);
    return probe.parse(Buffer.from(answer(host, probe.script.text)));
  }
  return getCisReport({ inventory: hosts, hosts: hosts.filter(({ name }) => isSelected(name)), read });
}

/** Lists the failures without an exception as `ID HOST…`, with `?` after the id if the control was not verified. */
export const failuresOf = ({ controls }: CisReport): readonly string[] =>
  controls.flatMap(({ id, results }) =>
    results
      .filter(({ status, exception }) => status === 'fail' && exception === undefined)
      .map(({ hosts, unverified }) => `${id}${unverified ? '?' : ''} ${hosts.join(' ')}`),
  );
