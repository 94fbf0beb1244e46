// Puts a secret into every string that a resource takes. The hosts are fake: the test reads what would be sent to them.

import * as fc from 'fast-check';
import { expect, expectTypeOf, test, vi } from 'vitest';
import { fakeHosts, host, planRole } from '../../entries/testing.ts';
import { getOwn, isPlainMap } from '../../lib/core/objects.ts';
import { resetProcessRun } from '../../lib/core/run.ts';
import { clearKnownSecrets } from '../../lib/core/secret.ts';
import { withSourceLocation } from '../../lib/engine/caller.ts';
import {
  type AnyResource,
  asKonvergeError,
  type Ensurable,
  isSecret,
  type Script,
  type Secret,
  secret,
  sh,
  tasks,
} from '../../lib/index.ts';
import { formatFailure } from '../../lib/report/failure.ts';
import { printable } from '../../lib/report/printable.ts';
import { loginOf } from '../../lib/resources/rollback/login-check.ts';
import { captureWarnings } from '../lib/core/warnings.ts';
import { withoutSecrets } from '../lib/secrets/resource-canaries.ts';
import * as resources from '../support/all-resources.ts';
import { localWriter, noPriorChanges } from '../support/resource-harness.ts';
import { assertProperty } from './property.ts';
import { samples } from './resource-samples.ts';

const factories = Object.entries(resources).flatMap(([name, value]) =>
  typeof value === 'function'
    ? [{ name, create: (args: unknown): unknown => Reflect.apply(value, undefined, Object(args)) }]
    : [],
);

test('every resource has a sample', () => {
  expect(Object.keys(samples).toSorted()).toEqual(factories.map(({ name }) => name).toSorted());
});

/** The paths of the options in `T` that hold free text, such as `.deb.key.url`. A map with any keys is one option. */
type TextPaths<T> = T extends string
  ? string extends T
    ? ''
    : never
  : T extends Secret<string>
    ? ''
    : T extends Ensurable | Script | RegExp | URL | Buffer | ((...args: never) => unknown)
      ? never
      : T extends readonly (infer Item)[]
        ? TextPaths<Item>
        : T extends object
          ? string extends keyof T
            ? ''
            : { [K in keyof T & string]-?: `.${K}${TextPaths<T[K]>}` }[keyof T & string]
          : never;

type SamplePaths<T> = T extends string | Secret<string> | Script | ((...args: never) => unknown)
  ? ''
  : T extends readonly (infer Item)[]
    ? SamplePaths<Item>
    : '' | { [K in keyof T & string]-?: `.${K}${SamplePaths<T[K]>}` }[keyof T & string];

type MissingOptions = {
  [N in keyof typeof samples]: `${N}${Exclude<TextPaths<Parameters<(typeof resources)[N]>[number]>, SamplePaths<(typeof samples)[N]>>}`;
}[keyof typeof samples];

// The compiler checks this, and its error names the option to add to resource-samples.ts.
test('every text option has a sample', () => {
  const missing: readonly MissingOptions[] = [];
  expectTypeOf<readonly never[]>(missing).items.toBeNever();
});

const samplesOf = (name: string) => getOwn<readonly (readonly unknown[])[]>(samples, name) ?? [];

/** Arguments in which one string or key is replaced. */
interface Variant {
  readonly place: string;
  readonly build: (replace: (text: string) => unknown) => unknown;
}

function variants(value: unknown, place: string): readonly Variant[] {
  if (typeof value === 'string') return [{ place, build: (replace) => replace(value) }];
  if (isSecret(value)) return [{ place, build: (replace) => secret(replace('')) }];
  if (Array.isArray(value)) {
    return value.flatMap((item, i) =>
      variants(item, `${place}.${i}`).map(
        (inner): Variant => ({ ...inner, build: (to) => value.with(i, inner.build(to)) }),
      ),
    );
  }
  // A Script has a symbol, and only `sh` builds one.
  if (!isPlainMap(value) || Object.getOwnPropertySymbols(value).length > 0) return [];
  return Object.entries(value).flatMap(([key, item]) =>
    variants(item, `${place}.${key}`).map(
      (inner): Variant => ({ ...inner, build: (to) => ({ ...value, [key]: inner.build(to) }) }),
    ),
  );
}

