import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { z } from 'zod';
import { installIn } from './install-package.ts';
import { baseVars, fiveHosts, type InventoryFixture } from './inventory.ts';

/**
 * A local server that acts as every host and counts connections. It announces the obsolete SSH 1.5,
 * which the client rejects for good, whereas a dropped connection would be retried.
 */
export interface RejectingServer {
  readonly connections: () => number;
  /** Creates a project whose hosts all point at this server, and returns its directory. */
  createProject(fixture: InventoryFixture): string;
  close(): void;
}

export async function startRejectingServer(): Promise<RejectingServer> {
  const folder = mkdtempSync(join(tmpdir(), 'konverge-cli-'));
  installIn(folder);
  let connections = 0;
  const server = createServer((socket) => {
    connections += 1;
    socket.on('error', () => undefined).end('SSH-1.5-test\r\n');
  });
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
  const { port } = z.object({ port: z.number() }).parse(server.address());
  return {
    connections: () => connections,
    createProject: (fixture) => writeProject(folder, fixture, port),
    close() {
      server.close();
      rmSync(folder, { recursive: true });
    },
  };
}

function writeProject(parent: string, { files = {}, ...fixture }: InventoryFixture, port: number): string {
  const folder = mkdtempSync(join(parent, 'x'));
  mkdirSync(join(folder, 'group_vars'));
  for (const [name, text] of Object.entries({ 'all.yaml': baseVars, ...files })) {
    writeFileSync(join(folder, 'group_vars', name), text);
  }
  writeFileSync(join(folder, 'hosts.ts'), formatHostsFile(fixture, port));
  return folder;
}

function formatHostsFile({ hosts = fiveHosts, groups }: InventoryFixture, port: number): string {
  const entries = Object.entries(hosts).map(([name, entry]) => [name, { ...entry, ssh: { host: '127.0.0.1', port } }]);
  const hostGroups = groups ?? { controlPlane: ['mn01', 'mn02', 'mn03'], workers: ['wn01', 'wn02'] };
  return `import { checkCluster, clusterVars } from 'konverge/cluster';
import { defineInventory, groupVars } from 'konverge';
export const inventory = defineInventory({
  vars: groupVars('group_vars', clusterVars, checkCluster),
  hosts: ${JSON.stringify(Object.fromEntries(entries))},
  groups: ${JSON.stringify(hostGroups)},
});
`;
}
