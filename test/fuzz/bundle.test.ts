import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { formatChecksums, parseChecksums } from '../../lib/bundle/checksums.ts';
import { parsePackageIndexes, parsePrintedUris } from '../../lib/bundle/debian-index.ts';
import { parseImageManifest, parseSkopeoError } from '../../lib/bundle/image-index.ts';
import { manifestKinds } from '../../lib/bundle/manifest-kinds.ts';
import { parseRepomd } from '../../lib/bundle/rpm-index.ts';
import { asKonvergeError } from '../../lib/core/errors.ts';
import { assertProperty, hostileText } from './property.ts';

const sum = 'a'.repeat(64);
const digest = fc.constantFrom(`sha256:${sum}`, 'sha256:', 'constructor', 5, null);
const described = fc.record(
  { digest, platform: fc.record({ os: fc.constantFrom('linux', 5), architecture: hostileText(1) }) },
  { requiredKeys: [] },
);
const manifest = fc.record(
  {
    mediaType: fc.constantFrom(...Object.keys(manifestKinds), 'constructor', 'text/html', null),
    manifests: fc.oneof(fc.array(described), fc.constant(null)),
    config: described,
    layers: fc.array(described),
  },
  { requiredKeys: [] },
);

/** The kind of the manifest, or the code of the failure. */
function readAs(text: string): string {
  try {
    return parseImageManifest(text, ['amd64']).kind;
  } catch (error) {
    return asKonvergeError(error).code;
  }
}

test('whatever a registry answers is a manifest, or refused in words', async () => {
  const text = fc.oneof(
    manifest.map((each) => JSON.stringify(each)),
    hostileText(),
  );
  await assertProperty([text], (answer) => {
    expect([...Object.values(manifestKinds), 'CommandFailed']).toContain(readAs(answer));
  });
});

test.each([
  ['time="x" level=fatal msg="a \\"b\\" c"\n', 'a "b" c'],
  ['level=fatal msg="a\\x1b[31m \\\\n\\nb"', 'a\\x1b[31m \\n\nb'],
  ['level=fatal msg=short', 'level=fatal msg=short'],
])('%j of skopeo is %j', (said, reason) => {
  expect(parseSkopeoError(said)).toBe(reason);
});

test('any index of packages and any lock can be read', async () => {
  const data = `<data type="primary"><checksum type="sha256">${sum}</checksum><location href="a"/></data>`;
  const line = fc.constantFrom(
    data,
    '<data type="a">',
    '</data>',
    'SHA256:',
    ` ${sum} 1 Packages.xz`,
    `'file:/a/%25' a 1 SHA256:${sum}`,
    `${sum}  a`,
    ' ',
  );
  await assertProperty([fc.array(fc.oneof(line, hostileText(3)))], (lines) => {
    const text = `${lines.join('\n')}\n`;
    expect(parsePackageIndexes(text, 'amd64', []).length).toBeLessThanOrEqual(1);
    expect(parseRepomd(text).length).toBeLessThanOrEqual(lines.length);
    expect(parsePrintedUris(text, '/a').size).toBeLessThanOrEqual(lines.length);
    expect(parseChecksums(formatChecksums(parseChecksums(text)))).toEqual(parseChecksums(text));
  });
});
