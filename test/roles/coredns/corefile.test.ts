import { expect, test } from 'vitest';
import { getOption, getTargets, setOption, setTargets, type Targets } from '../../../roles/coredns/corefile.ts';
import { corednsSettings } from '../../../roles/coredns/vars.ts';
import { corefile } from './default-corefile.ts';

test.each<[string, string, Targets]>([
  [corefile, '.', ['/etc/resolv.conf']],
  [corefile, 'corp.test', null],
  ['. {\n forward corp.test 10.0.0.1\n forward . 1.1.1.1 8.8.8.8 # ours\n}', '.', ['1.1.1.1', '8.8.8.8']],
  ['. {\n # forward . 1.1.1.1\n log "{ forward . x"\n}', '.', []],
  ['dns://Corp.Test.:53 { forward corp.test 10.0.0.1 }', 'corp.test', ['10.0.0.1']],
  ['corp.test:5353 {\n forward . 10.0.0.1\n}\ntls://corp.test {\n}', 'corp.test', null],
  ['(common) {\n forward . 10.0.0.1\n}\nimport custom/*.server\n.:53 {\n import common\n}', '.', []],
  ['a.test,\n. {\r\n forward . 10.0.0.1\r\n}\r\n', '.', ['10.0.0.1']],
  ['. {\n template IN A {\n forward . x\n }\n}', '.', []],
])('finds the name servers in %j for %s', (text, zone, targets) => {
  expect(getTargets(text, zone)).toEqual(targets);
});

test('replaces only the targets, and keeps the options and comments', () => {
  const edited = corefile.replace('reload', 'reload # mine\n    rewrite name a b');
  expect(setTargets(edited, '.', ['9.9.9.9', '[fd00::1]:53'])).toBe(
    edited.replace('/etc/resolv.conf', '9.9.9.9 [fd00::1]:53'),
  );
});

test.each<[string, string]>([
  [corefile, '.'],
  [corefile, 'corp.test'],
  ['.:53 {\n    errors\n}\n', '.'],
  [`${corefile}corp.test { forward . 10.0.0.1 } # mine\n`, 'corp.test'],
])('restores %j after a change of %s', (text, zone) => {
  const changed = setTargets(text, zone, ['10.9.9.9']);
  expect(getTargets(changed, zone)).toEqual(['10.9.9.9']);
  expect(setTargets(changed, zone, getTargets(text, zone))).toBe(text);
});

test.each([
  ['corp.test {\n}\n', '.'],
  ['. {\n', '.'],
  ['. {\n}\n}\n', 'corp.test'],
  [`${corefile}corp.test other.test {\n}\n`, 'corp.test'],
])('refuses to edit %j for %s', (text, zone) => {
  expect(() => setTargets(text, zone, ['10.0.0.1'])).toThrow(expect.objectContaining({ code: 'Refused' }));
});

test.each([
  ...['9.9.9.9', '10.0.0.2:5353', 'fd00::53', '[fd00::53]:53'].map((server) => [server, true] as const),
  ...['dns.test', '9.9.9.9:0', '9.9.9.9:65536', '9.9.9:53', '9.9.9.9 {', '9.9.9.9\n}', 'fe80::1%a}', ''].map(
    (server) => [server, false] as const,
  ),
])('the name server %j is valid: %s', (server, isValid) => {
  expect(corednsSettings.safeParse({ upstreams: [server] }).success).toBe(isValid);
});

test.each<[string, string, readonly string[] | null]>([
  [corefile, 'policy', ['sequential']],
  [corefile, 'max_concurrent', ['5']],
  [corefile, 'max_concurrent', null],
  ['. {\n forward . 10.0.0.1 # ours\n}', 'prefer_udp', []],
  ['. {\n forward . 10.0.0.1 {\n  health_check 5s no_rec # ours\n  except a.test\n }\n}', 'health_check', ['1s']],
  ['. {\n forward . 10.0.0.1 {\n  except a.test # ours\n }\n}', 'expire', ['1s']],
])('restores %j after a change of the option %s', (text, name, args) => {
  const changed = setOption(text, name, args);
  expect(getOption(changed, name)).toEqual(args);
  expect(setOption(changed, name, getOption(text, name))).toBe(text);
});

test('removes every line of an option, and only in the root zone', () => {
  const stub = 'a.test {\n forward . 10.0.0.2 {\n  force_tcp\n }\n}\n';
  const text = `${stub}. {\n forward . 10.0.0.1 {\n  force_tcp\n  force_tcp\n }\n}`;
  expect(setOption(text, 'force_tcp', null)).toBe(`${stub}. {\n forward . 10.0.0.1\n}`);
});

test.each([
  [{ tlsServername: 'dns.test' }, 'tlsServername'],
  [{ expire: '10' }, 'expire'],
  [{ healthCheck: '1s\n}' }, 'healthCheck'],
])('refuses the options %j', (forward, name) => {
  expect(corednsSettings.safeParse({ forward }).error?.issues).toMatchObject([{ path: ['forward', name] }]);
});
