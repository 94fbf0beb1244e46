import { expect, test } from 'vitest';
import { roleVars } from '../../../cluster/role-vars.ts';
import { findResource, planRole } from '../../../entries/testing.ts';
import { type Script, sh } from '../../../lib/index.ts';
import { createCluster } from '../../../lib/inventory/index.ts';
import { runTools } from '../../../lib/resources/packages/package-tools.ts';
import { aptLayout, dnfLayout } from '../../../lib/resources/packages/repo-definition.ts';
import { packageRepos } from '../../../roles/package-repos/index.ts';
import { proxyAndCa } from '../../../roles/proxy-and-ca/index.ts';
import { appendVars } from '../../cluster/checks/invalid-case.ts';
import { serve } from '../../support/file-server.ts';
import { loadFixture } from '../../support/inventory.ts';
import { packageSandbox } from '../../support/package-sandbox.ts';
import { converge, localWriter } from '../../support/resource-harness.ts';
import { runRole } from '../../support/role-machine.ts';

// The real apt and dnf. The proxy and the repositories are stubs that record each request and answer 404.

const others = { vendor: 'vendor.corp.test', wildcard: 'a.wild.test', outside: 'othercorp.test' };

async function createHost(family: 'debian' | 'rhel') {
  const [proxy, server, box] = [await serve({}), await serve({}), await packageSandbox()];
  const urlOf = (name: string, path: string): string => `${server.url.replace('127.0.0.1', name)}/${path}`;
  const inventory = await loadFixture(
    appendVars(`proxy: { http: "${proxy.url}", except: [corp.test, "*.wild.test"] }
mirror:
  extends: upstream
  kubernetesPackages: ${urlOf('nexus.corp.test', 'kubernetes')}
  packageMirror: { rocky: "${urlOf('nexus.corp.test', 'rocky')}" }
`),
  );
  const [host] = inventory.hosts;
  if (host === undefined) throw new Error('no host');
  const vars = roleVars(createCluster(inventory, ['etcd']).group);
  await box.inside(sh`rm -rf /etc/apt/sources.list /etc/apt/sources.list.d/* /etc/apt/apt.conf.d/* /etc/yum.repos.d/* /usr/local/share/ca-certificates
mkdir -p /etc/yum.repos.d
printf '[main]\nskip_if_unavailable=True\n' >/etc/dnf/dnf.conf
echo 127.0.0.1 nexus.corp.test ${Object.values(others)} >/etc/hosts`);
  const put = (path: string, text: string) => box.inside(sh`printf %s ${text} >${path}`);
  for (const [name, address] of Object.entries(others)) {
    await put(`/etc/apt/sources.list.d/${name}.list`, `deb ${urlOf(address, name)} /\n`);
    await put(`/etc/yum.repos.d/${name}.repo`, `[${name}]\nbaseurl=${urlOf(address, name)}\n`);
  }
  const { deb, rpm } = vars.kubePackages(host);
  for (const layout of [aptLayout('kubernetes', deb), dnfLayout('kubernetes', rpm)])
    await put(layout.path, layout.definition(layout.keyPath));
  const plan = await planRole(packageRepos(vars.packageRepos(host)), { family: 'rhel' });
  for (const name of ['rocky', 'rocky-extras'])
    await converge('dash', findResource(plan, `file /etc/yum.repos.d/${name}.repo`), box);

  /** Returns the repositories that were requested since the last call. */
  const takeRequests = () => {
    const [direct, proxied] = [server, proxy].map(({ requests }) =>
      [
        ...new Set(requests.splice(0).map((line) => /^GET (?:http:\/\/[^/]+)?\/(\w+)/.exec(line)?.[1] ?? line)),
      ].toSorted(),
    );
    return { direct, proxied };
  };
  return {
    box,
    takeRequests,
    applyRole: () => runRole({ environment: box }, proxyAndCa(vars.proxyAndCa(host)), false, host, family),
  };
}

test.each<['debian' | 'rhel', Script, readonly string[]]>([
  ['debian', sh`apt-get update; :`, ['kubernetes']],
  ['rhel', sh`dnf --releasever 9 makecache; :`, ['kubernetes', 'rocky']],
])('the package manager of %s obeys proxy.except', async (family, refresh, mirrors) => {
  const { box, takeRequests, applyRole } = await createHost(family);
  const { notes } = await applyRole();
  expect(notes).toEqual([others.vendor, others.wildcard].map((name) => expect.stringContaining(name)));
  expect((await applyRole()).changed).toEqual([]);

  await runTools(localWriter('dash', box), refresh, { what: 'refresh' });
  expect(takeRequests()).toEqual({ direct: [...mirrors, 'vendor', 'wildcard'], proxied: ['outside'] });
  await box.inside(refresh);
  expect(takeRequests()).toEqual({ direct: mirrors, proxied: ['outside', 'vendor', 'wildcard'] });
});

test.each<['debian' | 'rhel', Script]>([
  ['debian', sh`apt-get update`],
  ['rhel', sh`dnf --releasever 9 makecache`],
])('on %s, an exception with a port gets a note whose advice works', async (family, refresh) => {
  const [proxy, server, box] = [await serve({}), await serve({}), await packageSandbox()];
  const address = `nexus.test:${new URL(server.url).port}`;
  await box.inside(sh`rm -rf /etc/apt/sources.list /etc/apt/sources.list.d/* /etc/apt/apt.conf.d/* /etc/yum.repos.d/* /usr/local/share/ca-certificates
mkdir -p /etc/yum.repos.d
printf '[main]\n' >/etc/dnf/dnf.conf
echo 127.0.0.1 nexus.test >/etc/hosts`);

  const notesFor = async (...except: string[]) => {
    const role = proxyAndCa({ proxy: { http: proxy.url, https: proxy.url, except } });
    return (await runRole({ environment: box }, role, false, undefined, family)).notes;
  };
  const clientsOf = ({ requests }: typeof server) => [
    ...new Set(requests.splice(0).map((line) => /packages|curl/.exec(line)?.[0])),
  ];
  // The repository is added after the role has run, as by a later role.
  const fetch = async () => {
    const script = sh`echo deb http://${address}/packages / >/etc/apt/sources.list.d/nexus.list
printf '[nexus]\nbaseurl=%s\n' http://${address}/packages >/etc/yum.repos.d/nexus.repo
${refresh}
curl --config /root/.curlrc http://${address}/curl
rm /etc/apt/sources.list.d/nexus.list /etc/yum.repos.d/nexus.repo`;
    await runTools(localWriter('dash', box), script, { what: 'refresh' });
    return { direct: clientsOf(server), proxied: clientsOf(proxy) };
  };

  expect(await notesFor(address)).toEqual([expect.stringMatching(`${address}.*add nexus.test to proxy.except`)]);
  expect(await fetch()).toEqual({ direct: [], proxied: ['packages', 'curl'] });

  expect(await notesFor(address, 'nexus.test')).toEqual([]);
  expect(await fetch()).toEqual({ direct: ['packages', 'curl'], proxied: [] });
});
