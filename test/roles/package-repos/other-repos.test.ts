import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  findDebianUris,
  listOtherSections,
  parseSourceLines,
  parseSourceStanzas,
} from '../../../roles/package-repos/other-repos.ts';

const vendor = 'deb https://vendor.example/debian bookworm main';

test.each([
  ['deb http://example.debian.org/debian/ bookworm main', 'example.debian.org/debian'],
  ['deb http://m.example/a bookworm main\ndeb-src http://m.example/a/ bookworm-updates main', 'm.example/a'],
  ['deb [ signed-by=/usr/share/keyrings/debian-archive-keyring.gpg ] http://[fd00::1]/a stable main', '[fd00::1]/a'],
  ['deb cdrom:[Debian GNU/Linux 12]/ bookworm main', 'cdrom:'],
])("%j is Debian's archive, and a vendor with its suite is not", (text, uri) => {
  const found = findDebianUris(parseSourceLines(`${vendor}\n${text}`), [], 'bookworm');
  expect(found).toEqual({ uris: [uri], assumed: undefined });
});

test('without a known archive, the first source of the release is taken for it', () => {
  const text = `# ${vendor}\ndeb http://flat.example/ ./\ndeb http://ada:word@m.example/a bookworm main\n${vendor}`;
  expect(findDebianUris(parseSourceLines(text), [], 'bookworm')).toEqual({
    uris: ['m.example/a'],
    assumed: 'm.example/a',
  });
});

test('both formats give the same sources, and keep their text', async () => {
  const word = fc.stringMatching(/^[a-z][a-z.-]{0,8}$/);
  await fc.assert(
    fc.property(fc.array(fc.tuple(word, word, word)), (rows) => {
      const lines = rows.map(([host, suite, name]) => `deb [arch=amd64]\thttp://${host}/ ${suite} main ${name} # a`);
      const stanzas = rows.map(
        ([host, suite, name]) => `URIs: http://${host}\nsuites: ${suite}\nComponents: main\n ${name}`,
      );
      const expected = (texts: string[]) =>
        rows.map(([host, suite, name], i) => ({
          text: texts[i],
          uris: [host],
          suites: [suite],
          components: ['main', name],
        }));
      expect(parseSourceLines(lines.join('\n'))).toEqual(expected(lines));
      expect(parseSourceStanzas(stanzas.join('\n\n'))).toEqual(expected(stanzas));
    }),
    { seed: 1 },
  );
});

test("a vendor's section of a Rocky file is kept", () => {
  const content = '# Rocky\n[baseos]\na=1\n\n[extras-shop]\nb=2\n\n[crb-debuginfo]\n[plus-source]\n';
  expect(listOtherSections(content)).toEqual(['[extras-shop]\nb=2']);
});
