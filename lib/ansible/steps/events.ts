// Translates the output of plugins/callback/konverge.py.

import { z } from 'zod';
import { redact } from '../../core/secret.ts';
import type { Change } from '../../resources/contract.ts';

/** Of a task, or of one item of its loop. */
const failureSchema = z.object({
  item: z.string().optional(),
  message: z.string().optional(),
  command: z.string().optional(),
  code: z.number().optional(),
  output: z.string(),
});
export type Failure = z.infer<typeof failureSchema>;

const taskSchema = z.object({
  type: z.literal('task'),
  status: z.enum(['started', 'ok', 'failed', 'unreachable']),
  host: z.string(),
  task: z.string(),
  play: z.string().optional(),
  role: z.string().optional(),
  /** The task's `file:line`. */
  at: z.string(),
  ms: z.number(),
  changed: z.boolean().default(false),
  diffs: z.array(z.object({ path: z.string(), before: z.string(), after: z.string() })).default([]),
  /** A task with `ignore_errors` has them with the status `ok`. */
  failures: z.array(failureSchema).default([]),
  notes: z.array(z.string()).default([]),
  /** What `register` would hold, with the hook `reportsResults`. */
  result: z.unknown().optional(),
});
export type TaskEvent = z.infer<typeof taskSchema>;

const summarySchema = z.object({
  type: z.literal('end'),
  /** The roles to leave out that the playbook has used. */
  leftOut: z.array(z.string()),
  /** The facts that a batch has changed, or those of `reportsFacts`, by host. Only Ansible can read them. */
  facts: z.record(z.string(), z.string()),
});
export type Summary = z.infer<typeof summarySchema>;

const texts = z.array(z.string());

const keywords = z
  .array(z.object({ name: z.string(), value: z.union([z.string(), z.number(), z.boolean()]).optional() }))
  .default([]);

/** From plugins/konverge_outline.py. */
const roleSchema = z.object({
  type: z.literal('role'),
  name: z.string(),
  path: z.string(),
  uses: z.array(
    z.object({
      play: z.string(),
      pattern: z.string(),
      hosts: texts,
      serial: texts,
      /** The tags that all tasks of the role inherit. */
      tags: texts,
      /** The tags of an `include_role`. */
      includeTags: texts.optional(),
      conditions: texts,
      /** The names of the vars that are set for this use. */
      vars: texts,
      // The rest is set only with `withContents`.
      playKeywords: keywords,
      /** Of the role's entry, and of the roles, tasks and blocks that lead to it. */
      entryKeywords: keywords,
      /** Whether the play becomes another user, or logs in as root. */
      isRoot: z.boolean().default(true),
    }),
  ),
  /** How many other tasks of the playbook precede and follow its first use. */
  tasksBefore: z.number(),
  tasksAfter: z.number(),
  // The rest is set only with `withContents`.
  /** One with `role` belongs to another role of the play. */
  defaults: z
    .array(
      z.object({
        name: z.string(),
        value: z.json().optional(),
        role: z.string().optional(),
        isEncrypted: z.boolean().default(false),
      }),
    )
    .default([]),
  /** What else gives a value to a var that the role reads. */
  otherSources: z.array(z.object({ name: z.string(), place: z.string() })).default([]),
  /** For each var, empty values of the types that it has. */
  samples: z.record(z.string(), z.array(z.json())).default({}),
  /** The names in vars/main.yml, and those of `register` and loops. */
  ownVars: texts.default([]),
  dependencies: texts.default([]),
  /** The Jinja in templates, tasks, vars and defaults. `reads` has `['app', 'port']` for `{{ app.port }}`. */
  templates: z.array(z.object({ path: z.string(), reads: z.array(texts), problem: z.string().optional() })).default([]),
});
export type RoleOutline = z.infer<typeof roleSchema>;

const eventSchema = z.discriminatedUnion('type', [
  z.object({ type: z.literal('start'), version: z.string() }),
  // A play starts, or a batch of its `serial`.
  z.object({ type: z.literal('batch') }),
  // A play has selected no host. `names` are all groups and hosts.
  z.object({ type: z.literal('no-hosts'), pattern: z.string(), names: texts }),
  // Ansible waits for the `ansibleTask` with this index.
  z.object({ type: z.literal('ready'), index: z.number() }),
  taskSchema,
  summarySchema,
  roleSchema,
  z.object({ type: z.literal('unknown-tags'), tags: texts }),
  z.object({ type: z.literal('role-problem'), message: z.string() }),
]);
export type AnsibleEvent = z.infer<typeof eventSchema>;

const prefix = 'konverge-event ';

/** Returns undefined for other output, such as that of the project's own callbacks. */
export const parseEvent = (line: string): AnsibleEvent | undefined =>
  line.startsWith(prefix) ? eventSchema.parse(JSON.parse(line.slice(prefix.length))) : undefined;

/** A diff with a secret is left out, because its other side may have the previous value, which cannot be masked. */
export function listChanges({ changed, diffs }: TaskEvent, action: string): readonly Change[] {
  if (!changed) return [];
  const changes = diffs
    .filter(({ before, after }) => before !== after)
    .map(({ path, ...text }) => ({
      path: path || action,
      ...(Object.values(text).every((side) => redact(side) === side) ? { text } : {}),
    }));
  return changes.length > 0 ? changes : [{ path: action }];
}
