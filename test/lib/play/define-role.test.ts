import { describe, expect, test } from 'vitest';
import { host } from '../../../entries/testing.ts';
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
    expect(() => varsOf(roleWith(port)(undefined as never))).toThrow();
    expect(() => varsOf(roleWith(port).for(() => undefined as never))).toThrow();
  });
});
