import { type AnyResource, sh, tasks } from '../../../../lib/index.ts';
import { runLocalPlay } from '../../../support/local-play.ts';
import { debRepository } from '../../../support/package-fixtures.ts';
import { type PackageSandbox, packageSandbox } from '../../../support/package-sandbox.ts';
import { tempDir } from '../../../support/resource-harness.ts';

export const vendorList = '/etc/apt/sources.list.d/vendor.list';

/** Returns a host whose only repository has these packages. */
export async function aptHost(packages: Parameters<typeof debRepository>[1]): Promise<PackageSandbox> {
  const repository = await debRepository(await tempDir(), packages);
  const box = await packageSandbox();
  await box.inside(sh`
rm -rf /etc/apt/sources.list.d/* /var/lib/apt/lists/* /var/lib/dpkg/triggers/*
printf 'Package: placeholder\nStatus: install ok installed\nVersion: 1\nArchitecture: all\n' >/var/lib/dpkg/status
echo ${`deb [trusted=yes] file:${repository} ./`} >/etc/apt/sources.list
apt-get update`);
  return box;
}

/** Installing `editor` defines a source again, with another key. A hook of dpkg stands in for the package's script. */
export async function hostWithVendorPackage(): Promise<PackageSandbox> {
  const box = await aptHost([{ name: 'editor', version: '1.0-1' }]);
  const source = (key: string) => `deb [signed-by=/etc/${key}.asc] file:/srv/vendor stable main`;
  await box.inside(sh`echo ${source('ours')} >/etc/apt/sources.list.d/ours.list
echo ${`DPkg::Post-Invoke { "echo '${source('vendor')}' >${vendorList}"; };`} >/etc/apt/apt.conf.d/99vendor`);
  return box;
}

/** Rejects with the host's error. */
export async function runOnBox(box: PackageSandbox, ...resources: readonly AnyResource[]) {
  const step = tasks('test', ({ ensure }) => ensure(resources));
  for (const event of await runLocalPlay(step, 1, () => box)) if (event.type === 'host-failed') throw event.error;
}
