import { withExitMarker } from './capture.ts';
import { createMarker } from './marker.ts';
import { lines, type ProbeBatch, type Script, sh } from './sh.ts';

/**
 * Returns a factory of probe scripts that are combined into one script when they share a round trip.
 * `buildSingle` builds the script for one item, `buildBatch` the script for several.
 */
export function batchable<Item extends object>(
  buildSingle: (item: Item) => Script,
  buildBatch: (items: readonly Item[]) => ProbeBatch,
): (item: Item) => Script {
  const items = new WeakMap<Script, Item>();
  const kind = (scripts: readonly Script[]): ProbeBatch =>
    buildBatch(scripts.flatMap((script) => items.get(script) ?? []));
  return (item) => {
    const script = { ...buildSingle(item), kind };
    items.set(script, item);
    return script;
  };
}

/**
 * Splits the output of a batch in which each part ends with the marker, an exit code and `;`. A part that failed is
 * undefined, so that its probe is repeated alone and reports its own error.
 */
export function splitOutput(output: Buffer, marker: string, count: number): ReturnType<ProbeBatch['answers']> {
  const parts = output.toString('latin1').split(new RegExp(`${marker}(\\d+);`));
  if (parts.length !== 2 * count + 1) return undefined;
  return Array.from({ length: count }, (_, i) =>
    parts[2 * i + 1] === '0' ? Buffer.from(parts[2 * i] ?? '', 'latin1') : undefined,
  );
}

/**
 * Marks a probe that mostly waits, for example for an API server, and prints only text (no NUL). Such probes run
 * concurrently within a round trip, and each returns the same output as it would alone.
 */
export const concurrentProbe = (script: Script): Script => concurrently({ script, mayLeaveOutputOpen: true });

/** Like `concurrentProbe`, but saves a process for a script that redirects the output of everything it starts. */
export const concurrentCheck = (script: Script): Script => concurrently({ script, mayLeaveOutputOpen: false });

interface ConcurrentItem {
  readonly script: Script;
  readonly mayLeaveOutputOpen: boolean;
}

const concurrently: (item: ConcurrentItem) => Script = batchable<ConcurrentItem>(
  ({ script }) => script,
  (items) => {
    const marker = createMarker();
    // All stages of a pipeline run at once (XCU 2.9.2). Each stage copies its input and then appends its own output,
    // which keeps the order without a temporary file.
    const stages = items.map(({ script, mayLeaveOutputOpen }) => {
      const probe = sh`( eval ${` ${script.text}`} ) </dev/null 2>/dev/null`;
      const marked = mayLeaveOutputOpen ? withExitMarker(probe, marker) : sh`${probe}; echo ${marker}"$?;"`;
      return sh`{ probe_output=$( ${marked}); cat; printf %s "$probe_output"; } |`;
    });
    return {
      script: concurrentCheck(lines(sh`: |`, ...stages, sh`cat`)),
      answers: (output) => splitOutput(output, marker, items.length),
    };
  },
);
