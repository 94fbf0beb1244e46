import { expect, it } from 'vitest';
import { upgradeStages } from '../../../entries/cluster.ts';
import { playbookCommand } from '../../../lib/cli/main.ts';
import { upgrade } from '../../../playbooks/upgrade.ts';
import { serve } from '../../support/file-server.ts';
import { createProject, mirrorAt, sha256 } from './project.ts';

const runc = '/github/opencontainers/runc/releases/download/v1.1.99/runc';
const vars = "versions: { kubernetes: '1.33.4' }\nupgradePath: [{ kubernetes: '1.32.3', runc: '1.1.99' }]\n";

it('a download that only a step of upgradePath needs is refused up front, and accepted after lock', async () => {
  const { url } = await serve({ [`${runc}.amd64`]: { body: Buffer.from('runc') } });
  const project = await createProject(vars + mirrorAt(url));
  // The hosts reject every connection, so a stub replaces the guard and the probes that find the declared step.
  const stages: typeof upgradeStages = {
    ...upgradeStages,
    find: ({ hosts }) => Promise.resolve(upgradeStages.declared(hosts)),
  };
  const { guard: _, ...unguarded } = upgrade;
  const check = () => project.run(playbookCommand({ ...unguarded, stages }), '--check');
  expect(await check()).toMatchObject({ code: 3, stderr: expect.stringMatching(/step to 1\.32\.3[^]*runc-1\.1\.99/) });
  expect(project.connections()).toBe(0);
  expect(await project.lock([upgrade])).toMatchObject({ code: 0 });
  expect(project.pins()).toEqual({ 'runc-1.1.99/amd64': sha256('runc') });
  expect(await check()).toMatchObject({
    code: 4,
    stderr: expect.stringMatching(/1 of 2: Kubernetes 1\.32\.3.*\n.*2 of 2: Kubernetes 1\.33\.4/),
  });
});
