import * as fc from 'fast-check';
import { afterEach, expect, it } from 'vitest';
import { proxy } from '../../../cluster/features/host/schema.ts';
import { clearKnownSecrets, redact, secret } from '../../../lib/core/secret.ts';
import { encodeUrlCredentials, hasUrlCredentials, parseUrlCredentials } from '../../../lib/core/url-credentials.ts';
import { baseUrl } from '../../../lib/schema/fields.ts';

afterEach(clearKnownSecrets);

it.each([
  ['proxy=http://svc:pw@proxy:3128/', 'proxy=http://•••••@proxy:3128/'],
  ['"HTTPS://token@host" "http://a:b@c@host/x@y"', '"HTTPS://•••••@host" "http://•••••@host/x@y"'],
  ['socks5h://u:pw@host:1080 redis://:pw@db', 'socks5h://•••••@host:1080 redis://•••••@db'],
  ['docker://app:1@sha256:abc ssh://git@host:22/a', 'docker://app:1@sha256:abc ssh://git@host:22/a'],
  ['https://host/image@sha256:abc', 'https://host/image@sha256:abc'],
  ['["http://host","ops@host"] ssh://ops@host', '["http://host","ops@host"] ssh://ops@host'],
])('redacts %s', (text, expected) => {
  expect(redact(text)).toBe(expected);
});

it.each([
  ['http://svc:pa%40ss@host', 'http://svc:pa%40ss@host'],
  ['http://svc:pa@ss@host/a@b', 'http://svc:pa%40ss@host/a@b'],
  ['http://svc:100%sure@host', 'http://svc:100%25sure@host'],
  ['https://robot$ci:ö`@host/', 'https://robot%24ci:%C3%B6%60@host'],
])('a URL var %s becomes %s', (url, expected) => {
  expect(baseUrl.parse(url)).toBe(expected);
});

it.each(['http://svc:se/same@host', 'http://svc:se same@host', 'svc:se#same@host:3128', 'ftp://svc:same@host'])(
  'the error for %s omits the password',
  (url) => {
    const { error } = baseUrl.safeParse(url);
    expect(error?.message).toContain('@host');
    expect(error?.message).not.toContain('same');
  },
);

it.each([
  ['http://svc:open%40sesame@host', 'svc:open@sesame'],
  ['https://a-long-access-token@host', 'a-long-access-token:'],
])('the credentials of %s are also masked in a header', (url, decoded) => {
  const encoded = Buffer.from(decoded).toString('base64');
  baseUrl.parse(url);
  expect(redact(`Basic ${encoded}`)).toContain('•••••');
});

it.each(['u:pw@proxy', 'u:p@w@[::1]:3128/', 'socks4://u:pw@proxy', 'postgres://u:pw@db/shop'])(
  '%s has credentials',
  (text) => {
    expect(hasUrlCredentials(text)).toBe(true);
  },
);

it.each([
  'ops@example.com',
  'mailto:ops@example.com',
  'git@host:a.git',
  'app:1@sha256:abc',
  'a: b@c',
  'ssh://git@host:22/a',
])('%s has no credentials', (text) => {
  expect(hasUrlCredentials(text)).toBe(false);
});

it('only a URL with credentials may be encrypted', () => {
  expect(proxy.parse({ http: secret('http://svc:pw@host') })?.http).toBe('http://svc:pw@host');
  expect(proxy.safeParse({ http: secret('http://host') }).success).toBe(false);
});

it('encoding is idempotent and preserves the password', async () => {
  const passwords = fc.string({ unit: 'grapheme' }).filter((text) => !/\/|%[\da-f]{2}/i.test(text));
  await fc.assert(
    fc.property(passwords, (password) => {
      const url = encodeUrlCredentials(`http://svc:${password}@host`);
      expect(encodeUrlCredentials(url)).toBe(url);
      expect(new URL(url).host).toBe('host');
      expect(parseUrlCredentials(url)).toEqual({ user: 'svc', password });
    }),
    { seed: 1 },
  );
});
