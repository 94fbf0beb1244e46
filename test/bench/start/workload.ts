// 37 resources that are up to date, as a playbook of konverge and as one of Ansible. All hosts share one folder.
import { chmodSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const numbers = [0, 1, 2, 3, 4, 5, 6, 7, 8];

export const resourceCount = 1 + 4 * numbers.length;

/** Creates the desired state, so that no run writes to this machine. */
export function createFiles(folder: string): void {
  for (const directory of [folder, ...numbers.map((i) => `${folder}/${i}`)]) {
    mkdirSync(directory, { recursive: true });
    chmodSync(directory, 0o755);
  }
  for (const i of numbers) {
    const config = `${folder}/${i}/config`;
    writeFileSync(config, `port = ${i}\n`);
    chmodSync(config, 0o644);
    symlinkSync('config', `${folder}/${i}/link`);
  }
  writeFileSync(join(folder, 'settings'), numbers.map((i) => `key${i} = on\n`).join(''));
}

export const konvergePlaybook = (folder: string): string => `
import { directory, file, line, main, play, playbook, symlink, tasks } from 'konverge';
const folder = ${JSON.stringify(folder)};
const configure = tasks('bench', ({ ensure }) =>
  ensure(
    directory(folder),
    ${JSON.stringify(numbers)}.map((i) => [
      directory(\`\${folder}/\${i}\`),
      file(\`\${folder}/\${i}/config\`, { content: \`port = \${i}\\n\` }),
      symlink(\`\${folder}/\${i}/link\`, 'config'),
      line(\`\${folder}/settings\`, { line: \`key\${i} = on\` }),
    ]),
  ),
);
export const site = playbook('site', ({ all }) => [play('Configure', all, [configure])]);
await main(import.meta, site);
`;

export function ansiblePlaybook(folder: string): string {
  const ownership = { owner: 'root', group: 'root' };
  const directory = (path: string) => ({ file: { path, state: 'directory', mode: '0755', ...ownership } });
  const tasks = numbers.flatMap((i) => [
    directory(`${folder}/${i}`),
    { copy: { dest: `${folder}/${i}/config`, content: `port = ${i}\n`, mode: '0644', ...ownership } },
    { file: { path: `${folder}/${i}/link`, src: 'config', state: 'link' } },
    { lineinfile: { path: `${folder}/settings`, line: `key${i} = on` } },
  ]);
  return JSON.stringify([{ hosts: 'all', tasks: [directory(folder), ...tasks] }]);
}
