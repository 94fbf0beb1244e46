/* evidence
needs: no lab
covers: [applications/certificates]
proves:
  ACME with certbot and pebble, after failures and beside another certbot: hosts without a cluster
*/

import { afterEach, expect, test, vi } from 'vitest';
import { acmeCertificate } from '../../applications/certificates/index.ts';
import { sh } from '../../lib/index.ts';
import { acmeHost, acmeOptions, renewalFile, site } from '../applications/certificates/acme-host.ts';

vi.setConfig({ testTimeout: 400_000 });
afterEach(() => vi.useRealTimers());

const countOrders = (host) => host.countRequests('Added order');

test('a failed request keeps the certificate, is made once in each run, and is refused after three failures', async () => {
  const host = await acmeHost();
  await host.run(site());
  const first = await host.stored();
  const domains = ['shop.test', 'www.shop.test'];
  const broken = site({ domains: [...domains, 'unreachable.test'] });

  for (const orders of [2, 3, 4]) {
    const said = expect.stringContaining('unreachable.test');
    await expect(host.run(broken)).rejects.toMatchObject({ code: 'CommandFailed', details: { said } });
    expect([await countOrders(host), await host.served()]).toEqual([orders, first]);
  }
  await expect(host.run(broken)).rejects.toThrow('3 requests have failed within an hour');
  expect(await countOrders(host)).toBe(4);

  await host.sh(sh`touch -d '61 minutes ago' /etc/ssl/acme/shop/failures/*`);
  await host.run(site({ domains }));
  await host.expectServed('www.shop.test');
});

test('a run waits for the lock of another certbot', async () => {
  const host = await acmeHost();
  await host.run(site());
  const hold = `import fcntl, time
lock = open("/etc/letsencrypt/.certbot.lock", "w"); fcntl.lockf(lock, fcntl.LOCK_EX)
open("/run/locked", "w"); time.sleep(3600)`;
  await host.sh(
    sh`systemd-run --unit holder /usr/bin/python3 -c ${hold}; until [ -e /run/locked ]; do sleep 0.1; done`,
  );
  await host.stub('certbot', '/usr/bin/certbot "$@"; code=$?; echo $code >>/run/attempts; exit $code');

  const run = host.run(site({ domains: ['www.shop.test'] }));
  await expect.poll(() => host.sh(sh`cat /run/attempts || :`), { timeout: 200_000 }).toMatch(/^1\n1/);
  expect(await countOrders(host)).toBe(1);
  await host.sh(sh`systemctl stop holder`);
  await run;

  await host.expectServed('www.shop.test');
  expect(await countOrders(host)).toBe(2);
});

test("a certificate of the administrator's own certbot is served from the start, and taken over with a copy", async () => {
  const host = await acmeHost();
  await host.requestByHand('--standalone', '--key-type', 'rsa', '--pre-hook', 'systemctl stop nginx');

  await host.run(site().slice(0, -1));
  await host.expectServed('shop.test');

  await expect(host.run(site({ takeOver: true }))).rejects.toThrow('the pre_hook of shop stops a program');
  await host.sh(sh`sed -i /^pre_hook/d ${renewalFile}`);
  const settings = await host.sh(sh`cat ${renewalFile}`);
  await expect(host.run(site())).rejects.toThrow('its authenticator for renewals is standalone');

  const { notes } = await host.run(site({ takeOver: true }));
  const [, copy = ''] = /is kept as (\S+)/.exec(notes.join(' ')) ?? [];
  expect([await host.sh(sh`cat ${copy}`), await host.countIssued()]).toEqual([settings, 1]);

  await host.renew();
  await host.expectServed('shop.test');
  expect([(await host.run(site())).changes, await host.countIssued()]).toEqual([[], 2]);
  expect(await host.get(renewalFile)).toContain('key_type = rsa');
});

test('a stopped timer, a deleted link or webroot, a deleted certificate and an overdue one are repaired', async () => {
  const host = await acmeHost();
  await host.run(site());

  await host.sh(sh`systemctl stop certbot.timer; rm -r /etc/ssl/acme /var/lib/acme`);
  expect((await host.run(site())).changes).toEqual([
    'acmePlaceholder shop: link /etc/ssl/acme/shop/current to /etc/letsencrypt/live/shop',
    'acmeCertificate shop: create directory /var/lib/acme',
    "acmeCertificate shop: enable and start certbot's timer",
    'acmeCertificate shop: reload nginx',
  ]);
  expect(await countOrders(host)).toBe(1);

  await host.sh(sh`certbot delete -n --cert-name shop; systemctl stop nginx`);
  await host.run(site());
  await host.expectServed('shop.test');

  // pebble's certificates last five years.
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 4.5 * 365 * 86_400_000 });
  expect((await host.run(site(), true)).changes.join()).toContain('certbot has not renewed it');
});

test('a unit that cannot be reloaded fails the host, although certbot ignores its hook', async () => {
  const host = await acmeHost();
  await host.sh(sh`systemctl start nginx`);
  const tls = acmeCertificate('shop', { ...acmeOptions, webroot: '/var/lib/served', reload: 'ngnix' });

  await expect(host.run(tls)).rejects.toMatchObject({ details: { said: expect.stringContaining('ngnix') } });
  await expect(host.run(tls)).rejects.toMatchObject({ code: 'CommandFailed' });

  expect(await countOrders(host)).toBe(1);
});

