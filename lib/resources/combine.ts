import { hash } from 'node:crypto';
import { joinProbes } from '../script/joined-probes.ts';
import { lines } from '../script/sh.ts';
import { allOf, type BatchedWrite, batchableOf, withBatchedWrite } from './batched-write.ts';
import type { AnyResource, PriorChanges, Resource, ResourceTraits } from './contract.ts';
import { evidenceOf } from './evidence.ts';
import { notesFrom, remarksOf } from './note-ids.ts';
import { withQuery } from './query.ts';
import { kindWithTraits } from './traits.ts';

/** A resource that is made of others. Its state lists theirs. */
export type Combined = Resource<readonly unknown[]>;

/**
 * Presents resources as one. They are probed once and applied in order, so a part must cope with a state that was read
 * before the earlier parts were applied. The changes of a part with a label start with that label. It can join a
 * batch of writes if all parts can.
 */
export function combine(
  kind: string,
  id: string,
  parts: readonly { readonly resource: AnyResource; readonly label?: string }[],
  traits: ResourceTraits = {},
): Combined {
  const resources = parts.map(({ resource }) => resource);
  const probes = resources.map(({ probe }) => probe);
  // The marker depends on the scripts, so no output contains it by chance, and equal probes stay equal.
  const marker = `${hash('sha256', lines(...probes.map(({ script }) => script)).text)}\n`;
  const script = joinProbes(...probes.flatMap((probe) => [probe.script, marker]));
  const triggers = resources.flatMap((resource) => resource.evidence ?? []);
  const evidence = evidenceOf(
    triggers,
    triggers.flatMap(({ paths }) => paths),
  );
  const combined: Combined = {
    ...kindWithTraits(kind, traits),
    id,
    probe: withQuery(
      { kind: 'parts', parts: resources, marker },
      {
        script,
        parse(out: Buffer) {
          const outputs = out.toString('latin1').split(marker);
          return probes.map((probe, i) => probe.parse(Buffer.from(outputs[i] ?? '', 'latin1')));
        },
        ...notesFrom((states: readonly unknown[]) => probes.flatMap((probe, i) => remarksOf(probe, states[i]))),
      },
    ),
    diff: (states, prior) =>
      parts.flatMap(({ resource, label }, i) =>
        resource
          .diff(states[i], prior)
          .map((change) => (label ? { ...change, path: `${label}: ${change.path}` } : change)),
      ),
    refuse: (states) => resources.map((resource, i) => resource.refuse?.(states[i])).find(Boolean),
    faults: resources.flatMap(({ faults = [] }) => faults),
    needsRoot: (changes) => lines(...resources.flatMap((resource) => resource.needsRoot?.(changes) ?? [])),
    async apply(host, states, prior) {
      for (const [i, resource] of resources.entries()) {
        if (resource.diff(states[i], prior).length > 0) await resource.apply(host, states[i], prior);
      }
    },
    evidence,
    manages: Object.fromEntries(evidence.paths.map((path) => [`file ${path}`, evidence.digest])),
  };
  if (resources.some((resource) => batchableOf(resource) === undefined)) return combined;
  return withBatchedWrite(combined, {
    describe: (states: readonly unknown[], prior) => describeParts(resources, states, prior),
  });
}

/** No part predicts its state, because all are applied from the states before the first. */
function describeParts(
  resources: readonly AnyResource[],
  states: readonly unknown[],
  prior: PriorChanges,
): BatchedWrite<readonly unknown[]> | undefined {
  const writes = resources.map((resource, i) => batchableOf(resource)?.describe(states[i], prior, []));
  if (!writes.every((write) => write !== undefined)) return undefined;

  const changing = writes.filter((_, i) => resources[i]?.diff(states[i], prior).length !== 0);
  return {
    isAsProbed: allOf(...writes.map(({ isAsProbed }) => isAsProbed), ...changing.map(({ isAsPrivate }) => isAsPrivate)),
    isConverged: allOf(...changing.map(({ isConverged }) => isConverged)),
    isAlone: changing.some(({ isAlone }) => isAlone === true),
  };
}
