// The slower cases are in test/faults/acme*.servers.test.ts.

import { expect, test } from 'vitest';
import { acmeCertificateAbsent } from '../../../applications/certificates/index.ts';
import { sh } from '../../../lib/index.ts';
import { acmeHost, acmeOptions, renewalFile, site } from './acme-host.ts';

test("nginx serves a first certificate, one with an added name, and one that certbot's service has renewed", async () => {
  const host = await acmeHost();

  const predicted = await host.run(site(), true);
  expect(await host.countRequests()).toBe(0);
  const first = await host.run(site());
  expect([first.changes, first.notes]).toEqual([predicted.changes, []]);
  await host.expectServed('shop.test');
  expect(await host.served('www.shop.test')).toBe('rejected');
  expect(await host.sh(sh`systemctl is-enabled certbot.timer; systemctl is-active certbot.timer`)).toBe(
    'enabled\nactive',
  );

  const withWww = site({ domains: ['shop.test', 'www.shop.test'] });
  await host.run(withWww);
  await host.expectServed('www.shop.test');
  expect(await host.sh(sh`ls /etc/letsencrypt/renewal`)).toBe('shop.conf');

  const previous = await host.stored();
  await host.renew();
  expect(await host.stored()).not.toBe(previous);
  await host.expectServed('www.shop.test');

  const requests = await host.countRequests();
  expect(await host.run(withWww)).toMatchObject({ changes: [], notes: [] });
  expect([requests > 0, await host.countRequests()]).toEqual([true, requests]);

  const { undeclared } = await host.run([]);
  expect(undeclared.find(({ kind }) => kind === 'acmeCertificate')).toMatchObject({
    removal: "acmeCertificateAbsent('shop')",
  });
  expect(JSON.stringify(undeclared)).not.toContain('cannot validate');

  await host.run(acmeCertificateAbsent('shop'));
  expect(await host.sh(sh`find /etc/letsencrypt /etc/ssl/acme -name '*shop*'`)).toBe('');
  expect(JSON.stringify((await host.run([])).undeclared)).not.toContain('acmeCertificate');
});

test('a reload that has failed after a renewal stays pending, and a wrong webroot fails although the CA would not test it', async () => {
  const host = await acmeHost({ reusesValidations: true });
  const tls = () => site().at(-1);
  await host.run(site());
  const first = await host.stored();

  await host.sh(sh`echo invalid >>/etc/nginx/nginx.conf`);
  await host.renew();
  expect([await host.served(), await host.countIssued()]).toEqual([first, 2]);
  await expect(host.run(tls())).rejects.toMatchObject({ code: 'CommandFailed' });

  await host.sh(sh`sed -i '$d' /etc/nginx/nginx.conf`);
  expect((await host.run(tls(), true)).changes).toEqual(['acmeCertificate shop: reload nginx']);
  await host.run(tls());
  expect(await host.served()).toBe(await host.stored());

  const settings = await host.get(renewalFile);
  await expect(host.run(site({ webroot: '/var/lib/other', served: acmeOptions.webroot }))).rejects.toThrow(
    /404 for shop.test.*\[webroot-not-served]/,
  );
  expect(await host.get(renewalFile)).toBe(settings);
  expect(await host.sh(sh`ls -A /var/lib/acme; ls -d /var/lib/other || :`)).toBe('');

  const moved = site({ webroot: '/var/lib/other' });
  await host.run(moved);
  expect(await host.get(renewalFile)).toContain('webroot_path = /var/lib/other,');
  expect([(await host.run(moved)).changes, await host.countIssued()]).toEqual([[], 2]);
});
