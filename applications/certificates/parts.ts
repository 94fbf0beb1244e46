// Uses a built-in resource as one step of another resource's `apply`.

import { file, type PriorChanges, type Resource, takeover, type Writer } from '../../lib/index.ts';

/** Probes the resource and applies it if it differs. Returns the state that it had. */
export async function applyPart<State>(
  host: Writer,
  part: Resource<State, unknown>,
  prior: PriorChanges,
): Promise<State> {
  const what = `inspect ${part.id}`;
  const state = part.probe.parse((await host.run(part.probe.script, { what, reprobe: false, secret: true })).stdout);
  if (part.diff(state, prior).length > 0) await part.apply(host, state, prior);
  return state;
}

/** Copies a file to where `takeover` keeps its copies, and names the copy in a note. */
export async function keepCopy(host: Writer, path: string, prior: PriorChanges): Promise<void> {
  // Compared with a content that has this header, a file without it is foreign, whoever wrote the path before.
  const guard = takeover(path, { of: [file(path, { content: '# Managed by konverge\n' })], allow: true });
  for (const text of guard.probe.notes?.(await applyPart(host, guard, prior)) ?? []) host.note?.(text, 'takeover');
}
