import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { fakeFacts, host, planRole, resourceTitles } from '../../../entries/testing.ts';
import { extraModules, needsExtraModules } from '../../../kube/host/extra-modules.ts';
import { noActiveUfw } from '../../../kube/host/ufw.ts';
import { definePort } from '../../../kube/ports.ts';
import { sh } from '../../../lib/index.ts';
import { serviceFile, servicePath } from '../../../roles/firewalld/rules.ts';
import { packageRepos } from '../../../roles/package-repos/index.ts';
import { converge, localWriter, noPriorChanges, runOn } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';

describe('firewalld', () => {
  const path = servicePath('konverge-hosts');
  const ports = [definePort('ipencap', 'calico-node'), definePort('vrrp', 'keepalived')];

  test("the real firewalld accepts the protocols with Red Hat's /etc/protocols, and a working file stays", async () => {
    const box = await sandbox();
    await box.put('/etc/protocols', readFileSync('/etc/protocols', 'utf8').replace(/^ipencap.*/m, 'ipv4 4 IPv4'));
    await converge('dash', serviceFile('konverge-hosts', ports, 'debian'), box.environment);
    const check = async () => (await runOn('dash', sh`firewall-offline-cmd --check-config`, box.environment)).code;
    expect(await check()).toBe(0);
    await box.put(
      path,
      String(await box.get(path))
        .replace('"4"', '"ipencap"')
        .replace('"112"', '"vrrp"'),
    );
    expect(await check()).not.toBe(0);
    expect(await converge('dash', serviceFile('konverge-hosts', ports, 'debian'), box.environment)).toEqual([]);
    expect(await converge('dash', serviceFile('konverge-hosts', ports, 'rhel'), box.environment)).toHaveLength(1);
  });

  test('an active ufw is refused until firewalld is configured', async () => {
    const box = await sandbox();
    await box.put('/etc/ufw/ufw.conf', 'ENABLED=yes\n');
    await box.stub('iptables', 'exit 0');
    await expect(converge('dash', noActiveUfw(path), box.environment)).rejects.toMatchObject({ code: 'Refused' });
    await box.put(path, '');
    expect(await converge('dash', noActiveUfw(path), box.environment)).toEqual([]);
  });
});

describe('kernel-modules-extra', () => {
  const factsWith = (kernel: string) => fakeFacts(host('a', '10.0.0.1'), 'rhel', { kernel });

  test.each([
    ['6.12.0-55.12.1.el10_0.x86_64', 'kernel-modules-extra', '6.12.0-55.12.1.el10_0'],
    ['6.12.0-89.el10.x86_64_v2', 'kernel-modules-extra', '6.12.0-89.el10'],
    ['6.12.0-89.el10.aarch64+64k', 'kernel-64k-modules-extra', '6.12.0-89.el10'],
  ])('is installed for the running kernel %s, next to later versions', (kernel, name, version) => {
    const resource = extraModules(factsWith(kernel));
    const changesWith = (...versions: readonly string[]) => {
      const rows = versions.map((each) => `${name}\t${each}\tinstalled\t\n`).join('');
      return resource.diff(
        resource.probe.parse(Buffer.from(`dnf\n${rows}newer ${name}\n# dnf.conf\n`)),
        noPriorChanges,
      );
    };
    expect(changesWith('6.12.0-99.el10')).toEqual([{ path: `install ${name}`, to: version }]);
    expect(changesWith('6.12.0-99.el10', version)).toEqual([]);
  });

  test.each(['5.14.0-427.el9_4.x86_64', '6.12.0-100.el10uek.x86_64', '6.1.0-18-amd64'])(
    'is not needed for %s',
    (kernel) => {
      expect(needsExtraModules(factsWith(kernel))).toBe(false);
    },
  );

  test('asks for an upgrade and a reboot if no repository has that version', async () => {
    const box = await sandbox();
    await box.stub('dnf', 'exit 0');
    const resource = extraModules(factsWith('6.12.0-55.el10.x86_64'));
    const state = resource.probe.parse(Buffer.from('dnf\n\n# dnf.conf\n'));
    await expect(resource.apply(localWriter('dash', box.environment), state, noPriorChanges)).rejects.toMatchObject({
      code: 'PackageMissing',
      details: { fix: expect.stringContaining('reboot') },
    });
  });
});

test.each([
  ['https', 'pkg ca-certificates'],
  ['http', 'file /etc/apt/sources.list.d/debian.sources'],
])('the first step for a Debian mirror with %s is %s', async (scheme, first) => {
  expect(resourceTitles(await planRole(packageRepos({ debian: `${scheme}://mirror.example/debian` })))[0]).toBe(first);
});
