// Translates the output of plugins/callback/konverge.py.

import { z } from 'zod';
import { commandFailed, connectionLost, type KonvergeError } from '../../core/errors.ts';
import { redact } from '../../core/secret.ts';
import type { Change } from '../../resources/contract.ts';

const taskSchema = z.object({
  type: z.literal('task'),
  status: z.enum(['started', 'ok', 'failed', 'unreachable']),
  host: z.string(),
  task: z.string(),
  /** The task's `file:line`. */
  at: z.string(),
  ms: z.number(),
  changed: z.boolean().default(false),
  diffs: z.array(z.object({ path: z.string(), before: z.string(), after: z.string() })).default([]),
  errors: z.array(z.string()).default([]),
  notes: z.array(z.string()).default([]),
});
export type TaskEvent = z.infer<typeof taskSchema>;

const summarySchema = z.object({
  type: z.literal('end'),
  /** The roles to leave out that the playbook has used. */
  leftOut: z.array(z.string()),
  /** The facts that a batch has changed, by host. Only Ansible can read them. */
  facts: z.record(z.string(), z.string()),
});
export type Summary = z.infer<typeof summarySchema>;

const eventSchema = z.discriminatedUnion('type', [
  z.object({ type: z.literal('start'), version: z.string() }),
  // A play starts, or a batch of its `serial`.
  z.object({ type: z.literal('batch') }),
  taskSchema,
  summarySchema,
]);
export type AnsibleEvent = z.infer<typeof eventSchema>;

const prefix = 'konverge-event ';

/** Returns undefined for other output, such as that of the project's own callbacks. */
export const parseEvent = (line: string): AnsibleEvent | undefined =>
  line.startsWith(prefix) ? eventSchema.parse(JSON.parse(line.slice(prefix.length))) : undefined;

/** A diff with a secret is left out, because its other side may have the previous value, which cannot be masked. */
export function listChanges({ changed, diffs }: TaskEvent): readonly Change[] {
  if (!changed) return [];
  const changes = diffs
    .filter(({ before, after }) => before !== after)
    .map(({ path, ...text }) => ({
      path: path || 'run task',
      ...(Object.values(text).every((side) => redact(side) === side) ? { text } : {}),
    }));
  return changes.length > 0 ? changes : [{ path: 'run task' }];
}

export function toTaskError({ status, task, at, errors }: TaskEvent): KonvergeError {
  const [message = 'the task failed', ...output] = errors;
  return (status === 'unreachable' ? connectionLost : commandFailed)(message, {
    place: { resource: `ansible ${task}`, ...(at === '' ? {} : { at }) },
    said: output.join('\n'),
  });
}