/** Returns variants for the options that the factory reads but the sample lacks, so that a new option is covered too. */
function unlistedOptions(create: (args: unknown) => unknown, args: readonly unknown[]): readonly Variant[] {
  const options = args.at(-1);
  if (!isPlainMap(options)) return [];
  const keys = new Set<string>();
  const get = (target: object, key: string | symbol): unknown => {
    if (typeof key === 'string' && !(key in target)) keys.add(key);
    return Reflect.get(target, key);
  };
  create(args.with(args.length - 1, new Proxy(options, { get })));
  return [...keys].flatMap((key) =>
    variants(['text', ['text'], { key: 'text' }], '').map(
      ({ build }, i): Variant => ({
        place: key,
        build: (to) => args.with(args.length - 1, { ...options, [key]: Reflect.get(Object(build(to)), i) }),
      }),
    ),
  );
}

const isResource = (value: unknown): value is AnyResource => isPlainMap(value) && 'diff' in value;
const toStep = (create: () => unknown) =>
  tasks('test', async ({ ensure }) => {
    const created = create();
    // The others are probes, whose scripts are complete now.
    if (isResource(created)) await ensure(loginOf(created) ? resources.withRollback(created) : created);
  });

/** Returns what a run sends as scripts and as input, and what it reports. */
async function observe(create: () => unknown) {
  const scripts: string[] = [];
  const hosts = fakeHosts({
    hosts: [host('web1', '192.0.2.11')],
    state: { files: { '/etc/demo': '' }, units: { demo: {} } },
    answer: (_, script) => (scripts.push(script), undefined),
  });
  const error = await hosts.run(toStep(create), 'web1').then(() => undefined, asKonvergeError);
  const ran = hosts.appliedChanges.flatMap((change) => change.ran);
  const reported = hosts.appliedChanges.map(({ name, changes }) => printable(JSON.stringify([name, changes])));
  return {
    isRefused: error !== undefined,
    scripts: [...scripts, ...ran.map(({ text }) => text)].join('\n'),
    input: ran.map(({ stdin }) => stdin).join('\n'),
    log: [...reported, ...hosts.notes, error ? formatFailure(error, { verbose: true }) : ''].join('\n'),
  };
}

const toText = (value: unknown): string => String(value);

/** The ways in which a role turns a secret into its mask. */
const conversions: readonly ((text: string, hidden: Secret<string>) => string)[] = [
  (text, hidden) => text + toText(hidden),
  (_, hidden) => JSON.stringify(hidden).slice(1, -1),
  (text, hidden) => text + encodeURIComponent(toText(hidden)),
];

const toDumpMask = (text: string, hidden: Secret<string>): string => text + JSON.stringify([hidden]).slice(2, -2);

/** Runs the offline validation. Returns whether it refuses the arguments, with a line of this file. */
async function validate(create: () => unknown): Promise<'refused' | 'accepted' | 'no line'> {
  clearKnownSecrets();
  resetProcessRun();
  const error = await planRole(toStep(create)).then(() => undefined, asKonvergeError);
  if (error === undefined) return 'accepted';
  return withSourceLocation(error).details.place?.at?.includes('secret-options.test.ts:') ? 'refused' : 'no line';
}

/** Text for the operator or for the controller, which no host receives. */
const notSent = [
  'certificate.1.ca.certificate',
  'certificate.1.ca.key',
  'waitFor.1.fix',
  'noConflictingPackages.1',
  'precondition.0',
  'loginCheck.0.user',
  'fetch.1.to',
  'fetch.1.into',
  'fetch.1.host.name',
  'helmRelease.1.apiVersions.0',
  'precondition.2.probe.key',
  ...['command', 'commandOnce'].flatMap((name) => [
    `${name}.1.what`,
    ...['path', 'from', 'to', 'dependsOn', 'text.before', 'text.after'].map((key) => `${name}.1.changes.0.${key}`),
  ]),
  'tree.1.exclude.0',
];

/** On the fake host, these resources have nothing to do. They pass their options on as `command` does. */
const isIdle = (place: string): boolean => /^(onChange|waitFor|httpCheck)\./.test(place);

/** On the fake host, `certificate` has a stand-in for its apply, which passes these to `file`. */
const isForFile = (place: string): boolean => /^certificate\.1\.(owner|group)$/.test(place);

