import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { formatChecksums, parseChecksums } from '../../commands/bundle/checksums.ts';
import { parsePackageIndexes, parsePrintedUris } from '../../commands/bundle/debian.ts';
import { parseImageManifest, parseSkopeoError } from '../../commands/bundle/image-index.ts';
import { parseRepomd } from '../../commands/bundle/rpm.ts';
import { asKonvergeError } from '../../lib/core/errors.ts';
import { manifestKinds } from '../../lib/resources/image.ts';
import { assertProperty, hostileText } from './property.ts';

const checksum = 'a'.repeat(64);
const digest = fc.constantFrom(`sha256:${checksum}`, 'sha256:', 'constructor', 5, null);
const descriptor = fc.record(
  { digest, platform: fc.record({ os: fc.constantFrom('linux', 5), architecture: hostileText(1) }) },
  { requiredKeys: [] },
);
const manifest = fc.record(
  {
    mediaType: fc.constantFrom(...Object.keys(manifestKinds), 'constructor', 'text/html', null),
    manifests: fc.oneof(fc.array(descriptor), fc.constant(null)),
    config: descriptor,
    layers: fc.array(descriptor),
  },
  { requiredKeys: [] },
);

/** Returns the manifest's kind, or the error code. */
function classify(text: string): string {
  try {
    return parseImageManifest(text, ['amd64']).kind;
  } catch (error) {
    return asKonvergeError(error).code;
  }
}

test('any registry response parses as a manifest or fails with CommandFailed', async () => {
  const text = fc.oneof(
    manifest.map((value) => JSON.stringify(value)),
    hostileText(),
  );
  await assertProperty([text], (response) => {
    expect([...Object.values(manifestKinds), 'CommandFailed']).toContain(classify(response));
  });
});

test.each([
  ['time="x" level=fatal msg="a \\"b\\" c"\n', 'a "b" c'],
  ['level=fatal msg="a\\x1b[31m \\\\n\\nb"', 'a\\x1b[31m \\n\nb'],
  ['level=fatal msg=short', 'level=fatal msg=short'],
])('the skopeo error %j is parsed as %j', (stderr, reason) => {
  expect(parseSkopeoError(stderr)).toBe(reason);
});

test('package index and checksum parsers accept any text', async () => {
  const data = `<data type="primary"><checksum type="sha256">${checksum}</checksum><location href="a"/></data>`;
  const line = fc.constantFrom(
    data,
    '<data type="a">',
    '</data>',
    'SHA256:',
    ` ${checksum} 1 Packages.xz`,
    `'file:/a/%25' a 1 SHA256:${checksum}`,
    `${checksum}  a`,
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
