import { resolve } from 'node:path';
import { inventory as example } from '../../../docs/examples/web-and-database/hosts.ts';
import { inventory as lab } from '../hosts.ts';
import type { HostName } from '../layout.ts';

const entry = (name: HostName) => ({ address: lab.hosts[name]?.address ?? '', ssh: lab.hosts[name]?.ssh ?? {} });

/** The example project on two lab hosts, each of which is a web server and a database host. */
export const inventory = {
  ...example,
  vars: { ...example.vars, folder: resolve(import.meta.dirname, '../../../docs/examples/web-and-database/group_vars') },
  hosts: { mn02: entry('mn02'), mn03: entry('mn03') },
  groups: { web: ['mn02', 'mn03'], db: ['mn02', 'mn03'] },
};
