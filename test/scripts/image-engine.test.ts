import { expect, test, vi } from 'vitest';
import { selectEngine } from '../image/engine.ts';

const debian = { system: 'debian 12', arch: 'x64', isRoot: true, hasMicromamba: true, freeGigabytes: 20 };
const fedora = { ...debian, system: 'fedora 42' };

test.each([
  ['root on Debian 12 needs no image', debian, '', ['podman'], undefined],
  ['root on Debian 12 can ask for the image', debian, 'podman', ['docker', 'podman'], 'podman'],
  ['an ordinary user on Debian 12 uses Docker', { ...debian, isRoot: false }, '', ['docker'], 'docker'],
  ['another Linux uses the engine that works', fedora, '', ['podman'], 'podman'],
  ['another Linux may have no engine', fedora, '', [], undefined],
  ['the image can be turned off', fedora, 'none', ['docker'], undefined],
  ['the image needs amd64', { ...fedora, arch: 'arm64' }, '', ['docker'], undefined],
  ['the image needs Linux', { ...fedora, system: 'darwin' }, '', ['docker'], undefined],
])('%s', (_, machine, variable, working: string[], expected) => {
  vi.stubEnv('KONVERGE_ENGINE', variable);
  expect(selectEngine(machine, (engine) => working.includes(engine))).toBe(expected);
});

test.each([
  ['lxc', 'use docker, podman or none'],
  ['podman', 'podman does not respond, or is rootless'],
])('KONVERGE_ENGINE=%s is refused if it cannot be used', (variable, message) => {
  vi.stubEnv('KONVERGE_ENGINE', variable);
  expect(() => selectEngine(fedora, () => false)).toThrow(message);
});
