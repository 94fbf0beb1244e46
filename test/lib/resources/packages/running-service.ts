import { sh } from '../../../../lib/script/sh.ts';
import type { PackageSandbox } from '../../../support/package-sandbox.ts';

/** Installs a stub of systemctl, for which NAME.service runs, and has a file of that package as its unit file. */
export async function stubRunningService(box: PackageSandbox, manager: 'apt' | 'dnf', name: string): Promise<void> {
  const stub = `#!/bin/sh
case $* in
  list-units*) echo '${name}.service loaded active running' ;;
  *FragmentPath*) ${manager === 'apt' ? 'dpkg-query -L' : 'rpm -ql'} ${name} | tail -n 1 ;;
  *MainPID*) echo 0 ;;
esac
`;
  await box.inside(sh`rm -f /usr/bin/systemctl; printf %s ${stub} >/usr/bin/systemctl; chmod 755 /usr/bin/systemctl`);
}