/** Only a hash of these is sent. */
const isHashed = (place: string): boolean => /^(postgres|mysql)User\.1\.password$/.test(place);

const passwords = fc.stringMatching(/^[a-z]{12}[A-Z0-9]{0,4}$/).map((text) => `pw${text}`);

test.each(factories)('$name refuses a mask and an object in text, before connecting', async ({ name, create }) => {
  captureWarnings();
  const hidden = secret('correct-horse');
  const faults: string[] = [];
  for (const args of samplesOf(name)) {
    expect(await validate(() => create(args))).toBe('accepted');
    for (const { place, build } of variants(args, name).filter((variant) => !notSent.includes(variant.place))) {
      const attempt = async (label: string, convert: (text: string) => string, ...expected: string[]) => {
        const result = await validate(() => create(build(convert)));
        if (!expected.includes(result)) faults.push(`${place}, ${label}: ${result}`);
      };
      for (const [i, convert] of conversions.entries())
        await attempt(`conversion ${i}`, (text) => convert(text, hidden), 'refused');
      await attempt('dump', (text) => toDumpMask(text, hidden), 'refused');
      await attempt('object', (text) => text + toText({}), 'refused');
    }
  }
  expect(faults).toEqual([]);
});

test.each(factories)(
  '$name reveals a secret or refuses it, and neither logs it nor sends its mask',
  async ({ name, create }) => {
    captureWarnings();
    const check = async (password: string): Promise<void> => {
      clearKnownSecrets();
      const hidden = secret(password);
      const faults: string[] = [];
      for (const args of samplesOf(name)) {
        const listed = variants(args, name);
        for (const variant of [...listed, ...unlistedOptions(create, args)]) {
          const { place, build } = variant;
          const isSent = listed.includes(variant) && !notSent.includes(place);
          for (const value of [hidden, toText(hidden)]) {
            const { isRefused, scripts, input, log } = await observe(() => create(build(() => value)));
            if (/•|%E2%80%A2|4oCi/.test(scripts + input)) faults.push(`${place}: the mask is sent`);
            if ((scripts + log).includes(password)) faults.push(`${place}: the secret is in a script or log`);
            if (input.includes(password) && withoutSecrets.includes(name)) faults.push(`${place}: needs a canary case`);
            if (
              isSent &&
              !isRefused &&
              input.includes(password) === isHashed(place) &&
              !isIdle(place) &&
              !isForFile(place)
            )
              faults.push(`${place}: ${isHashed(place) ? 'not hashed' : 'lost'}`);
          }
        }
      }
      expect(faults).toEqual([]);
    };
    await assertProperty([fc.noShrink(passwords)], check, 50);
  },
);

test.each<[string, (hidden: Secret<string>) => unknown]>([
  ['file', (content) => resources.file('/etc/demo', { content, mode: 0o600, owner: 'root' })],
  ['ini', (key) => resources.ini('/etc/demo', { values: { key }, mode: 0o600 })],
  ['envFile', (NAME) => resources.envFile('/etc/demo', { NAME }, { reader: 'shell' })],
  ['stdin', (stdin) => resources.command('demo', { run: sh`:`, unless: sh`false`, stdin })],
  ['env', (NAME) => resources.command('demo', { run: sh`:`, unless: sh`false`, env: { NAME } })],
])('%s does not refuse a secret', async (_, create) => {
  // The tests above convert secrets to text outside a run, which is a fault of the next one.
  clearKnownSecrets();
  resetProcessRun();
  const { isRefused, input } = await observe(() => create(secret('correct-horse')));
  expect({ isRefused, input }).toEqual({ isRefused: false, input: expect.stringContaining('correct-horse') });
});

test('manifest applies the value of a secret', async () => {
  const object = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'a' },
    stringData: { key: secret('correct-horse') },
  };
  const resource = resources.manifest('demo', { kubeconfig: '/etc/demo', documents: [object] });
  const writer = localWriter();
  const run = vi.spyOn(writer, 'run').mockResolvedValue({ code: 0, stdout: Buffer.of(), stderr: Buffer.of(), ms: 0 });
  await resource.apply(writer, { objects: [], problem: undefined }, noPriorChanges);
  expect(run.mock.calls[0]?.[1]?.stdin).toContain(`"data":{"key":"${btoa('correct-horse')}"}`);
});
