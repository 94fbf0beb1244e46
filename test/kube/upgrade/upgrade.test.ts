import { describe, expect, test } from 'vitest';
import { checkVersionSkew } from '../../../kube/upgrade/skew.ts';
import {
  type ClusterVersions,
  clusterVersionsProbe,
  decideUpgradeStep,
  needsAddonUpgrade,
} from '../../../kube/upgrade/versions.ts';
import { formatSections } from '../../../lib/script/sections.ts';

interface Versions {
  /** The version in kubeadm-config. */
  readonly configured?: string;
  /** The control-plane versions of mn01, mn02 and mn03. */
  readonly controlPlanes: readonly [string, string, string];
  readonly kubelets?: readonly string[];
  readonly proxy?: string;
  /** The version of the queried API server. */
  readonly api?: string;
}

const components = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'];

/** Builds the output of `clusterVersionsProbe` and parses it. */
function running({
  configured,
  controlPlanes,
  kubelets = controlPlanes,
  proxy = controlPlanes[0],
  api = controlPlanes[0],
}: Versions): ClusterVersions {
  const pods = controlPlanes.flatMap((version, i) =>
    components.map(
      (item) => `${item}|mn0${i + 1}|mirror:5000/${item}:v${version}|mirror:5000/${item}:v${version}|true`,
    ),
  );
  const nodes = kubelets.map((version, i) => `mn0${i + 1}|True|10.0.0.${i + 1}|v${version}|{}|False`);
  const text = formatSections({
    version: `{\n  "major": "1",\n  "gitVersion": "v${api}"\n}`,
    configuration: configured === undefined ? '' : `apiServer: {}\nkubernetesVersion: v${configured}\nscheduler: {}`,
    pods: ['etcd|mn01|mirror:5000/etcd:3.5.21-0||true', ...pods].join('\n'),
    proxy: proxy === '' ? '' : `mirror:5000/kube-proxy:v${proxy}`,
    nodes: nodes.join('\n'),
  });
  return clusterVersionsProbe({ address: '10.0.0.1', port: 6443 }).parse(Buffer.from(text));
}

const [old, next] = ['1.31.4', '1.31.9'];

describe('decideUpgradeStep on mn01', () => {
  test.each<[string, Versions, ReturnType<typeof decideUpgradeStep>]>([
    ['applies if nothing is upgraded', { configured: old, controlPlanes: [old, old, old] }, 'apply'],
    ['does nothing if everything is upgraded', { configured: next, controlPlanes: [next, next, next] }, undefined],
    ['upgrades the node if another node has applied', { configured: next, controlPlanes: [old, next, old] }, 'node'],
    ['applies again if the version was not stored', { configured: old, controlPlanes: [next, old, old] }, 'apply'],
    [
      'upgrades the node if the old API server still responds',
      { configured: next, controlPlanes: [next, old, old], api: old },
      'node',
    ],
    ['applies if no version is stored', { controlPlanes: [old, old, old] }, 'apply'],
  ])('%s', (_, versions, step) => {
    expect(decideUpgradeStep('mn01', next, running(versions))).toBe(step);
  });

  test('applies again while the upgrade marker has the target version', () => {
    const upgraded = running({ configured: next, controlPlanes: [next, next, next] });
    expect(decideUpgradeStep('mn01', next, { ...upgraded, unfinished: next })).toBe('apply');
    expect(decideUpgradeStep('mn01', next, { ...upgraded, unfinished: old })).toBeUndefined();
  });

  test('upgrades a node that has no pods in the API', () => {
    expect(decideUpgradeStep('mn04', next, running({ configured: next, controlPlanes: [next, next, next] }))).toBe(
      'node',
    );
  });
});

test('needsAddonUpgrade is true only if kube-proxy is behind a fully upgraded control plane', () => {
  const needsUpgrade = (versions: Versions): boolean =>
    needsAddonUpgrade(running({ configured: next, ...versions }), next);
  expect(needsUpgrade({ controlPlanes: [next, next, old], proxy: old })).toBe(false);
  expect(needsUpgrade({ controlPlanes: [next, next, next], proxy: old })).toBe(true);
  expect(needsUpgrade({ controlPlanes: [next, next, next] })).toBe(false);
  expect(needsUpgrade({ controlPlanes: [next, next, next], proxy: '' })).toBe(false);
});

describe('checkVersionSkew', () => {
  const all = (version: string, overrides: Partial<Versions> = {}): Versions => ({
    configured: version,
    controlPlanes: [version, version, version],
    ...overrides,
  });
  test.each<[string, Versions, string, readonly RegExp[]]>([
    ['accepts a later patch', all('1.31.4'), '1.31.9', []],
    ['accepts the next minor version', all('1.31.4'), '1.32.0', []],
    ['accepts the same version', all('1.31.4'), '1.31.4', []],
    ['rejects a skipped minor version', all('1.31.4'), '1.33.1', [/1\.31\.4.*1\.33\.1 would skip a minor version/]],
    ['rejects a downgrade', all('1.31.9'), '1.31.4', [/1\.31\.9, which is newer than 1\.31\.4/]],
    ['compares patch numbers numerically', all('1.31.9'), '1.31.10', []],
    [
      'accepts resuming an incomplete upgrade',
      { configured: '1.31.9', controlPlanes: ['1.31.9', '1.31.4', '1.31.4'] },
      '1.31.9',
      [],
    ],
    [
      'rejects another target during an incomplete upgrade',
      { configured: '1.31.9', controlPlanes: ['1.31.9', '1.31.4', '1.31.4'] },
      '1.32.0',
      [/from 1\.31\.4 to 1\.31\.9 is incomplete/],
    ],
    [
      'rejects the old version during an incomplete upgrade',
      { configured: '1.31.4', controlPlanes: ['1.31.9', '1.31.4', '1.31.4'] },
      '1.31.4',
      [/from 1\.31\.4 to 1\.31\.9 is incomplete/],
    ],
    [
      'accepts kubelets three minor versions behind',
      all('1.31.4', { kubelets: ['1.28.0', '1.31.4', '1.31.4'] }),
      '1.31.9',
      [],
    ],
    [
      'rejects kubelets four minor versions behind',
      all('1.31.4', { kubelets: ['1.28.0', '1.31.4', '1.31.4'] }),
      '1.32.0',
      [/too old for API server 1\.32: mn01 \(1\.28\.0\)$/],
    ],
    [
      'rejects a kubelet newer than the API server',
      all('1.31.4', { kubelets: ['1.31.4', '1.32.1', '1.31.4'] }),
      '1.31.9',
      [/newer than the oldest API server \(1\.31\.4\): mn02 \(1\.32\.1\)/],
    ],
    [
      'rejects a cluster without kubeadm-config',
      { controlPlanes: ['1.31.4', '1.31.4', '1.31.4'] },
      '1.31.9',
      [/no ConfigMap/],
    ],
  ])('%s', (_, versions, version, expected) => {
    const messages = checkVersionSkew(running(versions), version).map(({ message }) => message);
    expect(messages).toEqual(expected.map((pattern) => expect.stringMatching(pattern)));
  });
});
