import { certificate } from '../../../applications/certificates/index.ts';
import { createAuthority } from '../../../applications/certificates/sign.ts';
import { sh } from '../../../lib/index.ts';
import { acmeMachine, site } from '../../applications/certificates/acme-host.ts';
import { documented, type Walks, withoutEffect } from './walk.ts';

const ca = await createAuthority('walk');

export const certificateWalks: Walks = {
  certificate: {
    base: { key: '/etc/tls/shop.key', names: ['shop.test'] },
    declare: (options) => certificate('/etc/tls/shop.crt', options),
    ignore: /^\/etc\/tls\//,
    observe: sh`cd /etc/tls && stat -c '%n %a %U:%G' *
openssl x509 -in shop.crt -noout -issuer -ext subjectAltName,extendedKeyUsage -checkend 8640000 || :`,
    options: {
      key: { to: '/etc/tls/new.key', both: { note: /undeclared.*\.key/ } },
      names: { to: ['shop.test', '192.0.2.1'] },
      ca: { to: ca },
      owner: { to: 'daemon' },
      group: { to: 'daemon' },
      days: { to: 30 },
      renewBefore: withoutEffect(10),
      client: { to: true },
      takeOver: withoutEffect(true),
    },
  },
  acmeCertificate: {
    host: acmeMachine,
    declare: site,
    ignore: /^\/(etc\/(letsencrypt|pebble|ssl\/acme)|var\/lib\/letsencrypt)\//,
    observe: sh`cd /etc/letsencrypt && ls renewal && grep -vE '^(account|.*shop.test|..webroot_map)' renewal/shop.conf | sort
cat renewal-hooks/deploy/*
openssl x509 -in /etc/ssl/acme/shop/current/fullchain.pem -noout -ext subjectAltName | tr -s ', ' '\n'`,
    options: {
      domains: { to: ['shop.test', 'www.shop.test'] },
      email: withoutEffect('other@shop.test'),
      webroot: { to: '/var/lib/other', both: documented(/^\+ \/var\/lib\/(acme|other):/, 'directories stay') },
      server: { to: 'https://shop.test:14000/dir' },
      reload: { to: ['nginx', 'certbot'] },
      takeOver: withoutEffect(true),
    },
  },
  acmeCertificateAbsent: 'it has no options',
};
