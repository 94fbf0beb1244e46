import { describe, expect, test } from 'vitest';
import { host, planRole } from '../../../entries/testing.ts';
import { collectFaults, takeFaults } from '../../../lib/core/faults.ts';
import { currentRun, inNewRun } from '../../../lib/core/run.ts';
import { defineRole, type Step, z } from '../../../lib/index.ts';

const web1 = host('web1', '192.0.2.11', 'web');
const roleWith = <S extends z.ZodType>(vars: S) => defineRole({ name: 'web', vars, run: async () => undefined });
const varsOf = (step: Step) => step.prepare(web1, [web1]).vars;

describe('a role that is called without an argument', () => {
  const port = z.object({ port: z.number().default(80) });

  test('gets the defaults of its vars, or that of its schema', () => {
    expect(varsOf(roleWith(port)())).toEqual({ port: 80 });
    expect(varsOf(roleWith(port.default({ port: 1 }))())).toEqual({ port: 1 });
  });

  test('names the required vars', () => {
    // @ts-expect-error domain is required
    expect(() => varsOf(roleWith(port.extend({ domain: z.string() }))())).toThrow(/vars of role web: domain: /);
  });

  test('is not confused with vars that are undefined by mistake', () => {
    expect(() => varsOf(roleWith(port)(undefined as never))).toThrow('vars of role web');
    expect(() => varsOf(roleWith(port).for(() => undefined as never))).toThrow('vars of role web');
  });
});

describe('a var that the schema drops', () => {
  const site = z.object({ port: z.number().default(80) });
  const typo = { prot: 9000 };
  const findDropped = (schema: z.ZodType, vars: unknown) =>
    inNewRun(() => {
      collectFaults();
      varsOf(roleWith(schema).for(() => vars));
      return takeFaults().map(({ fault: { message } }) => /has no var (\S+),/.exec(message)?.[1]);
    });

  test.each([
    ['prot', site, typo],
    ['prot', site.transform(({ port }) => ({ listen: port })), { port: 1, ...typo }],
    ['prot', z.union([z.object({ socket: z.string() }), z.lazy(() => site)]), typo],
    ['prot', site.and(z.object({ name: z.string() })), { name: 'a', port: 1, ...typo }],
    ['tls.prot', site.and(z.object({ tls: site })), { tls: typo }],
    ['sites.1.prot', z.strictObject({ sites: z.array(site).default([]) }), { sites: [{}, typo] }],
    ['shop.0.prot', z.record(z.string(), z.tuple([site.optional()])), { shop: [typo] }],
  ])('is reported as %s (%#)', (path, schema, vars) => {
    expect(findDropped(schema, vars)).toEqual([path]);
  });

  test.each([
    ['the schema allows other keys', site.loose(), typo],
    ['it is undefined', site, { prot: undefined }],
    ['a function reads it first', z.preprocess((vars: typeof typo) => ({ port: vars.prot }), site), typo],
  ])('is not reported if %s', (_, schema, vars) => {
    expect(findDropped(schema, vars)).toEqual([]);
  });

  test("is not reported if it comes with all of the host's vars", () => {
    const withVars = { ...web1, vars: { port: 1, motd: 'hello' } };
    const faults = inNewRun(() => {
      collectFaults();
      for (const vars of [withVars.vars, { ...withVars.vars, ...typo }]) roleWith(site)(vars).prepare(withVars, []);
      return takeFaults().map(({ fault }) => fault);
    });
    expect(faults).toMatchObject([{ message: expect.stringContaining('has no var prot') }]);
  });

  test('is refused with a suggestion', () => {
    const prepare = () =>
      inNewRun(() => {
        currentRun().settings = { accepted: [] };
        return varsOf(roleWith(site).for(() => ({ port: 1, ...typo })));
      });
    expect(prepare).toThrow(
      expect.objectContaining({
        details: expect.objectContaining({ fix: expect.stringMatching(/did you mean .?port/) }),
      }),
    );
  });
});

test("the error for invalid vars has the fix from the role's refuse, or from the params of a zod check", async () => {
  const size = z.int().refine((value) => value > 0, { error: 'too small', params: { fix: 'raise it' } });
  const role = defineRole({
    name: 'r',
    vars: z.strictObject({ size }),
    refuse: () => [{ message: 'no', fix: 'do this' }],
    run: async () => {},
  });
  await expect(async () => planRole(role({ size: 1 }))).rejects.toMatchObject({ details: { fix: 'do this' } });
  await expect(async () => planRole(role({ size: 0 }))).rejects.toMatchObject({ details: { fix: 'raise it' } });
});
