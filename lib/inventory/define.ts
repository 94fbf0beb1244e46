import type { ZodType } from 'zod';
import type { Secret } from '../core/secret.ts';
import type { HostEntry, HostView, InventoryDefinition, Problem, VarsSource } from './types.ts';

/** A partial set of vars, as a host sets them in hosts.ts. Maps are merged; other values replace. */
export type VarsPatch<T> =
  T extends Secret<infer S>
    ? S | Secret<S>
    : T extends readonly unknown[]
      ? T
      : T extends object
        ? { readonly [K in keyof T]?: VarsPatch<T[K]> }
        : T;

/** A host entry whose vars are type-checked. */
export interface TypedHostEntry<V> extends HostEntry {
  readonly vars?: VarsPatch<V> & Readonly<Record<string, unknown>>;
}

/**
 * Defines hosts, groups and the source of their vars, without reading files or contacting hosts. An unknown host in a
 * group and an unknown host var are compile errors.
 */
export function defineInventory<V, const Name extends string, const Group extends string>(definition: {
  readonly vars: VarsSource<V>;
  readonly hosts: { readonly [N in Name]: TypedHostEntry<NoInfer<V>> };
  readonly groups: { readonly [N in Group]: readonly NoInfer<Name>[] };
}): InventoryDefinition<Group, V> {
  return definition;
}

/**
 * Declares that vars come from `FOLDER/all.yaml` and `FOLDER/GROUP.yaml` (kebab-case), with `folder` relative to the
 * inventory file. `check` receives all hosts after each has passed the schema. Files are read when the inventory loads.
 */
export function groupVars<V>(
  folder: string,
  schema: ZodType<V>,
  check: (hosts: readonly HostView<NoInfer<V>>[]) => readonly Problem[] = () => [],
): VarsSource<V> {
  return { folder, schema, check };
}
