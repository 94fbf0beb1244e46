import { expect, test } from 'vitest';
import { formatSections } from '../../../lib/script/sections.ts';
import { leftoverConfigsProbe, leftoverNotes } from '../../../roles/cni-plugins/leftovers.ts';
import { runOn } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';

test.each<[string, string, readonly string[], readonly string[]]>([
  ['no configuration', 'new', [], []],
  ['Cilium on a new host', 'new', ['05-cilium.conflist'], ['05-cilium.conflist']],
  ['Cilium next to Calico', 'joined', ['05-cilium.conflist', '10-calico.conflist'], ['05-cilium.conflist']],
  ['Cilium as the only plugin of a joined node', 'joined', ['05-cilium.conflist'], []],
  ['only Calico', 'joined', ['10-calico.conflist'], []],
  ['podman, which sorts after Calico', 'new', ['87-podman.conflist'], []],
  ['a bridge next to Calico', 'joined', ['10-bridge.conf', '10-calico.conflist'], ['10-bridge.conf']],
  ['two files that sort before Calico', 'new', ['00-a.json', '05-b.conf'], ['00-a.json', '05-b.conf']],
])('lists the configurations that take precedence, given %s', (_name, state, names, expected) => {
  const output = formatSections({ joined: state === 'joined' ? 'yes' : '', names: names.join('\n') });
  expect(leftoverConfigsProbe.parse(Buffer.from(output))).toEqual(expected);
});

test('notes a non-empty leftover file on the host', async () => {
  const box = await sandbox();
  await box.put('/etc/cni/net.d/05-cilium.conflist', '{}');
  await box.put('/etc/cni/net.d/06-empty.conflist', '');
  const { stdout } = await runOn('dash', leftoverConfigsProbe.script, box.environment);
  expect(leftoverNotes(leftoverConfigsProbe.parse(stdout))).toEqual([
    expect.stringMatching(/^\/etc\/cni\/net\.d\/05-cilium\.conflist takes precedence .* remove it/),
  ]);
});
