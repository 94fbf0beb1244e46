import { host } from '../../entries/testing.ts';
import { defineStackedEtcdctl } from '../../kube/etcd/etcdctl.ts';
import { etcdStateProbe } from '../../kube/etcd/state.ts';
import type { Probe } from '../../lib/index.ts';
import { formatSections } from '../../lib/script/sections.ts';
import { podPageOutput, readsOutput } from './drain-outputs.ts';
import { emptyManifestOutput } from './manifest-output.ts';
import { answerByName, answerDryRuns, type ProbeOutputs, probeName } from './named-probes.ts';

export const inventory = [
  host('mn01', '10.0.0.11', 'controlPlane'),
  host('mn02', '10.0.0.22', 'controlPlane'),
  host('mn03', '10.0.0.33', 'controlPlane'),
  host('wn01', '10.0.0.100', 'workers'),
];

export const apiServerOn = (name: string) => ({
  name,
  address: inventory.find((entry) => entry.name === name)?.address ?? '',
  port: 6443,
});

/** Whether a script runs one of these probes. Fake hosts match on this, so a probe's text can change freely. */
export const runsProbe = (script: string, ...probes: readonly Probe<unknown>[]): boolean =>
  probes.some((probe) => script.includes(probe.script.text));

export const runsStateProbe = (_name: string, script: string): boolean =>
  ['kubeadm-state', 'api-state'].includes(probeName(script) ?? '');

export const runsMembershipProbe = (_name: string, script: string): boolean => probeName(script) === 'membership';

/** The outputs of both state probes, for `answerByName`. */
export const stateOutputs = (output: ProbeOutputs[string]): ProbeOutputs => ({
  'kubeadm-state': output,
  'api-state': output,
});

/** The probes of the built-in resources have no names. These are their outputs on a host that has none of them yet. */
const resourceOutputs: readonly (readonly [RegExp, (script: string) => string])[] = [
  [/^:$/, () => ''],
  [/then echo yes; else echo no\b|then printf '\\036yes/, () => 'no'],
  [/inspect_path/, () => 'absent\n'],
  [/systemctl show --timestamp| images ls -q |timers\.target\.wants/, () => ''],
  [/\/konverge}"\/archives\//, () => '--\n--\n'],
  [/#said/, emptyManifestOutput],
];

/** A cluster without webhooks, and without workloads to try. */
const admissionOutputs: ProbeOutputs = {
  'replacement-pods': '',
  webhooks: '',
  'stalled-pods': '',
  budgets: readsOutput({ items: [] }),
  'pod-page': podPageOutput([]),
  'dry-runs': answerDryRuns(),
};

/** Like `answerByName`, but also answers for commands, waits, files, archives, services, timers, images and manifests. */
export function answerBeforeChanges(outputs: ProbeOutputs, down: readonly string[] = []) {
  return (name: string, script: string): string | undefined => {
    const isUnnamed = !down.includes(name) && probeName(script) === undefined;
    const [, output] = resourceOutputs.find(([pattern]) => isUnnamed && pattern.test(script)) ?? [];
    return output?.(script) ?? answerByName({ ...admissionOutputs, ...outputs }, down)(name, script);
  };
}

export const runsEtcdProbe = (name: string, script: string): boolean =>
  runsProbe(script, etcdStateProbe(defineStackedEtcdctl(apiServerOn(name))));

/** A self-signed certificate for CN=kubernetes, valid for a hundred years. Its key was discarded. */
export const caPem = `-----BEGIN CERTIFICATE-----
MIIBgTCCASegAwIBAgIUDfTrrtPYaFaKoFH3uOPP/0M7W5AwCgYIKoZIzj0EAwIw
FTETMBEGA1UEAwwKa3ViZXJuZXRlczAgFw0yNjEyMjkyMjQzMjhaGA8yMTI2MTIw
NTIyNDMyOFowFTETMBEGA1UEAwwKa3ViZXJuZXRlczBZMBMGByqGSM49AgEGCCqG
SM49AwEHA0IABOUzQqPaDWcK7PBD0wYdpZkxO31B0cXdchnKUhvr6WlI5Xmzld2o
XDCOeFv+AMId+BhyAtXFpv5xBty/DpSgQvmjUzBRMB0GA1UdDgQWBBQKoUf/wScG
CDGcczVeAl/mEUBl1TAfBgNVHSMEGDAWgBQKoUf/wScGCDGcczVeAl/mEUBl1TAP
BgNVHRMBAf8EBTADAQH/MAoGCCqGSM49BAMCA0gAMEUCID9/ObMY0g4fsi8D4Z3Q
bEBsUKFwwmvodlxl9eAspPrOAiEA1eoCbZ6r+VPpLxhFH0768PqUKRnJPmWTYdOW
ti0vo3k=
-----END CERTIFICATE-----
`;

const manifests = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'];

/** The output of `kubeadmStateProbe` for each kind of host. */
export const kubeadmStateOutput = {
  bare: '',
  controlPlane: [
    ...['admin.conf', 'kubelet.conf', 'pki/ca.crt'].map((path) => `file /etc/kubernetes/${path}`),
    ...manifests.map((name) => `file /etc/kubernetes/manifests/${name}.yaml`),
    'file /var/lib/kubelet/config.yaml',
    'data 120000',
    'ca cafe',
    'server https://k8s-api.example:8443',
    'kubelet healthy',
    'api ready',
    'configured',
  ].join('\n'),
  worker: [
    'file /etc/kubernetes/kubelet.conf',
    'file /etc/kubernetes/pki/ca.crt',
    'file /var/lib/kubelet/config.yaml',
    'ca cafe',
    'server https://k8s-api.example:8443',
    'kubelet healthy',
    'node wn01|True|10.0.0.100|v1.29.6|{}|False',
  ].join('\n'),
  /** Interrupted after kubeadm wrote the certificates. */
  some: 'file /etc/kubernetes/pki/ca.crt\nfile /etc/kubernetes/admin.conf\nca cafe',
} as const;

interface FakeMembership {
  readonly node?: string;
  readonly members?: readonly { readonly name: string; readonly address: string; readonly healthy?: boolean }[];
}

/** Returns the output of `membershipProbe`. */
export function membershipOutput({ node = '', members = [] }: FakeMembership): string {
  const list = members.map(({ name, address }, i) => ({
    ID: i + 161,
    name,
    peerURLs: [`https://${address}:2380`],
    clientURLs: [`https://${address}:2379`],
  }));
  const health = members.map(({ address, healthy = true }) => ({
    endpoint: `https://${address}:2379`,
    health: healthy,
  }));
  return formatSections({
    nodes: node,
    members: JSON.stringify({ members: list }),
    health: JSON.stringify(health),
    hash: 'cafe',
    ca: caPem,
  });
}