test("a timer with EPEL's name is started", async () => {
  const host = await acmeHost();
  await host.sh(sh`cd /usr/lib/systemd/system; mv certbot.timer certbot-renew.timer; mv certbot.service certbot-renew.service
systemctl daemon-reload`);

  await host.run(site());

  expect(await host.sh(sh`systemctl is-active certbot-renew.timer`)).toBe('active');
});

test('a reload that nginx has rejected after a renewal is repeated, and fails the host until it works', async () => {
  const host = await acmeHost();
  const tls = () => site().at(-1);
  await host.run(site());
  const first = await host.stored();

  // pebble has this port. nginx's own test of the configuration does not bind it.
  await host.sh(sh`sed -i 's/listen 80;/listen 80; listen 127.0.0.1:15000;/' /etc/nginx/nginx.conf`);
  await host.renew();
  await expect(host.run(tls())).rejects.toThrow('[certificate-not-served]');
  expect(await host.served()).toBe(first);

  await host.sh(sh`sed -i 's/ listen 127.0.0.1:15000;//' /etc/nginx/nginx.conf`);
  expect((await host.run(tls())).changes).toEqual(['acmeCertificate shop: reload nginx']);
  expect([await host.served(), await host.countIssued()]).toEqual([await host.stored(), 2]);
});

test('a unit without TLS on port 443 keeps its pending reload, which does not repeat that of another unit', async () => {
  const host = await acmeHost();
  await host.put(
    '/etc/systemd/system/mail.service',
    '[Service]\nExecStart=sleep 9999\nExecReload=test ! -e /run/broken',
  );
  await host.sh(sh`systemctl start mail`);
  const both = site({ reload: ['mail', 'nginx'] });
  await host.run(both);

  await host.sh(sh`touch /run/broken`);
  await host.renew();
  await host.expectServed('shop.test');
  await host.sh(sh`rm /run/broken`);

  expect((await host.run(both)).changes).toEqual(['acmeCertificate shop: reload mail']);
  expect([(await host.run(both)).changes, await host.countIssued()]).toEqual([[], 2]);
});

test('lost links, a lost account and renewals that are off are repaired, and a week allows three certificates', async () => {
  const host = await acmeHost();
  await host.run(site());

  await host.sh(sh`rm -r /etc/letsencrypt/live; sed -i '/^.renewalparams/a autorenew = False' ${renewalFile}`);
  await host.run(site());
  await host.expectServed('shop.test');
  expect(await host.countIssued()).toBe(1);
  await host.renew();
  expect(await host.countIssued()).toBe(2);

  const loseAccount = sh`rm -r /etc/letsencrypt/accounts`;
  for (const issued of [3, 4]) {
    await host.sh(loseAccount);
    expect((await host.run(site())).changes.join()).toContain('lost the account');
    expect(await host.countIssued()).toBe(issued);
  }
  await host.sh(loseAccount);
  await expect(host.run(site())).rejects.toThrow('has issued 3 certificates for these names within a week');
});

test('a certificate that certbot has failed to store is not requested again', async () => {
  const host = await acmeHost();
  await host.sh(sh`mkdir -p /etc/letsencrypt/archive; mount -t tmpfs -o ro tmpfs /etc/letsencrypt/archive`);

  await expect(host.run(site())).rejects.toMatchObject({ code: 'CommandFailed' });
  await host.sh(sh`rm -f ${renewalFile}`);

  await expect(host.run(site())).rejects.toThrow('did not take its place');
  expect(await host.countIssued()).toBe(1);
});

test('only an answer of the own server makes a webroot wrong', async () => {
  const host = await acmeHost();
  await host.run(site().slice(0, 1));
  const [, check] = site().at(-1);
  const tls = 'ssl_certificate /etc/pebble/tls.crt; ssl_certificate_key /etc/pebble/tls.key;';
  const toHttps = (root) =>
    `server { listen 80; return 301 https://$host$request_uri; } server { listen 443 ssl; ${tls} root ${root}; }`;
  await host.sh(sh`ip addr add 192.0.2.11/32 dev lo`);

  for (const [servers, problem] of [
    ['', undefined],
    [toHttps('/var/lib/acme'), undefined],
    ['server { listen 80; return 302 http://www.shop.test$request_uri; }', undefined],
    ['server { listen 80; return 503; }', undefined],
    ['server { listen 127.0.0.1:80; } server { listen 192.0.2.11:80; root /var/lib/acme; }', undefined],
    [toHttps('/var/lib/other'), '404 for shop.test'],
    ['server { listen 80; return 200 welcome; }', 'other content for shop.test'],
    ['server { listen 192.0.2.11:80; deny all; }', '403 for shop.test'],
  ]) {
    await host.put('/etc/nginx/nginx.conf', `pid /run/nginx.pid; events {} http { access_log off; ${servers} }`);
    await host.sh(sh`systemctl reset-failed; systemctl restart nginx`);
    const message = await host.run(check).then(
      () => undefined,
      (error) => /answers with (.*) \[/.exec(error.message)?.[1] ?? error.message,
    );
    expect([servers, message]).toEqual([servers, problem]);
  }
});
