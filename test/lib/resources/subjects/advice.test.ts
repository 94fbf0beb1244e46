import { inspect } from 'node:util';
import { runInNewContext } from 'node:vm';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { adviseOn } from '../../../../lib/engine/undeclared/advice.ts';
import * as k from '../../../../lib/index.ts';
import { formatRemovalLine } from '../../../../lib/report/undeclared.ts';
import { removesImplicitly, subjectsOf } from '../../../../lib/resources/subjects/declared.ts';
import { recordedTypes, removalCode } from '../../../../lib/resources/subjects/removal.ts';
import { isRemovalCall } from '../../../../lib/resources/subjects/stored-code.ts';
import { recordedKinds } from '../../../faults/recorded-kinds.ts';

const content = 'a';
const file = (path: string) => k.file(path, { content });

/** Returns the line for a subject that konverge has created. */
const lineOf = (subject: k.Subject): string =>
  formatRemovalLine({
    host: 'web1',
    role: 'app',
    kind: subject.type,
    name: subject.name,
    ...adviseOn({ ...subject, role: 'app', origin: 'created' }, { state: 'present' }, []),
  });

it('the lab test of removal covers every recorded type', () => {
  expect(Object.keys(recordedKinds).toSorted()).toEqual(recordedTypes.toSorted());
});

it.each([
  file('/etc/sudoers.d/ops'),
  file('/etc/ssh//sshd_config.d/a.conf'),
  file('/home/ops/.ssh/authorized_keys'),
  file('/etc/netplan/a.yaml'),
  k.block('/etc/sudoers', { name: 'ops', content }),
  k.block('/etc/pam.d/sshd', { name: 'ops', content }),
  k.unit('ssh.socket', { dropIn: 'port', content }),
  k.service('sshd', { enabled: true }),
  k.service('wg-quick@wg0', { enabled: true }),
  k.service('cron', { enabled: true }),
])('prints $kind $id as a comment with a reason', (resource) => {
  expect(subjectsOf(resource).map(lineOf)).toEqual([
    expect.stringMatching(/^\/\/ \w+\(.*\), \/\/ .* \(.*need it.*\)$/),
  ]);
});

it('says what stays in force after a removal', () => {
  const resources = [k.sysctls('a.conf', { 'vm.swappiness': 1 }), k.unit('a.service', { dropIn: 'b', content })];
  expect(resources.flatMap(subjectsOf).map(lineOf)).toEqual([
    expect.stringMatching(/^absent\(.*until the next boot\)$/),
    expect.stringMatching(/^unitAbsent\(.*until it restarts\)$/),
  ]);
});

it('the line of a file names that file, whatever its name', async () => {
  const odd = fc.constantFrom('\u202e', '\u2028', '\u009b', '\u001b[2J', '\r', '\\', "'", '"', '`', '${a}', '*/');
  const name = fc.array(fc.oneof(odd, fc.stringMatching(/^[ -.0-~]*$/))).map((parts) => `/srv/a${parts.join('')}b`);
  await fc.assert(
    fc.property(name, (path) => {
      expect(runInNewContext(`[${lineOf({ type: 'file', name: path, path })}\n]`, { absent: String })).toEqual([path]);
    }),
    { seed: 1 },
  );
});

it('has no code for fields that the removing resource rejects', () => {
  for (const type of recordedTypes)
    expect([type, removalCode({ type, name: '../a b' }, [])]).toEqual([type, undefined]);
  const details = { project: 'a', LD_PRELOAD: '/tmp/a' };
  expect(removalCode({ type: 'compose', name: 'a', details }, [])).toBe("composeAbsent('a')");
});

it.each([
  "(console.log('a'), absent('/a'))",
  "absent('/a'), absent('/b')",
  "absent('/a') // b",
  'absent(process.exit())',
  "absent('/a'['length'])",
  'absent(`${a}`)',
  'absent(a)',
  'absent(#)',
  "absent('\\'), eval('a')",
  "absent({ ['a']: 1 })",
  "absent({ 'recurs\\x69ve': true })",
  "absent('/a\nb')",
  "eval('a')",
  "a.bAbsent('a')",
])('rejects the stored code %j', (code) => {
  expect(isRemovalCall(code)).toBe(false);
});

it('accepts stored code with any literal arguments', async () => {
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 2 },
      fc.oneof(fc.stringMatching(/^[ !#-~]*$/), fc.integer(), fc.boolean(), fc.constant(null)),
      fc.array(tie('value'), { maxLength: 3 }),
      fc.dictionary(fc.constantFrom('a', 'b2', 'dropIn'), tie('value'), { noNullPrototype: true }),
    ),
  }));
  await fc.assert(
    fc.property(fc.array(value, { maxLength: 3 }), (values) => {
      const texts = values.map((each) => inspect(each, { breakLength: Number.POSITIVE_INFINITY, compact: true }));
      expect(isRemovalCall(`siteAbsent(${texts.join(', ')})`)).toBe(true);
    }),
    { seed: 1 },
  );
});

it.each(['dropDatabase("shop")', "database('shop', { state: 'absent' })", "pg.databaseAbsent('shop')"])(
  'shows the stored code %s as a comment',
  (removal) => {
    expect(lineOf({ type: 'database', name: 'shop', removal })).toContain(`// ${removal}, // database shop (this code`);
  },
);

it('stored code cannot leave its comment', async () => {
  const lineBreak = fc.constantFrom('\n', '\r', '\u2028', '\u2029', '\u001b[1E', '\u0085', '*/');
  await fc.assert(
    fc.property(fc.array(fc.oneof(lineBreak, fc.constant('run(),'), fc.string())), (parts) => {
      const line = lineOf({ type: 'site', name: 'a', removal: `run(),${parts.join('')}` });
      expect(line).toMatch(/^\/\/ [^\p{Cc}\u2028\u2029]*$/u);
    }),
    { seed: 1 },
  );
});

it('prints stored code that deletes a directory as a comment', () => {
  expect(lineOf({ type: 'site', name: 'a', removal: "absent('/srv/a', { recursive: true })" })).toMatch(/^\/\/ absent/);
});

const [oldKey = '', newKey = ''] = ['A', 'B'].map((char) => `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI${char.repeat(43)}`);
const keyOfAl = k.authorizedKeys('al', [oldKey]);
const membership = k.user('root', { groups: ['adm'] });

it.each<[boolean, k.AnyResource, k.AnyResource]>([
  [true, keyOfAl, k.authorizedKeys('al', [newKey], { exclusive: true })],
  [false, keyOfAl, k.authorizedKeys('al', [newKey])],
  [false, keyOfAl, k.authorizedKeys('bo', [newKey], { exclusive: true })],
  [false, keyOfAl, k.authorizedKeys('al', [newKey], { exclusive: true, path: '/etc/keys' })],
  [true, keyOfAl, k.userAbsent('al')],
  [true, membership, k.user('root', { groups: [], exactGroups: true })],
  [false, membership, k.user('root', { groups: [] })],
  [true, file('/etc/shop/gone'), k.tree('/etc/shop', { from: import.meta.dirname, prune: true })],
  [false, file('/etc/shop/gone'), k.tree('/etc/shop', { from: import.meta.dirname })],
])('predicts a removal that is not declared, case %#: %s', (isRemoved, before, after) => {
  expect(subjectsOf(before).map((subject) => removesImplicitly(after, subject))).toEqual([isRemoved]);
});
