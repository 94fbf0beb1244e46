// Compares a role that changes nothing, as a step and under ansible-playbook. Run the fault test ansible-repository first,
// which prepares the hosts. The CPU time is the controller's, without Ansible's persistent SSH masters.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { lab } from '../e2e/site.ts';
import { createRepository, exampleHosts } from '../lab/ansible-repository.ts';
import { installIn } from '../support/install-package.ts';
import { median } from './comparison.ts';

const { values } = parseArgs({ options: { times: { type: 'string', default: '9' } } });
const work = mkdtempSync(join(tmpdir(), 'konverge-bench-'));

try {
  // The fault test stops its hosts after a pass.
  lab('start', ...Object.values(exampleHosts));
  const repository = createRepository(work);
  installIn(repository.folder);
  repository.migrate();
  writeFileSync(join(repository.folder, 'backup.yml'), '- { hosts: all, become: true, roles: [backup] }');
  const measure = (command: string) => {
    const times = repository.run('bash', '-c', `TIMEFORMAT='%R %U %S'; { time ${command} >/dev/null 2>&1; } 2>&1`);
    const [wall = 0, user = 0, system = 0] = times.split(' ').map(Number);
    return { wall, cpu: user + system };
  };
  // The first round fills the caches, and opens the connections that Ansible keeps.
  const [, ...rounds] = Array.from({ length: Number(values.times) + 1 }, () => ({
    default: measure('ansible-playbook backup.yml'),
    step: measure('node_modules/konverge/dist/program.js site --tags backup'),
    pipelining: measure('ANSIBLE_PIPELINING=true ansible-playbook backup.yml'),
  }));
  const format = (select: (round: (typeof rounds)[number]) => number): string => median(rounds.map(select)).toFixed(2);
  for (const baseline of ['default', 'pipelining'] as const)
    for (const time of ['wall', 'cpu'] as const)
      process.stdout.write(
        `${time}: step ${format((round) => round.step[time])} s, ansible-playbook (${baseline}) ${format((round) => round[baseline][time])} s, ratio ${format((round) => round.step[time] / round[baseline][time])}\n`,
      );
} finally {
  lab('stop', ...Object.values(exampleHosts));
  rmSync(work, { recursive: true, force: true });
}
