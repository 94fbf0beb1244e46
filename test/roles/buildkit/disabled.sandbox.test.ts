import { expect, test } from 'vitest';
import { rollbackDir } from '../../../lib/internal.ts';
import { buildkit } from '../../../roles/buildkit/index.ts';
import { proxyFile, unitName, unitPath } from '../../../roles/buildkit/paths.ts';
import { serveRelease, shellStub } from '../../support/release-archive.ts';
import { createRoleMachine, runRole } from '../../support/role-machine.ts';

const url = 'http://svc:open-sesame@proxy.test:3128';
const proxy = { http: url, https: url, except: [] };
const keptNote = expect.stringContaining('buildkit.service keeps its last settings');

test.each([true, false])('a disabled BuildKit loses a dropped proxy password; recorded: %s', async (isRecorded) => {
  const box = await createRoleMachine();
  const source = await serveRelease({ 'bin/buildkitd': shellStub(':'), 'bin/buildctl': shellStub(':') });
  const run = (vars: object) =>
    runRole(box, buildkit({ version: '0.12.5', source, enabled: false, undoDropped: 'recorded', ...vars }));
  await run({ enabled: true, proxy, ...(!isRecorded && { undoDropped: undefined }) });
  const unrecordedNote = expect.stringContaining('kubeadm.repairDrift');
  const notes = isRecorded ? [keptNote] : [keptNote, unrecordedNote];
  expect(await run(isRecorded ? { proxy } : {})).toEqual({ changed: [], notes });
  const { changed } = await run(isRecorded ? {} : { undoDropped: 'all' });
  expect(changed.slice(1)).toEqual(['service buildkit.service', `absent ${proxyFile}`]);
  expect(await box.get(unitPath)).not.toContain('EnvironmentFile');
  expect(await run({})).toEqual({ changed: [], notes: [keptNote] });
});

test('stop ends an installed BuildKit once, and gives no note', async () => {
  const box = await createRoleMachine();
  const source = await serveRelease({ 'bin/buildkitd': shellStub(':'), 'bin/buildctl': shellStub(':') });
  const stop = () => runRole(box, buildkit({ version: '0.12.5', enabled: false, stop: true, undoDropped: 'recorded' }));
  expect(await stop()).toEqual({ changed: [], notes: [] });
  await runRole(box, buildkit({ version: '0.12.5', source }));
  expect(await stop()).toEqual({ changed: ['service buildkit.service'], notes: [] });
  expect(await stop()).toEqual({ changed: [], notes: [] });
});

test('a disabled BuildKit loses the copies of an interrupted run', async () => {
  const box = await createRoleMachine();
  const copy = `${rollbackDir(unitName)}/entry/path/item`;
  await box.put(copy, url);
  await runRole(box, buildkit({ version: '0.12.5', enabled: false, undoDropped: 'recorded' }));
  expect(await box.get(copy)).toBeUndefined();
});
