import { describe, expect, it } from 'vitest';
import { inspectPath, parsePathState } from '../../../../lib/resources/files/path-probe.ts';
import { absolutePath, baseName, parentDir } from '../../../../lib/resources/files/paths.ts';
import { runOn, shells } from '../../../support/resource-harness.ts';

const rootOwner = { uid: '0', gid: '0', owner: 'root', group: 'root' };

describe('parsePathState', () => {
  it.each([
    ['absent\n', { type: 'absent' }],
    ['symlink\nto \n here\n', { type: 'symlink', target: 'to \n here' }],
    ['81a4 0 0 root:root\n', { type: 'file', mode: 0o644, ...rootOwner }],
    [
      '81a4 1000 5 ada l:domain users\n',
      { type: 'file', mode: 0o644, uid: '1000', gid: '5', owner: 'ada l', group: 'domain users' },
    ],
    ['43ff 0 0 root:root\n', { type: 'directory', mode: 0o1777, ...rootOwner }],
    ['21b6 0 0 root:root\n', { type: 'device, socket or pipe', mode: 0o666, ...rootOwner }],
  ])('parses %j', (out, state) => {
    expect(parsePathState(Buffer.from(out)).state).toEqual(state);
  });

  it('returns the output after the first line', () => {
    expect(parsePathState(Buffer.from('81a4 0 0 root:root\nmore\n')).rest.toString()).toBe('more\n');
  });

  it('throws on unexpected output', () => {
    expect(() => parsePathState(Buffer.from('stat: what?\n'))).toThrow('unexpected stat output: stat: what?');
    expect(() => parsePathState(Buffer.from('\n'))).toThrow('unexpected stat output: ');
  });

  it.each(shells)('parses the output for a device under %s', async (shell) => {
    const { stdout } = await runOn(shell, inspectPath('/dev/null'));
    expect(parsePathState(stdout).state).toMatchObject({ type: 'device, socket or pipe', owner: 'root' });
  });
});

describe('path helpers', () => {
  it.each([
    ['/etc/hosts', '/etc', 'hosts'],
    ['/etc', '/', 'etc'],
    ['/', '/', ''],
  ])('split %s into directory and name', (path, dir, name) => {
    expect([absolutePath('file', path), parentDir(path), baseName(path)]).toEqual([path, dir, name]);
  });

  it('absolutePath removes trailing slashes', () => {
    expect(absolutePath('directory', '/etc//')).toBe('/etc');
  });
});
