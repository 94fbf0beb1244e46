/* evidence
needs: no lab
covers: [applications/certificates]
proves:
  ACME with certificates that were copied, or requested by hand: hosts without a cluster
*/

import { expect, test } from 'vitest';
import { sh } from '../../lib/index.ts';
import { acmeHost, renewalFile, site } from '../applications/certificates/acme-host.ts';

test('a copy without links is repaired, and no damage leads to a request in each run', async () => {
  const host = await acmeHost();
  const withWww = site({ domains: ['shop.test', 'www.shop.test'] });
  await host.run(site());

  await host.sh(sh`cd /etc; cp -rL letsencrypt copy; rm -r letsencrypt; mv copy letsencrypt`);
  await expect(host.renew()).rejects.toThrow('certbot.service');
  await host.sh(sh`sed -i '/^renew_before_expiry/d' ${renewalFile}`);
  expect((await host.run(site(), true)).changes).toEqual([
    "acmeCertificate shop: restore certbot's links in /etc/letsencrypt/live/shop",
  ]);
  await host.run(withWww);
  await host.expectServed('www.shop.test');
  expect([await host.sh(sh`ls /etc/letsencrypt/renewal`), await host.countIssued()]).toEqual(['shop.conf', 2]);

  await host.sh(sh`mv ${renewalFile} /run`);
  await expect(host.run(site())).rejects.toThrow(`certbot cannot renew shop: ${renewalFile} is missing`);
  await host.sh(sh`mv /run/shop.conf ${renewalFile}`);

  // certbot adds the domains of cli.ini to each request.
  await host.sh(sh`echo 'webroot-map = {"www.shop.test": "/var/lib/acme"}' >>/etc/letsencrypt/cli.ini`);
  await expect(host.run(site())).rejects.toThrow('further requests are refused');
  for (const check of [true, false]) await expect(host.run(site(), check)).rejects.toThrow('did not take its place');
  expect(await host.countIssued()).toBe(3);
});

test("an administrator's certificate keeps its key, hooks and settings", async () => {
  const host = await acmeHost();
  const served = { webroot: '/var/lib/served' };
  await host.sh(sh`mkdir ${served.webroot}; systemctl start nginx`);
  await host.requestByHand(
    '--webroot',
    '-w',
    served.webroot,
    '--reuse-key',
    '--preferred-chain',
    'Root, #1',
    '--post-hook',
    `echo "it's A" >>/run/hooks`,
    '--deploy-hook',
    'echo B >>/run/hooks',
  );
  const readKept = () =>
    host.sh(
      sh`cat /etc/letsencrypt/live/shop/privkey.pem; grep -E 'hook|reuse_key|chain = [^/]' ${renewalFile} | sort`,
    );
  const [kept, settings] = [await readKept(), await host.get(renewalFile)];

  await expect(host.run(site())).rejects.toThrow(/its webroot for renewals is \/var\/lib\/served.*\[foreign-file]/);
  await host.run(site(served));
  await host.expectServed('shop.test');
  expect([await host.get(renewalFile), await host.countIssued()]).toEqual([settings, 1]);

  await host.run(site({ ...served, domains: ['shop.test', 'www.shop.test'] }));
  await host.renew();
  await host.expectServed('www.shop.test');
  expect([await readKept(), await host.countIssued()]).toEqual([kept, 3]);
  expect(await host.sh(sh`cat /run/hooks`)).toBe("B\nit's A\n".repeat(3).trim());
});
