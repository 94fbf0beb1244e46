import { describe, expect, it } from 'vitest';
import { inspectPath, parsePathState } from '../../../../lib/resources/files/path-probe.ts';
import { absolutePath, baseName, parentDir } from '../../../../lib/resources/files/paths.ts';
import { runOn, shells } from '../../../support/resource-harness.ts';

const of = { uid: '0', gid: '0', owner: 'root', group: 'root' };

describe('parseLook', () => {
  it.each([
    ['absent\n', { type: 'absent' }],
    ['symlink\nto \n here\n', { type: 'symlink', target: 'to \n here' }],
    ['81a4 0 0 root:root\n', { type: 'file', mode: 0o644, ...of }],
    [
      '81a4 1000 5 ada l:domain users\n',
      { type: 'file', mode: 0o644, uid: '1000', gid: '5', owner: 'ada l', group: 'domain users' },
    ],
    ['43ff 0 0 root:root\n', { type: 'directory', mode: 0o1777, ...of }],
    ['21b6 0 0 root:root\n', { type: 'device, socket or pipe', mode: 0o666, ...of }],
  ])('reads %j', (out, state) => {
    expect(parsePathState(Buffer.from(out)).state).toEqual(state);
  });

  it('gives what follows', () => {
    expect(parsePathState(Buffer.from('81a4 0 0 root:root\nmore\n')).rest.toString()).toBe('more\n');
  });

  it('does not take noise for a file', () => {
    expect(() => parsePathState(Buffer.from('stat: what?\n'))).toThrow('stat said: stat: what?');
    expect(() => parsePathState(Buffer.from('\n'))).toThrow('stat said: ');
  });

  it.each(shells)('reads what %s prints of a device', async (shell) => {
    const { stdout } = await runOn(shell, inspectPath('/dev/null'));
    expect(parsePathState(stdout).state).toMatchObject({ type: 'device, socket or pipe', owner: 'root' });
  });
});

describe('paths', () => {
  it.each([
    ['/etc/hosts', '/etc', 'hosts'],
    ['/etc', '/', 'etc'],
    ['/', '/', ''],
  ])('%s', (path, folder, name) => {
    expect([absolutePath('file', path), parentDir(path), baseName(path)]).toEqual([path, folder, name]);
  });

  it('lose a slash at the end', () => {
    expect(absolutePath('directory', '/etc//')).toBe('/etc');
  });
});
