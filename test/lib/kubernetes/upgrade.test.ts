import { describe, expect, test } from 'vitest';
import {
  type ClusterVersions,
  checkVersionSkew,
  clusterVersionsProbe,
  decideUpgradeStep,
  needsAddonUpgrade,
} from '../../../lib/kubernetes/internal.ts';

interface Runs {
  /** version that kubeadm has stored */
  readonly recorded?: string;
  /** API server, controller-manager, scheduler of mn01, mn02, mn03 */
  readonly planes: readonly [string, string, string];
  readonly kubelets?: readonly string[];
  readonly proxy?: string;
  /** the one that was asked */
  readonly api?: string;
}

const parts = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'];

/** As the probe prints it, read by the probe. */
function running({ recorded, planes, kubelets = planes, proxy = planes[0], api = planes[0] }: Runs): ClusterVersions {
  const pods = planes.flatMap((version, i) =>
    parts.map((part) => `${part}|mn0${i + 1}|mirror:5000/${part}:v${version}|mirror:5000/${part}:v${version}|true`),
  );
  const nodes = kubelets.map((version, i) => `mn0${i + 1}|True|10.0.0.${i + 1}|v${version}|{}|False`);
  const text = [
    `{\n  "major": "1",\n  "gitVersion": "v${api}"\n}`,
    recorded === undefined ? '' : `apiServer: {}\nkubernetesVersion: v${recorded}\nscheduler: {}`,
    ['etcd|mn01|mirror:5000/etcd:3.5.21-0||true', ...pods].join('\n'),
    proxy === '' ? '' : `mirror:5000/kube-proxy:v${proxy}`,
    nodes.join('\n'),
  ];
  return clusterVersionsProbe({ address: '10.0.0.1', port: 6443 }).parse(
    Buffer.from(text.map((part) => `${part}\n@@\n`).join('')),
  );
}

const [old, next] = ['1.31.4', '1.31.9'];

describe('what kubeadm is to do on mn01', () => {
  test.each<[string, Runs, ReturnType<typeof decideUpgradeStep>]>([
    ['nothing is upgraded', { recorded: old, planes: [old, old, old] }, 'apply'],
    ['all is', { recorded: next, planes: [next, next, next] }, undefined],
    ['another one was first', { recorded: next, planes: [old, next, old] }, 'node'],
    ['it died before it noted the version', { recorded: old, planes: [next, old, old] }, 'apply'],
    [
      'its pod is new, its API server answers as the old one',
      { recorded: next, planes: [next, old, old], api: old },
      'node',
    ],
    ['no version is noted', { planes: [old, old, old] }, 'apply'],
  ])('%s', (_, runs, step) => {
    expect(decideUpgradeStep('mn01', next, running(runs))).toBe(step);
  });

  test('one whose pods are new is not done while kubeadm has not come to its end there', () => {
    const done = running({ recorded: next, planes: [next, next, next] });
    expect(decideUpgradeStep('mn01', next, { ...done, unfinished: next })).toBe('apply');
    expect(decideUpgradeStep('mn01', next, { ...done, unfinished: old })).toBeUndefined();
  });

  test('a control plane without its pods follows', () => {
    expect(decideUpgradeStep('mn04', next, running({ recorded: next, planes: [next, next, next] }))).toBe('node');
  });
});

test('kube-proxy is left to the last control plane, and to nobody when that one died', () => {
  const lag = (runs: Runs): boolean => needsAddonUpgrade(running({ recorded: next, ...runs }), next);
  expect(lag({ planes: [next, next, old], proxy: old })).toBe(false);
  expect(lag({ planes: [next, next, next], proxy: old })).toBe(true);
  expect(lag({ planes: [next, next, next] })).toBe(false);
  expect(lag({ planes: [next, next, next], proxy: '' })).toBe(false);
});

describe('what stands in the way', () => {
  const all = (version: string, more: Partial<Runs> = {}): Runs => ({
    recorded: version,
    planes: [version, version, version],
    ...more,
  });
  test.each<[string, Runs, string, readonly RegExp[]]>([
    ['a later patch', all('1.31.4'), '1.31.9', []],
    ['the next minor', all('1.31.4'), '1.32.0', []],
    ['the same', all('1.31.4'), '1.31.4', []],
    ['two minors on', all('1.31.4'), '1.33.1', [/1\.31\.4: a minor version cannot be left out.*1\.33\.1/]],
    ['back', all('1.31.9'), '1.31.4', [/1\.31\.9, which is newer than 1\.31\.4/]],
    ['10 is more than 9', all('1.31.9'), '1.31.10', []],
    ['half done, gone on with', { recorded: '1.31.9', planes: ['1.31.9', '1.31.4', '1.31.4'] }, '1.31.9', []],
    [
      'half done, another wish',
      { recorded: '1.31.9', planes: ['1.31.9', '1.31.4', '1.31.4'] },
      '1.32.0',
      [/from 1\.31\.4 to 1\.31\.9 is half done/],
    ],
    [
      'half done, and back',
      { recorded: '1.31.4', planes: ['1.31.9', '1.31.4', '1.31.4'] },
      '1.31.4',
      [/from 1\.31\.4 to 1\.31\.9 is half done/],
    ],
    ['kubelets three behind', all('1.31.4', { kubelets: ['1.28.0', '1.31.4', '1.31.4'] }), '1.31.9', []],
    [
      'kubelets four behind',
      all('1.31.4', { kubelets: ['1.28.0', '1.31.4', '1.31.4'] }),
      '1.32.0',
      [/too old for an API server of 1\.32: mn01 \(1\.28\.0\)$/],
    ],
    [
      'a kubelet that is ahead',
      all('1.31.4', { kubelets: ['1.31.4', '1.32.1', '1.31.4'] }),
      '1.31.9',
      [/newer than the oldest API server \(1\.31\.4\): mn02 \(1\.32\.1\)/],
    ],
    ['kubeadm’s notes are gone', { planes: ['1.31.4', '1.31.4', '1.31.4'] }, '1.31.9', [/no ConfigMap/]],
  ])('%s', (_, runs, version, wished) => {
    const found = checkVersionSkew(running(runs), version).map(({ message }) => message);
    expect(found).toEqual(wished.map((each) => expect.stringMatching(each)));
  });
});
