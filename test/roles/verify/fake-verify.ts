import { fakeHosts } from '../../../entries/testing.ts';
import { resetProcessRun } from '../../../lib/core/run.ts';
import { formatSections } from '../../../lib/script/sections.ts';
import { verify } from '../../../roles/verify/index.ts';
import { verifyVars } from '../../../roles/verify/vars.ts';
import { inventory, kubeadmStateOutput, stateOutputs } from '../../support/kubernetes-hosts.ts';
import { answerByName } from '../../support/named-probes.ts';
import { caPem } from './expiring-ca.ts';

export const inputVars = {
  version: '1.29.6',
  endpoint: '10.0.0.240',
  vip: '10.0.0.240',
  seconds: 0,
  stableSeconds: 0,
  dataPlane: false,
};
export const vars = verifyVars.parse(inputVars);
export const nodes = inventory.map(({ name, address }) => `${name}|True|${address}|v1.29.6|{}|False`);
const pods = [
  'etcd-mn01|mn01|Running|true|2',
  'coredns-1|wn01|Running|true true|0 1',
  'job|wn01|Succeeded|false|0',
  'shut-down|wn01|Failed|false|0',
];
export const formatOutput = (nodeLines: readonly string[] = nodes, podLines: readonly string[] = pods): string =>
  [
    ...nodeLines.map((line) => `Node|${line}`),
    ...podLines.map((line) => `Pod|${line}`),
    'Time|2026-03-01T10:00:00Z\n',
  ].join('\n');
const etcdMembers = inventory.slice(0, 3).map(({ name, address }, i) => ({
  ID: i + 1,
  name,
  peerURLs: [`https://${address}:2380`],
  clientURLs: [`https://${address}:2379`],
}));
export const etcdOutput = formatSections({
  members: JSON.stringify({ members: etcdMembers }),
  alarms: '{}',
  health: JSON.stringify(etcdMembers.map(({ clientURLs }) => ({ endpoint: clientURLs[0], health: true }))),
  status: '[{"Status":{"leader":2}}]',
});

interface Scenario {
  readonly cluster?: string;
  readonly host?: string;
  readonly hosts?: Readonly<Record<string, string>>;
  readonly vip?: readonly string[];
  readonly check?: boolean;
  readonly failedHosts?: readonly string[];
}
const up = {
  mn01: kubeadmStateOutput.controlPlane,
  mn02: kubeadmStateOutput.controlPlane,
  mn03: kubeadmStateOutput.controlPlane,
  wn01: kubeadmStateOutput.worker,
};

export async function run(
  on: string,
  {
    cluster = formatOutput(),
    host = 'kubelet active\nendpoint \n',
    hosts = up,
    vip = ['mn02'],
    check = false,
    failedHosts = [],
  }: Scenario,
  { on: all = inventory, ...more }: { readonly on?: typeof inventory } & Partial<Parameters<typeof verify>[0]> = {},
) {
  resetProcessRun();
  const etcdScripts: string[] = [];
  const fake = fakeHosts({
    hosts: all,
    answer: answerByName({
      ...stateOutputs((name) => hosts[name]),
      'etcd-state'(_, script) {
        etcdScripts.push(script);
        return etcdOutput;
      },
      'cluster-state': cluster,
      explanation: '',
      'node-observation': '',
      'has-address': (name) => (vip.includes(name) ? 'yes' : 'no'),
      'certificate-expiry': `@@ pki/apiserver.crt\n${caPem}`,
      'host-health': host,
    }),
  });
  return { ...(await fake.run(verify({ ...inputVars, ...more }), on, { check, failedHosts })), etcdScripts };
}
