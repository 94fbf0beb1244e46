/** A project with one local host, whose playbook writes the file `out`. */
export const shopProject = (playbook: string): readonly (readonly [string, string])[] => [
  [
    'hosts.ts',
    `import { defineInventory, groupVars, z } from 'konverge';
export const inventory = defineInventory({
  vars: groupVars('shop_vars', z.strictObject({ shop: z.strictObject({ port: z.int() }) })),
  hosts: { here: { address: '127.0.0.1', local: true, become: { method: 'none' } } },
  groups: {},
});`,
  ],
  ['shop_vars/all.yaml', 'shop: { port: 80 }\n'],
  ['playbooks/site.ts', playbook],
];

export const shopPlaybook = `import { file, main, play, playbook, tasks } from 'konverge';
import type { inventory } from '../hosts.ts';
const site = playbook<typeof inventory>('site', ({ all }) => [
  play('Deploy', all, [tasks('shop', ({ ensure }, vars) => ensure(file(\`\${process.cwd()}/out\`, {
    content: \`port=\${vars.shop.port}\`,
    owner: 'root',
  })))], { serial: 1 }),
]);
await main(import.meta, site);
`;

/** Each typo with its line, and what a run that ignores it writes. */
export const typos = [
  { word: 'shop.port', typo: 'shop.prot', line: 5, content: 'port=undefined' },
  { word: 'owner', typo: 'onwer', line: 6, content: 'port=80' },
  { word: 'serial', typo: 'seriel', line: 7, content: 'port=80' },
];

/** A module with one confusing type error in each statement, and what konverge says about each. */
export const misuses = {
  code: `import { defineRole, type HostSet, pkg, play, service, tasks, z } from 'konverge';
const web = defineRole({ name: 'web', vars: z.object({ port: z.int().default(80) }), run: async () => {} });
export const misuse = (all: HostSet<unknown>) => [
  play('a', all, [web]),
  play('b', all, [pkg('nginx')]),
  tasks('c', ({ ensure }) => ensure(web())),
  service('nginx', { restartOn: ['/etc/nginx/nginx.conf'] }),
  service('nginx', { validate: 'nginx -t' }),
];`,
  messages: [
    'the role is not called',
    'a resource is not a step',
    'a role is not a resource',
    'a path or name is not a resource',
    'a string is not a Script',
  ],
};
