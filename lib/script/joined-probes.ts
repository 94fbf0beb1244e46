// Probes that are made of others. In a round trip with several of them, their parts share their batches.

import { groupBy } from '../core/objects.ts';
import { batchable, splitOutput } from './batch.ts';
import { createMarker } from './marker.ts';
import { lines, type ProbeBatch, type Script, sh } from './sh.ts';

/** A script, or a text to print. */
type Part = Script | string;

/** Prints the output of the parts in order, and ends at the first that fails. */
export function joinProbes(...parts: readonly Part[]): Script {
  const scripts = parts.map((part) =>
    typeof part === 'string'
      ? sh`printf %s ${part}`
      : sh`(
${part}
) || exit`,
  );
  return withParts(lines(...scripts), parts);
}

const partsByScript = new WeakMap<Script, readonly Part[]>();

/** Returns a copy of a script that prints the same as these parts in order, provided that they all succeed. */
export function withParts(script: Script, parts: readonly Part[]): Script {
  const leaves = parts.flatMap((part) => (typeof part === 'string' ? part : (partsByScript.get(part) ?? part)));
  const joined = joinedScript({ script, parts: leaves });
  partsByScript.set(joined, leaves);
  return joined;
}

const joinedScript = batchable<{ readonly script: Script; readonly parts: readonly Part[] }>(
  ({ script }) => script,
  (items) => {
    const { script, outputs } = mergeScripts(
      items.flatMap(({ parts }) => parts.filter((part) => typeof part !== 'string')),
    );
    return {
      script,
      answers(out) {
        const found = outputs(out);
        return items.map(({ parts }) => {
          const chunks = parts.map((part) => (typeof part === 'string' ? Buffer.from(part) : found.get(part.text)));
          return chunks.every((chunk) => chunk !== undefined) ? Buffer.concat(chunks) : undefined;
        });
      },
    };
  },
);

interface MergedScripts {
  readonly script: Script;
  /** Returns the output of each script that has succeeded, by its text. */
  readonly outputs: (out: Buffer) => ReadonlyMap<string, Buffer | undefined>;
}

/** Joins scripts into one, in which those with the same text run once, and those of the same kind as their batch. */
export function mergeScripts(scripts: readonly Script[]): MergedScripts {
  const distinct = new Map(scripts.map((script) => [script.text, script]));
  const groups = [...groupBy([...distinct.values()], (script) => script.kind ?? script).values()];
  const batches = groups.map((members) => ({ members, ...toBatch(members) }));
  const marker = createMarker();
  return {
    script: lines(
      sh`:`,
      ...batches.map(
        ({ script }) => sh`(
${script}
) 2>/dev/null; printf '%s%s;' ${marker} $?`,
      ),
    ),
    outputs(out) {
      const outputs = splitOutput(out, marker, batches.length) ?? [];
      return new Map(
        batches.flatMap(({ members, answers }, i) => {
          const found = (outputs[i] && answers(outputs[i])) ?? [];
          return members.map(({ text }, j) => [text, found[j]] as const);
        }),
      );
    },
  };
}

function toBatch(members: readonly [Script, ...Script[]]): ProbeBatch {
  const [first] = members;
  return first.kind === undefined || members.length === 1
    ? { script: first, answers: (out) => [out] }
    : first.kind(members);
}
