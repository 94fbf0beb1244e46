import { expect, test } from 'vitest';
import { expiryFindings } from '../../../cluster/features/certificates/status.ts';
import { clusterVars } from '../../../cluster/vars.ts';
import { oldClientsProbe, systemWorkloadsProbe } from '../../../commands/rotate-ca/clients.ts';
import {
  checkTurn,
  describeStage,
  finishSteps,
  progressProbe,
  startSteps,
} from '../../../commands/rotate-ca/progress.ts';
import { kubeletServingFile } from '../../../kube/paths.ts';

const steps = [...startSteps, ...finishSteps];
/** Each node has finished this many steps, or is unreachable. */
const cluster = (counts: readonly (number | undefined)[]) =>
  new Map(
    counts.map((count, i) => [
      `n${i}`,
      count === undefined
        ? undefined
        : progressProbe.parse(
            Buffer.from(
              steps
                .slice(0, count)
                .map((step) => `${step} 1\n`)
                .join(''),
            ),
          ),
    ]),
  );

test.each([
  ['prepare', [1, 0]],
  ['reissue', [3, 2]],
  ['serve', [5, 5]],
  ['clean', [0, 7]],
] as const)('%s may run after %j steps', (step, counts) => {
  expect(checkTurn(step, cluster(counts))).toBeUndefined();
});

test.each([
  ['prepare', [0, undefined], 'cannot reach n1'],
  ['prepare', [0, 7], 'in an earlier rotation'],
  ['reissue', [2, 1], 'trust has not finished on n1'],
  ['serve', [5, 4], 'pods has not finished on n1'],
  ['drop', [6, 0], 'serve has not finished on n1'],
  ['clean', [7, 6], 'drop has not finished on n1'],
] as const)('%s is refused after %j steps', (step, counts, message) => {
  expect(checkTurn(step, cluster(counts))?.message).toContain(message);
});

test('status names the command that resumes', () => {
  expect(['trust', 'drop'].map((step) => describeStage(step).fix)).toEqual([
    'run npx konverge rotate-ca',
    'run npx konverge rotate-ca --finish',
  ]);
});

test('an old client has a token and a container from before the new key', () => {
  const [before, after] = ['2026-01-01T00:00:00Z', '2026-01-03T00:00:00Z'];
  const rows = [
    `old|token|${after} ${before}|`,
    `new|token|${after} |`,
    `no-token||${before} |`,
    `deleted|token|${before} |${after}`,
    'pending|token| |',
    `secret|token|${before}`,
  ];
  const probe = oldClientsProbe({ address: '10.0.0.1', port: 6443 }, Date.parse('2026-01-02'));
  expect(probe.parse(Buffer.from(rows.join('\n')))).toEqual(['old', 'secret']);
});

test.each([
  ['pki/ca.crt', 365, []],
  ['pki/etcd/ca.crt', 364, ['warning']],
  ['pki/ca.crt', 6, ['error']],
  ['pki/apiserver.crt', 29, ['warning']],
  [kubeletServingFile, 30, []],
  [kubeletServingFile, 29, ['error']],
])('status rates %s with %i days left as %j', (path, days, severities) => {
  const host = {
    name: 'n1',
    address: '10.0.0.1',
    groups: ['controlPlane'],
    vars: clusterVars.parse({ versions: { kubernetes: '1.34.3' } }),
  };
  expect(expiryFindings([{ path, until: new Date(days * 86_400_000) }], host, new Date(0))).toMatchObject(
    severities.map((severity) => ({ severity })),
  );
});

test('a system workload is restarted if it has pods, even if none of them is ready', () => {
  const rows = [
    'DaemonSet/kube-proxy|4|4|RollingUpdate',
    'DaemonSet/without-nodes|0||RollingUpdate',
    'DaemonSet/manual|4|4|OnDelete',
    'Deployment/coredns|2|1|',
    'Deployment/calico-kube-controllers|1||',
    'Deployment/scaled-down|||',
    'Deployment/paused|1|1|true',
  ];
  expect(systemWorkloadsProbe({ address: '10.0.0.1', port: 6443 }).parse(Buffer.from(rows.join('\n')))).toEqual([
    { name: 'daemonset/kube-proxy', isAvailable: true },
    { name: 'deployment/coredns', isAvailable: true },
    { name: 'deployment/calico-kube-controllers', isAvailable: false },
  ]);
});
