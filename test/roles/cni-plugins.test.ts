import { expect, test } from 'vitest';
import { leftoverConfigsProbe, leftoverNotes } from '../../roles/cni-plugins/leftovers.ts';
import { runOn } from '../support/resource-harness.ts';
import { sandbox } from '../support/sandbox.ts';

test.each<[string, string, readonly string[], readonly string[]]>([
  ['nothing', 'new', [], []],
  ['of Cilium, before Calico comes', 'new', ['05-cilium.conflist'], ['05-cilium.conflist']],
  ['of Cilium, beside Calico', 'joined', ['05-cilium.conflist', '10-calico.conflist'], ['05-cilium.conflist']],
  ['Cilium is the network', 'joined', ['05-cilium.conflist'], []],
  ['Calico alone', 'joined', ['10-calico.conflist'], []],
  ['of podman, which sorts after', 'new', ['87-podman.conflist'], []],
  ['of a bridge', 'joined', ['10-bridge.conf', '10-calico.conflist'], ['10-bridge.conf']],
  ['two of them', 'new', ['00-a.json', '05-b.conf'], ['00-a.json', '05-b.conf']],
])('%s', (_name, state, names, found) => {
  expect(leftoverConfigsProbe.parse(Buffer.from(`${[state, ...names].join('\n')}\n`))).toEqual(found);
});

test('really asked', async () => {
  const it = await sandbox();
  await it.put('/etc/cni/net.d/05-cilium.conflist', '{}');
  await it.put('/etc/cni/net.d/06-empty.conflist', '');
  const { stdout } = await runOn('dash', leftoverConfigsProbe.script, it.environment);
  expect(leftoverNotes(leftoverConfigsProbe.parse(stdout))).toEqual([
    expect.stringMatching(/^\/etc\/cni\/net\.d\/05-cilium\.conflist wins over .* remove it/),
  ]);
});
