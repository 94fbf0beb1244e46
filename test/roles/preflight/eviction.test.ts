import { assert, expect, test } from 'vitest';
import { buildPreflightRequirements } from '../../../cluster/features/preflight.ts';
import { parseReport } from '../../../kube/host/report.ts';
import { parseOverrides } from '../../../lib/inventory/overrides.ts';
import { checkEviction } from '../../../roles/preflight/eviction.ts';
import { baseVars, loadFixture } from '../../support/inventory.ts';

const hard = (evictionHard: object, more = {}) => ({ kubelet: { evictionHard, ...more } });
const soft = { evictionSoft: { 'nodefs.available': '30%' }, evictionSoftGracePeriod: { 'nodefs.available': '1m' } };

test.each([
  { kubeadm: {}, free: 50, refused: [], noted: [] },
  { kubeadm: {}, free: 16, refused: [], noted: ['imagefs'] },
  { kubeadm: {}, free: 13, refused: ['imagefs'], noted: [] },
  { kubeadm: {}, free: 9, refused: ['nodefs', 'imagefs'], noted: [] },
  { kubeadm: {}, free: 9, joined: true, refused: [], noted: ['nodefs', 'imagefs'] },
  { kubeadm: {}, free: 16, joined: true, refused: [], noted: [] },
  { kubeadm: hard({ 'memory.available': '200Mi' }), free: 9, refused: [], noted: [] },
  { kubeadm: hard({ 'nodefs.available': '100%' }), free: 1, refused: [], noted: [] },
  {
    kubeadm: hard({ 'nodefs.available': '1Gi' }, { mergeDefaultEvictionSettings: true }),
    free: 9,
    refused: ['imagefs'],
    noted: [],
  },
  {
    kubeadm: { kubeletExtraArgs: { 'eviction-hard': 'nodefs.available<60Gi' } },
    free: 50,
    refused: ['nodefs'],
    noted: [],
  },
  { kubeadm: { kubelet: soft }, free: 20, refused: [], noted: ['nodefs'] },
])(
  'with $free of 100 GiB free and $kubeadm, refuses $refused and notes $noted',
  async ({ kubeadm, free, joined = false, ...expected }) => {
    const files = { 'all.yaml': baseVars.replace(/^versions:\n(?: .*\n)+/m, 'versions: { kubernetes: "1.34.3" }\n') };
    const [host] = (await loadFixture({ files, overrides: await parseOverrides([JSON.stringify({ kubeadm })]) })).hosts;
    assert(host);
    const df = `/dev/sda1 ${100 * 2 ** 20} 1 ${free * 2 ** 20} 50% /`;
    const report = parseReport(`free /var/lib/kubelet ${df}\nfree /var/lib/containerd ${df}\n`);
    const { problems, notes } = checkEviction(report, joined, buildPreflightRequirements(host));
    const signal = (text: string) => /\((\w+)\.available/.exec(text)?.[1];
    expect({ refused: problems.map(({ message }) => signal(message)), noted: notes.map(signal) }).toEqual(expected);
  },
);
