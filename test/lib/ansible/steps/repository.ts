import { once } from 'node:events';
import { chmodSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll } from 'vitest';
import { z } from 'zod';
import { runAnsible } from '../../../support/ansible.ts';
import { prepareMachine, type Sshd, startSshd, users } from '../../../support/sshd.ts';
import { createProject } from './project.ts';

/** A task that appends a line to the log. It needs no Python on the host, which keeps the tests quick. */
export const log = (text: string, keywords = ''): string =>
  `{ raw: ${JSON.stringify(`echo "{{ inventory_hostname }} ${text}" >>OUT/log`)}, ${keywords} }`;

/**
 * Starts the hosts h1 and h2 of the group `web`, and returns a function that creates an Ansible repository for them.
 * Their user is set only in ansible.cfg. The host `off` closes each connection.
 */
export function useRepositories() {
  let servers: Sshd[];
  const off = createServer((socket) => socket.destroy());
  beforeAll(async () => {
    prepareMachine();
    await once(off.listen(0, '127.0.0.1'), 'listening');
    const config = 'SetEnv SHLVL=5 PATH=/usr/bin:/bin:/opt/login http_proxy=from-login';
    servers = await Promise.all([1, 2].map(() => startSshd({ ownRun: true, config })));
  });
  afterAll(() => {
    off.close();
    return Promise.all(servers.map((server) => server.remove()));
  });
  return (version: string, files: Readonly<Record<string, string>>) => {
    const [h1, h2] = servers.map(
      ({ port, key, knownHosts }) =>
        `ansible_host=127.0.0.1 ansible_port=${port} ansible_private_key_file=${key} ansible_ssh_common_args='-o UserKnownHostsFile=${knownHosts}'`,
    );
    const { port: offPort } = z.object({ port: z.number() }).parse(off.address());
    const project = createProject(
      {
        'hosts.ts': `import { fromAnsible, groupVars, z } from 'konverge';
export const inventory = fromAnsible('inventory', { repository: import.meta.dirname, groups: {}, vars: groupVars('group_vars', z.strictObject({})) });`,
        'ansible.cfg': `[defaults]\ninventory = inventory\nremote_user = ${users.trusted}\n[ssh_connection]\nusetty = false\nssh_args = -C`,
        inventory: `[web]\nh1 ${h1}\nh2 ${h2}\n[other]\noff ansible_host=127.0.0.1 ansible_port=${offPort}`,
        'out/log': '',
        ...files,
      },
      version,
    );
    /** Returns the lines of the log by host, each in order, and empties it. */
    const takeLog = (): readonly string[] => {
      const lines = project.read('log').split('\n').filter(Boolean);
      project.write('out/log', '');
      return lines.toSorted((a, b) => `${a.split(' ')[0]}`.localeCompare(`${b.split(' ')[0]}`));
    };
    chmodSync(join(project.out, 'log'), 0o666);
    return {
      ...project,
      takeLog,
      servers,
      /** Runs ansible-playbook by itself, and returns the log. */
      runOriginal: async (...args: readonly string[]) => {
        await runAnsible('ansible-playbook', args, { cwd: project.folder, version });
        return takeLog();
      },
    };
  };
}
