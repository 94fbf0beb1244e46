/* evidence
needs: own hosts
keepsDefaultCluster: false
covers: [docs/examples/web-and-database, lib/engine, lib/resources/handlers, lib/resources/services]
proves:
  Example project, killed after each change: hosts without a cluster
*/

import { expect, test, vi } from 'vitest';
import {
  countReloads,
  createCertificate,
  exampleHosts,
  exampleInventory,
  examplePlaybook,
  fetchPage,
  runExample,
} from '../e2e/example-project.ts';
import { changed, lab, ssh } from '../e2e/site.ts';
import { killAtEachChange } from './kill-playbook.ts';

test('the example converges on Debian and el9 when it is killed after each change, and each handler runs once', async () => {
  vi.stubEnv('KONVERGE_LAB_SYSTEMS', 'mn03=el9');
  lab('reset', ...exampleHosts);
  createCertificate();
  // The exporter calls mv once. The timer's calls are told apart by the variable that systemd sets.
  const countingMv = `#!/bin/sh\ncase $2 in */node.prom) [ "$INVOCATION_ID" ] || echo ran >>/var/tmp/exports ;; esac\nexec /usr/bin/mv "$@"\n`;
  for (const host of exampleHosts) ssh(host, 'cat >/usr/local/bin/mv && chmod 755 /usr/local/bin/mv', countingMv);

  const kills = await killAtEachChange({}, examplePlaybook('site'), ...exampleInventory);

  expect(kills.length).toBeGreaterThanOrEqual(10);
  const again = runExample('site');
  expect([again.code, changed(again)]).toEqual([0, []]);
  for (const host of exampleHosts) {
    const sshd = host === 'mn03' ? 'sshd' : 'ssh';
    const countRestarts = `journalctl -q -u ${sshd} -t systemd | grep -c Stopped`;
    expect(ssh(host, fetchPage('/'))).toContain('Welcome');
    expect(ssh(host, `${countReloads('nginx')}; ${countRestarts}; cat /var/tmp/exports`)).toBe('1\n1\nran');
  }
});

test('the rolling reboot restarts only the host that needs it', async () => {
  createCertificate();
  ssh('mn03', 'touch /run/reboot-required');
  expect(changed(runExample('reboot', '--check'))).toContain('mn03 reboot reboot when required');
  ssh('mn02', 'touch /run/still-up');
  expect(runExample('reboot')).toMatchObject({ code: 0, failures: [] });
  expect(ssh('mn03', `test ! -e /run/reboot-required && ${fetchPage('/')}`)).toContain('Welcome');
  expect(ssh('mn02', 'ls /run/still-up')).toBe('/run/still-up');
});
