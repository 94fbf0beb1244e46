import { expect, it } from 'vitest';
import { parseIndexTargets } from '../../../commands/bundle/local-archives.ts';

it.each([
  ['', {}],
  ['Debian http://a.test/debian/\nDebian http://b.test/debian/\n', { debian: 'http://a.test/debian' }],
  [
    'Debian-Security https://a.test/security/\nDebian https://a.test/debian/\n',
    { debian: 'https://a.test/debian', debianSecurity: 'https://a.test/security' },
  ],
  ['Debian cdrom:[Debian_12]/\nDebian file:/srv/debian/\nDebian http://a.test/d/\n', { debian: 'http://a.test/d' }],
  ['Debian-Backports http://a.test/debian/\n', {}],
])('parseIndexTargets returns the first HTTP(S) mirror of each archive in %j', (text, archives) => {
  expect(parseIndexTargets(text)).toEqual(archives);
});
