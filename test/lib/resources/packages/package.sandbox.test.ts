import { describe, expect, test } from 'vitest';
import { globMatcher } from '../../../../lib/core/glob.ts';
import { parseDnfExcludes, withExcludes } from '../../../../lib/resources/packages/dnf-excludes.ts';
import { pkg } from '../../../../lib/resources/packages/package.ts';
import { pkgAbsent } from '../../../../lib/resources/packages/package-absent.ts';
import { packageProbe } from '../../../../lib/resources/packages/package-probe.ts';
import { defineNewestFirst, meetsPin, newerThan } from '../../../../lib/resources/packages/package-version.ts';
import { lines, sh } from '../../../../lib/script/sh.ts';
import { runOn, shells } from '../../../support/resource-harness.ts';

describe('versions', () => {
  test.each([
    ['1.29.6-1.1', '1.29.6', true],
    ['1.29.6-150500.1.1', '1.29.6', true],
    ['1.29.6-1.1', '1.29.6-1.1', true],
    ['2:1.29.6-1.1', '1.29.6', true],
    ['2:1.29.6-1.1', '1.29.6-1.1', true],
    ['2:1.29.6-1.1', '2:1.29.6-1.1', true],
    ['1.29.6+dfsg-2', '1.29.6', true],
    ['1.29.60-1.1', '1.29.6', false],
    ['1.29.6~rc1-1', '1.29.6', false],
    ['1.29.6-1.10', '1.29.6-1.1', false],
    ['1.29.6.1-1', '1.29.6', false],
    ['1.29.6', '1.29.6', true],
  ])('%s meets %s: %s', (version, pin, expected) => expect(meetsPin(version, pin)).toBe(expected));

  // Runs the real dpkg and RPM. Each case lists the package managers that order the installed version later.
  test.each<[string, string, readonly ('apt' | 'dnf')[]]>([
    ['1.29.7-1.1', '1.29.6', ['apt', 'dnf']],
    ['1.29.6-1.1', '1.29.6', []],
    ['1.29.6-1.1', '1.29.7', []],
    ['1.29.10-1.1', '1.29.6-1.1', ['apt', 'dnf']],
    ['1.29.6-2.1', '1.29.6-1.1', ['apt', 'dnf']],
    ['1.29.6~rc1-1', '1.29.6', []],
    ['1.29.6-1', '1.29.6~rc1', ['apt', 'dnf']],
    ['1:1.0-1', '2:0.9-1', []],
    ['2:1.0-1', '1:3.0-1', ['apt', 'dnf']],
    ['2:1.0-1', '3.0', []],
    ['1.0^git7-1', '1.0.1', ['apt']],
    ['1.0^git7-1', '1.0', ['apt', 'dnf']],
    ['1.0^git7~pre-1', '1.0^git7', []],
    ['1.0a-1', '1.0.1', []],
    ['1.05-1', '1.5', []],
    ['1.0-1.el9_4', '1.0-1.el9', ['apt', 'dnf']],
    ['1.0.90071992547409931-1', '1.0.90071992547409930', ['apt', 'dnf']],
  ])('%s is later than %s: %j', async (installed, pin, expected) => {
    const isNewer = async (manager: string): Promise<boolean> => {
      const rows = sh`manager=${manager} rows=${`kubelet\t${installed}\tinstalled`}`;
      return (await runOn('dash', lines(rows, newerThan(pin)))).stdout.toString() === 'newer kubelet\n';
    };
    expect([(await isNewer('apt')) ? 'apt' : [], (await isNewer('dnf')) ? 'dnf' : []].flat()).toEqual(expected);
  });

  test('newest_first sorts versions in RPM order', async () => {
    const rows = ['a|1.0-1', 'a|1.0~rc1-1', 'a|1.0^git1-1', 'a|1:0.5-1', 'a|1.0.1-2', 'a|1.0.10-1'];
    const { stdout } = await runOn('dash', lines(defineNewestFirst, sh`newest_first ${rows.join('\n')}`));
    const order = ['1:0.5-1', '1.0.10-1', '1.0.1-2', '1.0^git1-1', '1.0-1', '1.0~rc1-1'];
    expect(stdout.toString().trim().split('\n')).toEqual(order.map((version) => `a|${version}`));
  });

  test.each(["1.0' .. x", '1.*', '1.29.*', '', '-1', '$(id)'])('pkg refuses the version %j', (version) => {
    expect(() => pkg('x', { version })).toThrow('is not a valid package version');
  });
});

describe('glob patterns follow fnmatch(3)', () => {
  test.each([
    ['kubelet', '*', true],
    ['kubelet', 'kube*', true],
    ['kubelet', '*let', true],
    ['kubelet', 'k*b*t', true],
    ['kubelet', 'kube', false],
    ['kubelet', 'kubelet?', false],
    ['kubelet', '[!k]*', false],
    ['docker', '[!k]*', true],
    ['docker', '[^k]*', true],
    ['kubelet', '[a-k]ubelet', true],
    ['kubelet', '[l-z]ubelet', false],
    ['foo[', 'foo[', true],
    ['foo', 'foo[', false],
    ['a]b', 'a[]]b', true],
    ['a*b', 'a\\*b', true],
    ['axb', 'a\\*b', false],
    ['a.b', 'a.b', true],
    ['axb', 'a.b', false],
    ['', '*', true],
  ])('%s matches %s: %s', (name, pattern, expected) => expect(globMatcher(pattern, '!^')(name)).toBe(expected));

  test('a pathological pattern terminates', () => {
    expect(globMatcher(`${'a*'.repeat(500)}b`)('a'.repeat(2000))).toBe(false);
  });
});

