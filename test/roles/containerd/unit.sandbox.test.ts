import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseEnvironment } from '../../../commands/adopt/read/runtime-unit.ts';
import { parseUnit } from '../../../commands/adopt/read/unit-file.ts';
import { findResource, plannedContent, planRole } from '../../../entries/testing.ts';
import { sh } from '../../../lib/index.ts';
import { containerd } from '../../../roles/containerd/index.ts';
import { orderedUnitProbe } from '../../../roles/containerd/internal.ts';
import { probeFileTree } from '../../support/probe-file-tree.ts';
import { sources } from '../../support/release-archive.ts';
import { runOn, tempDir } from '../../support/resource-harness.ts';
import { verifyUnits } from '../../support/systemd-analyze.ts';

const base = { version: '2.0.5', source: sources, sandboxImage: 'registry.k8s.io/pause:3.10' };

const render = async (vars: object): Promise<string> =>
  plannedContent(await planRole(containerd({ ...base, ...vars })), '/etc/systemd/system/containerd.service');

test('systemd accepts the order, the limits, the slice and the environment', async () => {
  const unit = await render({
    limits: { MEMLOCK: 'infinity', CORE: 0, NOFILE: '1024:524288', STACK: '16M' },
    slice: 'kube.slice',
    startsBeforeKubelet: true,
    environment: { TEXT: 'a "b" \\ 100%' },
  });
  expect(unit.match(/^(?:Before|Limit|Slice|Environment).*/gm)).toEqual([
    'Before=kubelet.service',
    'Environment="TEXT=a \\"b\\" \\\\ 100%%"',
    'Slice=kube.slice',
    'LimitNOFILE=1024:524288',
    'LimitNPROC=infinity',
    'LimitCORE=0',
    'LimitMEMLOCK=infinity',
    'LimitSTACK=16M',
  ]);
  const programs = ['/usr/local/bin/containerd', '/usr/sbin/modprobe', '/bin/sh'];
  expect(await verifyUnits({ 'containerd.service': unit }, programs)).toBe('');
});

const dropIn = '/etc/systemd/system/containerd.service.d/konverge-order.conf';

test('by default, a drop-in has the order, and containerd does not restart for it', async () => {
  const plan = await planRole(containerd(base));
  expect(plannedContent(plan, dropIn)).toContain('After=dbus.service\nBefore=kubelet.service\n');
  expect(await render({})).toBe(await render({ startsBeforeKubelet: false }));
  const watched = findResource(plan, 'service containerd.service').probe.script.text;
  expect([watched.includes('/etc/systemd/system/containerd.service'), watched.includes(dropIn)]).toEqual([true, false]);
});

test.each([
  [{ startsBeforeKubelet: true }, true],
  [{}, false],
])('the unit of %j has the order itself: %s', async (vars, expected) => {
  const content = await render(vars);
  expect(await probeFileTree(orderedUnitProbe, { 'etc/systemd/system/containerd.service': content })).toBe(expected);
});

test('the unit creates the reserved cgroups only in the controllers of cgroup v1', async () => {
  const root = await tempDir();
  mkdirSync(join(root, 'cpuset'));
  const unit = await render({ slice: 'kube-runtime.slice' });
  for (const [, script = ''] of unit.matchAll(/^ExecStartPre=-\/bin\/sh -c '(.*)'$/gm))
    expect((await runOn('dash', sh`sh -c ${script.replaceAll('/sys/fs/cgroup', root)}`)).code).toBe(0);
  expect(readdirSync(root)).toEqual(['cpuset']);
  for (const path of ['kube.slice/kube-runtime.slice', 'system.slice'])
    expect(existsSync(join(root, 'cpuset', path))).toBe(true);
});

test('discovery reads back any environment', async () => {
  const text = fc.string({ unit: fc.constantFrom(...`a "'\\%$=#;é`.split('')) });
  await fc.assert(
    fc.property(fc.dictionary(fc.stringMatching(/^[A-Z]\w{0,5}$/), text), async (environment) => {
      const lines = parseUnit(await render({ environment })).get('Service.Environment') ?? [];
      expect([...parseEnvironment(lines)]).toEqual(Object.entries(environment));
    }),
    { seed: 1, numRuns: 40 },
  );
});
