import { expect, it } from 'vitest';
import { fakeFacts, host } from '../../../entries/testing.ts';
import { artifact, sourceFor } from '../../../lib/index.ts';

const source = { urls: ['https://a.example/x', 'http://b.example/x'], sha256: 'a'.repeat(64) };
const facts = fakeFacts(host('a', '10.0.0.1'));

it("selects the file for the host's architecture", () => {
  const both = { amd64: source, arm64: { ...source, sha256: 'b'.repeat(64) } };
  expect(sourceFor(facts, 'runc', both)).toBe(both.amd64);
  expect(sourceFor({ ...facts, arch: 'arm64' }, 'runc', both)).toBe(both.arm64);
});

it('rejects an architecture that has no file', () => {
  expect(() => sourceFor({ ...facts, arch: 'arm64' }, 'runc', { amd64: source })).toThrow(
    expect.objectContaining({
      code: 'Refused',
      message: expect.stringMatching(/runc.*arm64/),
      details: expect.objectContaining({ fix: expect.stringContaining('konverge lock'), touched: false }),
    }),
  );
});

it.each([
  ['an empty URL list', { ...source, urls: [] }],
  ['a file: URL', { ...source, urls: ['file:///etc/passwd'] }],
  ['a short checksum', { ...source, sha256: 'abc' }],
  ['an upper-case checksum', { ...source, sha256: 'A'.repeat(64) }],
  ['an unknown key', { ...source, sha512: '' }],
])('the artifact schema rejects %s', (_, amd64) => {
  expect(artifact.safeParse({ amd64 }).success).toBe(false);
  expect(artifact.safeParse({ amd64: source }).success).toBe(true);
});

it('the artifact schema rejects an unknown architecture', () => {
  expect(artifact.safeParse({ riscv64: source }).success).toBe(false);
});
