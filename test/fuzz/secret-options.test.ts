// Puts a secret into every string that a resource takes. The hosts are fake: the test reads what would be sent to them.

import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { fakeHosts, host, planRole } from '../../entries/testing.ts';
import { isPlainMap } from '../../lib/core/objects.ts';
import { clearKnownSecrets, reportedTexts } from '../../lib/core/secret.ts';
import { type AnyResource, asKonvergeError, isSecret, type Secret, secret, sh, tasks } from '../../lib/index.ts';
import { formatFailure } from '../../lib/report/failure.ts';
import { printable } from '../../lib/report/printable.ts';
import { captureWarnings } from '../lib/core/warnings.ts';
import * as resources from '../support/all-resources.ts';
import { localWriter, noPriorChanges } from '../support/resource-harness.ts';
import { assertProperty } from './property.ts';
import { samples } from './resource-samples.ts';

/** Starts an attempt as a new process would, and returns a function that tells whether it has warned of a mask. */
function watchWarnings(): () => boolean {
  reportedTexts.clear();
  return () => reportedTexts.size > 0;
}

const factories = Object.entries(resources).flatMap(([name, value]) =>
  typeof value === 'function'
    ? [{ name, create: (args: unknown): unknown => Reflect.apply(value, undefined, Object(args)) }]
    : [],
);

test('every resource has a sample', () => {
  expect(Object.keys(samples).toSorted()).toEqual(factories.map(({ name }) => name).toSorted());
});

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
    if (isResource(created)) await ensure(created);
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
];

/** Text for the operator or for the controller, which no host receives. */
const notSent = [
  'command.1.what',
  'waitFor.1.fix',
  'noConflictingPackages.1',
  'precondition.0',
  'fetch.1.to',
  'tree.1.exclude.0',
];

/** On the fake host, these resources have nothing to do. They pass their options on as `command` does. */
const isIdle = (place: string): boolean => /^(onChange|waitFor|httpCheck)\./.test(place);

const passwords = fc.stringMatching(/^[a-z]{12}[A-Z0-9]{0,4}$/).map((text) => `pw${text}`);

test.each(factories)(
  '$name reveals a secret, refuses it or warns of its mask, and does not log it',
  async ({ name, create }) => {
    captureWarnings();
    const check = async (password: string): Promise<void> => {
      clearKnownSecrets();
      const hidden = secret(password);
      const faults: string[] = [];
      for (const args of samples[name] ?? []) {
        await planRole(toStep(() => create(args)));
        const listed = variants(args, name);
        for (const variant of [...listed, ...unlistedOptions(create, args)]) {
          const { place, build } = variant;
          const isSent = listed.includes(variant) && !notSent.includes(place);
          for (const convert of isSent ? conversions : []) {
            const step = toStep(() => create(build((text) => convert(text, hidden))));
            const hasWarned = watchWarnings();
            const isAccepted = await planRole(step).then(Boolean, () => false);
            if (isAccepted && !hasWarned()) faults.push(`${place}: not reported before connecting`);
          }
          for (const value of [hidden, toText(hidden)]) {
            const hasWarned = watchWarnings();
            const { isRefused, scripts, input, log } = await observe(() => create(build(() => value)));
            if (/•|%E2%80%A2|4oCi/.test(scripts + input) && !hasWarned())
              faults.push(`${place}: the mask is sent silently`);
            if ((scripts + log).includes(password)) faults.push(`${place}: the secret is in a script or log`);
            const isReported = isRefused || hasWarned();
            if (isSent && !isReported && !input.includes(password) && !isIdle(place)) faults.push(`${place}: lost`);
          }
        }
      }
      expect(faults).toEqual([]);
    };
    await assertProperty([fc.noShrink(passwords)], check, 50);
  },
);

test.each<[string, (hidden: Secret<string>) => unknown]>([
  ['file', (content) => resources.file('/etc/demo', { content })],
  ['ini', (key) => resources.ini('/etc/demo', { values: { key } })],
  ['stdin', (stdin) => resources.command('demo', { run: sh`:`, unless: sh`false`, stdin })],
  ['env', (NAME) => resources.command('demo', { run: sh`:`, unless: sh`false`, env: { NAME } })],
])('%s does not refuse a secret', async (_, create) => {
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
