import { expect, test } from 'vitest';
import { buildkit } from '../../../roles/buildkit/index.ts';
import { unitPath } from '../../../roles/buildkit/paths.ts';
import { serveRelease, shellStub } from '../../support/release-archive.ts';
import { createRoleMachine, runRole } from '../../support/role-machine.ts';

const url = 'http://proxy.test:3128';
const pulls = { proxy: { http: url, https: url, except: [] }, keepDirectPulls: true };
const release = (script: string) =>
  serveRelease({ 'bin/buildkitd': shellStub(script), 'bin/buildctl': shellStub(':') });

test.each(['namespace', 'release'])('a BuildKit with direct pulls gets the proxy only with a new %s', async (what) => {
  const box = await createRoleMachine();
  const source = await release(':');
  const run = (vars: object) => runRole(box, buildkit({ version: '0.12.5', source, ...vars }));
  await run({});
  const kept = await run(pulls);
  expect(kept.changed).toEqual([]);
  expect(kept.notes).toContainEqual(expect.stringContaining('until its next update'));

  const changed = { ...pulls, ...(what === 'release' ? { source: await release('true') } : { namespace: 'images' }) };
  await run(changed);
  expect(await box.get(unitPath)).toContain(`HTTP_PROXY=${url}`);
  expect((await run(changed)).changed).toEqual([]);
});
