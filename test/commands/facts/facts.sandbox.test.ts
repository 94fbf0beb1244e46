/* evidence
needs: no lab
covers: [commands/facts, lib/cli/adhoc, lib/resources/facts, playbooks/facts.ts]
proves:
  Facts of hosts: hosts without a cluster
*/

import { hostname } from 'node:os';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { factsCommand } from '../../../commands/facts/command.ts';
import { callCommand, createLoopbackInventory, execPlaybook } from '../../support/loopback.ts';
import { freePort, prepareMachine, type Sshd, startSshd } from '../../support/sshd.ts';

let sshd: Sshd;
let inventory: ReturnType<typeof createLoopbackInventory>;

beforeAll(async () => {
  prepareMachine();
  sshd = await startSshd();
  const { port, key: identity, knownHosts } = sshd;
  inventory = createLoopbackInventory([
    { name: 'cp1', groups: ['cp'], user: 'root', port, identity, knownHosts },
    { name: 'dead', groups: [], user: 'root', port: await freePort(), identity, knownHosts },
    { name: 'cp2', groups: ['cp'], user: 'root', port, identity, knownHosts },
  ]);
}, 300_000);
afterAll(async () => {
  inventory.remove();
  await sshd.remove();
});

it('facts prints one table per host, in inventory order', async () => {
  const { code, stdout, stderr } = await execPlaybook('facts.ts', ['-i', inventory.file, '--limit', 'cp2:cp1']);
  expect(stdout.match(/^\S+$/gm)).toEqual(['cp1', 'cp2']);
  expect(stdout).toMatch(/^ {2}os {17}\w+ [\d.]+/m);
  expect(stdout).toMatch(new RegExp(`^  hostname {11}${hostname()}$`, 'm'));
  expect(stdout).toMatch(/^ {2}memory {13}\d+ MiB$/m);
  expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
});

it('facts --json prints one object per host and reports unreachable hosts on stderr', async () => {
  const { code, stdout, stderr } = await callCommand(factsCommand(), ['-i', inventory.file, '--json']);
  const lines: readonly Readonly<Record<string, unknown>>[] = stdout
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
  expect(lines.map((line) => Object.keys(line))).toEqual([['cp1'], ['cp2']]);
  expect(lines[0]?.['cp1']).toMatchObject({
    hostname: hostname(),
    cpus: expect.any(Number),
    os: { major: expect.any(Number) },
  });
  expect(stderr).toMatch(/^✖ dead: .*refused the connection/);
  expect(code).toBe(4);
});
