import type { z } from 'zod';
import type { ReadCommand } from './adhoc/read-command.ts';
import { type Hooks, noHooks } from './hooks.ts';
import { type Command, runAsProgram } from './program.ts';

export type { Drift } from './adhoc/drift.ts';
export type { ReadCommand, ReadContext, ReadResult } from './adhoc/read-command.ts';

// The entry points of the commands that are not playbooks. Each loads its code on demand and sets the exit code.

export const runLazily = (meta: ImportMeta, load: () => Promise<Command>): Promise<void> =>
  runAsProgram(meta, async (args, file) => (await load())(args, file));

/** Runs a read-only command, which probes hosts without locking them and prints one result. */
export const runReadCommand = <S extends z.ZodObject, V>(
  meta: ImportMeta,
  command: ReadCommand<S, V>,
  hooks: Hooks = noHooks,
): Promise<void> =>
  runLazily(meta, async () => (await import('./adhoc/read-command.ts')).createReadCommand(command, hooks));
