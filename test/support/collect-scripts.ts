import { publishScripts } from '../../lib/script/sent-scripts.ts';
import type { Script } from '../../lib/script/sh.ts';

/** For stubs of a session or a writer, whose scripts pass through neither a connection nor a fake host. */
export function collectScripts(scripts: readonly Script[], stdin?: unknown): void {
  const input = typeof stdin === 'string' ? Buffer.from(stdin) : stdin;
  publishScripts({ to: 'fake', scripts: scripts.map(({ text }) => text), stdin: input });
}

/** What a child process needs to save its scripts, if it does not inherit the environment. */
export const collectorEnvironment = (): NodeJS.ProcessEnv =>
  Object.fromEntries(Object.entries(process.env).filter(([name]) => /^(NODE_OPTIONS$|KONVERGE_SCRIPTS)/.test(name)));