describe('dnf.conf', () => {
  test.each([
    ['', 'kubelet', false],
    ['[main]\nexclude=kube*, docker\n', 'kubelet', true],
    ['[main]\nexcludepkgs = docker\n  kubelet\n', 'kubelet', true],
    ['[main]\nexcludepkgs = docker', 'kubelet', false],
    ['[main]\nexcludepkgs=kubele?\n', 'kubelet', true],
    ['[main]\nexcludepkgs=kubelet.x\n', 'kubeletyx', false],
    ['[other]\nexcludepkgs=kubelet\n[main]\n', 'kubelet', false],
    ['[main]\nexcludepkgs=[!k]*\n', 'kubelet', false],
    ['[main]\nexcludepkgs=foo[ kubelet\n', 'kubelet', true],
  ])('%j excludes %s: %s', (text, name, held) => expect(parseDnfExcludes(text)(name)).toBe(held));

  test.each([
    ['[main]\na=1\n', true, '[main]\nexcludepkgs=k\na=1\n'],
    ['[main]\na=1\nexclude=docker,x\n b=2\n[r]\nx=1\n', true, '[main]\na=1\nexcludepkgs=docker x b=2 k\n[r]\nx=1\n'],
    ['# mine\n', true, '[main]\nexcludepkgs=k\n# mine\n'],
    ['[main]\r\na=1\r\n', true, '[main]\r\nexcludepkgs=k\r\na=1\r\n'],
    ['# mine\r\n', true, '[main]\r\nexcludepkgs=k\r\n# mine\r\n'],
    ['[main]\r\nexclude=k a\r\nb=1\r\n', false, '[main]\r\nexcludepkgs=a\r\nb=1\r\n'],
    ['', false, ''],
    ['[main]\nexcludepkgs=k\n', false, '[main]\n'],
    ['[main]\nexcludepkgs=a k b\n', false, '[main]\nexcludepkgs=a b\n'],
    ['[main]\nexcludepkgs=k\n', true, '[main]\nexcludepkgs=k\n'],
    ['[main]\nexclude=a\nb=1\nexcludepkgs=c\n', true, '[main]\nexcludepkgs=a c k\nb=1\n'],
    ['[main]\nexclude=k*\n', true, '[main]\nexclude=k*\n'],
    ['[main]\nexclude=k* a\n', false, '[main]\nexcludepkgs=kx ky a\n'],
    ['[main]\nexclude=[k]\n', false, '[main]\n'],
    ['[main]\nexclude=a*\n', false, '[main]\nexclude=a*\n'],
  ])('withExcludes updates %j (hold k: %s)', (before, held, after) =>
    expect(withExcludes(before, { names: ['k'], held, installed: ['k', 'kx', 'ky', 'abc'] })).toBe(after),
  );
});

describe('the package probe', () => {
  const parse = (out: Buffer) => pkg('x').probe.parse(out);
  test('parses dpkg output', () => {
    const rows = [
      'a\t1-1\tinstalled\tinstall',
      'b\t2\ttriggers-pending\thold',
      'c\t3\tconfig-files\tdeinstall',
      'd\t4\thalf-configured\tinstall',
      'newer b',
    ];
    expect(parse(Buffer.from(['apt', ...rows, '# dnf.conf', ''].join('\n')))).toEqual({
      manager: 'apt',
      packages: [
        { version: '1-1', status: 'installed', held: false, newer: false, provides: ['a'] },
        { version: '2', status: 'installed', held: true, newer: true, provides: ['b'] },
        { version: '4', status: 'half-configured', held: false, newer: false, provides: ['d'] },
      ],
      unpurged: ['c'],
    });
  });

  test('refuses a host without apt or dnf', () => {
    expect(() => parse(Buffer.from('none\n'))).toThrow('neither apt-get nor dnf');
  });

  test.each(shells)('finds an installed package on this machine under %s', async (shell) => {
    const result = await runOn(shell, packageProbe({ names: ['tar', 'konverge-nonsense'] }).script);
    expect(result.code).toBe(0);
    expect(parse(result.stdout).packages).toMatchObject([
      { status: 'installed', provides: expect.arrayContaining(['tar']) },
    ]);
  });
});

test.each([[[]], ['a b'], ['*'], ['-y'], ['a:'], ['a:1.2'], ['a:i386:amd64'], ['a:*']])(
  'pkg refuses the name %j',
  (names) => {
    expect(() => pkg(names)).toThrow(/package/);
  },
);

test('the id lists each package name once', () => {
  expect(pkg(['a', 'b', 'a']).id).toBe('a b');
  expect(pkgAbsent('a')).toMatchObject({ kind: 'pkgAbsent', id: 'a' });
});
