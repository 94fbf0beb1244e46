/* evidence
needs: own hosts
keepsDefaultCluster: true
covers: [lib/engine/rollback, lib/resources/services]
proves:
  Rollback of the README's role and the tutorial's balancer: hosts without a cluster
*/

import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { textOf } from '../docs/markdown.ts';
import { examplesOf, filesOf } from '../docs/pages.ts';
import { createProject, program, tutorial } from '../docs/tutorial.ts';
import { changed, expectSuccess, lab, runNode, ssh } from '../e2e/site.ts';
import { hostEntry } from '../lab/host-entry.ts';
import { installCommand } from '../lab/install.ts';

// The roles are those of the pages, unchanged. Each case edits a template or a var, as their user would.

const hosts = ['en10', 'en11'] as const;
const ports = { backend: 9001, badGateway: 9002, taken: 22 };
const onHosts = (command: string, input?: string) => hosts.map((host) => ssh(host, command, input));

const folder = createProject(tutorial);
const write = (path: string, content: string) => writeFileSync(join(folder, path), content);

function deploy(role: string, vars: object) {
  write(
    'playbooks/site.ts',
    `import { main, play, playbook } from 'konverge';
import type { inventory } from '../hosts.ts';
import { ${role} } from '../roles/${role}/index.ts';
export const site = playbook<typeof inventory>('site', ({ all }) => [play('Deploy', all, [${role}(${JSON.stringify(vars)})])]);
await main(import.meta, site);`,
  );
  return runNode([program, 'site', '--json'], folder);
}

const page = '<title>Shop</title>';

const backend = (port: number, status: string) =>
  `printf 'HTTP/1.0 ${status}\\r\\nContent-Length: ${page.length}\\r\\n\\r\\n${page}' >/run/${port}.http
systemd-run --quiet socat TCP-LISTEN:${port},fork,reuseaddr 'SYSTEM:read line; cat /run/${port}.http; cat >/dev/null'`;

beforeAll(() => {
  lab('reset', ...hosts);
  onHosts(installCommand('socat', 'ufw', 'curl'));
  onHosts(`${backend(ports.backend, '200 OK')}\n${backend(ports.badGateway, '502 Bad Gateway')}`);

  const entries = hosts.map((name) => [name, { address: hostEntry(name).address, ssh: hostEntry(name).ssh }]);
  write(
    'hosts.ts',
    `import { defineInventory, groupVars, z } from 'konverge';
const vars = groupVars('group_vars', z.object({}));
export const inventory = defineInventory({ vars, hosts: ${JSON.stringify(Object.fromEntries(entries))}, groups: {} });`,
  );
  for (const path of ['group_vars/web.yaml', 'production', 'roles/shop'])
    rmSync(join(folder, path), { recursive: true });
  write('group_vars/all.yaml', '{}\n');
});
afterAll(() => rmSync(folder, { recursive: true }));

interface Example {
  readonly unit: string;
  readonly config: string;
  readonly deployGood: () => ReturnType<typeof deploy>;
}

const askHosts = () =>
  onHosts("curl -s --noproxy '*' -w ' %{http_code}' -H 'Host: example.com' http://localhost/ || :");

function expectRollback({ unit, config, deployGood }: Example, deployBad: Example['deployGood'], cause: RegExp): void {
  const readTraces = () => onHosts(`stat -c %z ${config}; systemctl show -p InvocationID,ExecReload ${unit}`);
  const [traces, contents] = [readTraces(), onHosts(`cat ${config}`)];

  const { code, failures } = deployBad();
  const [first, second] = failures;
  expect([code, ...failures.map(({ error }) => error.message)]).toEqual([
    2,
    expect.stringMatching(cause),
    `not changed, because a change failed on ${first?.host}`,
  ]);

  const now = readTraces();
  expect(hosts.filter((_, i) => now[i] === traces[i])).toEqual([second?.host]);
  expect(onHosts(`cat ${config}`)).toEqual(contents);
  expect(askHosts()).toEqual([`${page} 200`, `${page} 200`]);

  onHosts(`systemctl restart ${unit}`);
  expect(askHosts()).toEqual([`${page} 200`, `${page} 200`]);
  expect(changed(expectSuccess(unit, deployGood()))).toEqual([]);
}

describe("the README's role", () => {
  const proxy = `proxy_pass http://127.0.0.1:${ports.backend};`;
  const site = `server { listen <%= port %>; server_name <%= domain %>; location / { ${proxy} } }\n`;
  const deploySite = (template: string) => {
    write('roles/web/templates/site.conf.ejs', template);
    // Debian's default site has this port too.
    return deploy('web', { domain: 'example.com', port: 80 });
  };
  const example = { unit: 'nginx', config: '/etc/nginx/conf.d/site.conf', deployGood: () => deploySite(site) };

  beforeAll(() => {
    mkdirSync(join(folder, 'roles/web/templates'), { recursive: true });
    write('roles/web/index.ts', examplesOf(textOf('README.md'))[0]?.code ?? '');
    expectSuccess('web', example.deployGood());
  });
  afterAll(() => void onHosts('systemctl stop nginx'));

  test.each([
    ['a taken port', 'listen', `listen ${ports.taken}; listen`, /rejected the reload.*; rolled back/],
    ['a typo', 'listen', 'lisen', /is invalid.*rolled back/],
    [
      'a name for which the default site answers',
      'server_name ',
      'server_name www.',
      /waiting for: http.*; rolled back/,
    ],
    ['a backend that answers 502', `${ports.backend}`, `${ports.badGateway}`, /waiting for: http.*; rolled back/],
  ])('%s is rolled back on the first host, and reaches no other', (_, from, to, cause) => {
    expect(onHosts("curl -s --noproxy '*' http://localhost/")[0]).toContain('Welcome to nginx');
    expectRollback(example, () => deploySite(site.replace(from, to)), cause);
  });
});

describe("the tutorial's balancer", () => {
  const templatePath = 'roles/balancer/templates/haproxy.cfg.ejs';
  const original = filesOf(tutorial).get(templatePath) ?? '';
  const deployBalancer = (template: string, port = ports.backend) => {
    write(templatePath, template);
    return deploy('balancer', { servers: [{ name: 'web1', address: '127.0.0.1', port }] });
  };
  const example = { unit: 'haproxy', config: '/etc/haproxy/haproxy.cfg', deployGood: () => deployBalancer(original) };

  beforeAll(() => void expectSuccess('balancer', example.deployGood()));

  test.each([
    ['a taken port', 'bind :80\n', `bind :80\n  bind :${ports.taken}\n`, /rejected the reload.*; rolled back/],
    ['a typo', 'option redispatch', 'option redispach', /failed to reload; rolled back/],
  ])('%s is rolled back on the first host, and reaches no other', (_, from, to, cause) => {
    expectRollback(example, () => deployBalancer(original.replace(from, to)), cause);
  });

  test('a backend that answers 502 is kept, as the page says', () => {
    expect(tutorial).toContain('it cannot see a backend that is down or answers 502');
    expectSuccess('balancer', deployBalancer(original, ports.badGateway));
    expect(askHosts()).toEqual(hosts.map(() => expect.stringMatching(/ 50[23]$/)));
  });
});
