import { packageRepo, pip, pkg, pkgAbsent, reboot, sh } from '../../../lib/index.ts';
import { planRole } from '../../../lib/testing/plan.ts';
import { stubRunningService } from '../../lib/resources/packages/running-service.ts';
import { aptHost, hostWithVendorPackage, runOnBox } from '../../lib/resources/packages/vendor-package.ts';
import { rpmRepository } from '../../support/package-fixtures.ts';
import { packageSandbox } from '../../support/package-sandbox.ts';
import { tempDir } from '../../support/resource-harness.ts';
import { sandboxHost } from '../../support/sandbox-host.ts';
import { ensuring, type FaultCases } from './case.ts';

const version = '1.0-1';

export const cases: FaultCases = {
  'repository-key-unverified': () =>
    planRole(
      ensuring(() => [packageRepo('a', { rpm: { baseurl: 'http://a.test', key: { url: 'http://a.test/key' } } })]),
    ),
  'apt-sources-unreadable': async () => runOnBox(await hostWithVendorPackage(), pkg('editor')),
  async 'package-removed'() {
    const box = await aptHost([
      { name: 'rpc', version },
      { name: 'nfs', version, depends: ['rpc'] },
    ]);
    await box.inside(sh`apt-get -y install nfs`);
    await stubRunningService(box, 'apt', 'nfs');
    await runOnBox(box, pkgAbsent('rpc'));
  },
  async 'package-locked'() {
    const repository = await rpmRepository(await tempDir(), [{ name: 'db', version }]);
    const box = await packageSandbox();
    await box.inside(sh`: >/var/lib/dpkg/status
rm -rf /etc/yum.repos.d/* /var/cache/dnf /var/lib/dnf && mkdir -p /etc/yum.repos.d /etc/dnf/plugins
printf '[ours]\nname=ours\nbaseurl=file://%s\ngpgcheck=0\n' ${repository} >/etc/yum.repos.d/ours.repo
dnf -y install db && echo 'db-0:1.0-1.*' >/etc/dnf/plugins/versionlock.list`);
    await runOnBox(box, pkg('db', { hold: false }));
  },
  async 'reboot-new-kernel'() {
    const host = await sandboxHost({ folders: ['/boot', '/run'] });
    await host.shell(sh`rm -f /run/systemd/container; touch /boot/vmlinuz-9`);
    await host.run(ensuring(() => [reboot()]));
  },
  async 'venv-other-python'() {
    const host = await sandboxHost({ folders: ['/srv'] });
    await host.shell(
      sh`python3 -m venv --without-pip /srv/venv; cd /srv/venv/lib/*/site-packages && mkdir pip-1.dist-info`,
    );
    // A stub, because the machine has one version of Python.
    await host.box.stub('python9', 'echo Python 9.1.0');
    await host.run(ensuring(() => [pip('/srv/venv', { python: 'python9' })]));
  },
};
