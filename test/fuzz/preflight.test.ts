import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { fakeFacts, host } from '../../entries/testing.ts';
import { parsePlan } from '../../lib/resources/packages/package-plan.ts';
import { checkNewHost } from '../../roles/preflight/install-checks.ts';
import { parsePreflightState } from '../../roles/preflight/probe.ts';
import { preflightVars } from '../../roles/preflight/vars.ts';
import { assertProperty, hostileText } from './property.ts';

const keys = ['mount', 'zfs', 'option', 'cgroup1', 'cgroup2', 'cpu', 'glibc', 'pod-dns', 'listen', 'free', 'begin'];
const line = fc.tuple(fc.constantFrom(...keys), hostileText(6)).map((parts) => parts.join(' '));

test('any probe output yields problems that each have a fix', async () => {
  const vars = preflightVars.parse({ podSubnet: '10.244.0.0/16', serviceSubnet: '10.96.0.0/16' });
  const facts = fakeFacts(host('a', '10.0.0.1'));
  await assertProperty([fc.array(line)], (lines) => {
    const results = checkNewHost(facts, parsePreflightState(['new yes', ...lines].join('\n')), vars);
    for (const { fix } of Object.values(results).flat()) expect(fix).not.toBe('');
  });
});

test("apt's simulation is read back as the packages and versions that it lists", async () => {
  const version = fc.option(fc.stringMatching(/^\d[\w.:+~-]{0,8}$/), { nil: undefined });
  const item = fc.record({ name: fc.stringMatching(/^[a-z][a-z0-9+.:-]{1,8}$/), from: version, to: version });
  await assertProperty([fc.uniqueArray(item, { selector: ({ name }) => name })], (items) => {
    const rows = items.flatMap(({ name, from, to }) => {
      const subject = from === undefined ? name : `${name} [${from}]`;
      return to === undefined
        ? [`Remv ${subject} [other:amd64 ]`]
        : [`Inst ${subject} (${to} Debian [all]) []`, `Conf ${name} (${to})`];
    });
    expect(parsePlan(rows).packages).toEqual(items);
  });
});
