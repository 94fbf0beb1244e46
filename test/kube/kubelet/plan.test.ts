import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { mergeConfigFields } from '../../../kube/api/component-config.ts';
import { listFieldEntries } from '../../../kube/kubeadm/config-plan.ts';
import { parseFlagsFile } from '../../../kube/kubelet/files.ts';
import { planKubeletConfig, planKubeletFlags } from '../../../kube/kubelet/plan.ts';
import { systemdResolvConf } from '../../../kube/kubelet/resolver.ts';

describe('config.yaml', () => {
  const defaults = 'authorization:\n  mode: Webhook\nmemorySwap: {}\nsyncFrequency: 0s\n';
  const plan = (current: string, repairDrift = false, hasResolver = true) =>
    planKubeletConfig({ current, defaults, leftovers: [], repairDrift }, {}, hasResolver);

  test('after any two sets of vars, it has only the second and a manual edit', async () => {
    const fields = fc.record(
      {
        maxPods: fc.nat(3),
        failSwapOn: fc.boolean(),
        syncFrequency: fc.constantFrom('1m', '5s'),
        authorization: fc.constant({ mode: 'AlwaysAllow' }),
        memorySwap: fc.constant({ swapBehavior: 'NoSwap' }),
        allowedUnsafeSysctls: fc.subarray(['net.*', 'kernel.msg*']),
        evictionHard: fc.dictionary(fc.constantFrom('memory.available', 'nodefs.available'), fc.constant('5%'), {
          noNullPrototype: true,
        }),
      },
      { requiredKeys: [], noNullPrototype: true },
    );
    const edited = `${defaults}podPidsLimit: 7\n`;
    const property = fc.property(fields, fields, (first, second) => {
      const [before = [], after = []] = [first, second].map((set) => listFieldEntries(set).map(({ name }) => name));
      const leftovers = before.filter((name) => !after.includes(name));
      const { text, drift } = planKubeletConfig(
        { current: mergeConfigFields(edited, first), defaults, leftovers },
        second,
        true,
      );
      expect([parse(text), drift]).toEqual([parse(mergeConfigFields(edited, second)), ['podPidsLimit']]);
    });
    await fc.assert(property, { seed: 1, numRuns: 40 });
  });

  test.each([
    [defaults.replace('Webhook', 'AlwaysAllow'), ['authorization.mode']],
    [`${defaults}failSwapOn: false\nevictionHard: {}\n`, ['failSwapOn', 'evictionHard']],
    [`${defaults}a: { b: { c: 1 } }\n`, ['a.b.c']],
    ['memorySwap: 1\nsyncFrequency: 0s\n', ['memorySwap', 'authorization']],
    ['a: [', ['its syntax']],
    ['a: *missing', ['its syntax']],
    ['', 'missing'],
  ])('%j is named, and replaced only with repairDrift', (current, drift) => {
    expect(plan(current)).toEqual({ text: current, drift });
    expect(parse(plan(current, true).text)).toEqual(parse(defaults));
  });

  test.each([
    '# A comment\nauthorization: { mode: Webhook }\n',
    `${defaults}readOnlyPort: 0\ncontainerRuntimeEndpoint: unix:///var/run/containerd/containerd.sock\n`,
    `${defaults}resolvConf: ${systemdResolvConf}\n`,
  ])('%j is no drift', (current) => {
    expect(plan(current, true)).toEqual({ text: current, drift: [] });
  });

  test("loses another node's resolvConf without repairDrift", () => {
    expect(plan(`${defaults}resolvConf: ${systemdResolvConf}\n`, false, false)).toEqual({ text: defaults, drift: [] });
  });
});

describe('kubeadm-flags.env', () => {
  const line = (more = '') => `KUBELET_KUBEADM_ARGS="--node-ip=10.0.0.1${more}"\n`;
  const defaults = line();
  const plan = (current: string, repairDrift = false) =>
    planKubeletFlags({ current, defaults, leftovers: [], repairDrift }, {}, 'a');

  test('any flags can be set, read and removed', async () => {
    const flags = fc.dictionary(fc.constantFrom('v', 'node-ip', 'node-labels'), fc.stringMatching(/^[\w=,<$&-]*$/));
    const property = fc.property(flags, (set) => {
      const { text } = planKubeletFlags({ current: defaults, defaults, leftovers: [] }, set, 'a');
      expect(Object.fromEntries(parseFlagsFile(text)?.values ?? [])).toEqual({ 'node-ip': '10.0.0.1', ...set });
      expect(planKubeletFlags({ current: text, defaults, leftovers: Object.keys(set) }, {}, 'a')).toEqual({
        text: defaults,
        drift: [],
      });
    });
    await fc.assert(property, { seed: 1, numRuns: 100 });
  });

  test.each([
    [line('  --v 4 --v=5 --anonymous-auth'), ['--v', '--anonymous-auth']],
    [line('0 --hostname-override=b'), ['--node-ip', '--hostname-override']],
    [`${defaults}KUBELET_EXTRA_ARGS=--v=4\n`, ['further lines']],
    [defaults + defaults, ['further lines']],
    ['text', ['its syntax']],
    ['', 'missing'],
  ])('%j is named, and replaced only with repairDrift', (current, drift) => {
    expect(plan(current)).toEqual({ text: current, drift });
    expect(plan(current, true).text).toBe(defaults);
  });

  test('what an earlier kubeadm or a join wrote is no drift', () => {
    const flags = ' --pod-infra-container-image=pause:3.9 --register-with-taints=a:NoSchedule --hostname-override=a';
    const current = `# A comment\n${line(`${flags} --container-runtime-endpoint=unix:///run/containerd/containerd.sock`)}`;
    expect(plan(current, true)).toEqual({ text: current, drift: [] });
  });
});
