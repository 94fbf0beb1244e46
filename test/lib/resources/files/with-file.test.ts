import { expect, test } from 'vitest';
import { file } from '../../../../lib/resources/files/file.ts';
import { pickRestartTrigger, probeWithFile } from '../../../../lib/resources/files/with-file.ts';
import { unit } from '../../../../lib/resources/services/unit.ts';
import { sysctls } from '../../../../lib/resources/system/sysctls.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { runOn, shells, tempDir } from '../../../support/resource-harness.ts';

test.each(shells)('probeWithFile returns the extra lines and the exact file content under %s', async (shell) => {
  const path = `${await tempDir()}/x`;
  const resource = file(path, { content: '--- file\nabsent\n' });
  const probe = probeWithFile(resource, sh`echo one; exit 0`, (state, extra) => ({ file: state, extra }));
  expect(probe.parse((await runOn(shell, probe.script)).stdout)).toEqual({ file: { type: 'absent' }, extra: ['one'] });
  await runOn(shell, sh`printf '%s\n' '--- file' 'absent ' >${path}`);
  const current = probe.parse((await runOn(shell, probe.script)).stdout);
  expect(current.extra).toEqual(['one']);
  expect(current.file).toMatchObject({ type: 'file', content: Buffer.from('--- file\nabsent \n') });
});

test('probeWithFile fails if the extra script fails', async () => {
  const probe = probeWithFile(file('/x', { content: '' }), sh`exit 3`, () => undefined);
  expect((await runOn('dash', probe.script)).code).toBe(3);
});

test('pickRestartTrigger passes the trigger on', () => {
  const evidence = { paths: ['/x'], digest: 'd' };
  expect(pickRestartTrigger({ evidence })).toEqual({ evidence });
  expect(pickRestartTrigger({})).toEqual({});
});

test('unit and sysctls probes use defaults for missing extra output', () => {
  const out = Buffer.from('--- file\nabsent\n');
  expect(unit('x.service', { content: '' }).probe.parse(out)).toMatchObject({ load: '', outdated: false });
  const { live } = sysctls('99-x.conf', { 'a.b': 1 }).probe.parse(out);
  expect(live.get('a.b')).toEqual({ value: undefined, writable: false, writeOnly: false, previousFailure: undefined });
});
