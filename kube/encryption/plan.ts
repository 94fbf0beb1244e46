import { refused } from '../../lib/index.ts';
import { encryptionFile, identity, listKeyNames, orderProviders, type Providers } from './config.ts';

/** The providers of one control-plane node. */
export interface NodeProviders {
  readonly name: string;
  /** Whether its API server is configured with the file. */
  readonly isActive: boolean;
  /** Undefined if it has no file. */
  readonly providers: Providers | undefined;
}

/**
 * `add` lets every API server read with the target, `use` lets it write with the target, and `drop` removes the other
 * providers. Every step may be interrupted between two nodes.
 */
export interface KeyChange {
  readonly action: 'add' | 'use' | 'drop';
  readonly providers: Providers;
}

export const copyFileFix = `copy ${encryptionFile} from the node that can read all Secrets to the other control-plane nodes`;

/**
 * Returns providers that every node can change to at any time: all that are known, led by one that is in use.
 * @throws Refused if the keys are lost, or differ in a way that no interrupted run leaves
 */
export function mergeProviders(nodes: readonly NodeProviders[]): Providers {
  const active = nodes.flatMap(({ name, isActive, providers }) => (isActive && providers ? [{ name, providers }] : []));
  if (active.length === 0 && nodes.some(({ isActive }) => isActive)) {
    throw refused(`the API servers need the encryption keys in ${encryptionFile}, which is missing`, {
      fix: `do not restart them; copy encryption.yaml from the newest backup to that path, with mode 0600, and run again`,
    });
  }
  for (const { name, providers } of active) {
    const [writer = identity] = providers;
    const other = active.find((node) => !node.providers.includes(writer));
    if (other === undefined) continue;
    throw refused(`the encryption keys differ: ${name} writes Secrets with ${writer}, which ${other.name} lacks`, {
      fix: copyFileFix,
    });
  }
  // An API server without the flag stores plain text.
  const all = nodes.flatMap(({ isActive, providers = [] }) => (isActive ? providers : [...providers, identity]));
  return orderProviders(active[0]?.providers[0] ?? identity, all);
}

/** Returns the steps from these nodes to a cluster that has only `target`. @throws like `mergeProviders` */
export function planKeyChanges(nodes: readonly NodeProviders[], target: string): readonly KeyChange[] {
  const [writer = identity, ...readers] = mergeProviders(nodes);
  const all = orderProviders(writer, [...readers, target]);
  const allUseTarget = nodes.every(({ providers }) => providers?.[0] === target);
  const allCanRead = nodes.every(({ providers }) => all.every((name) => providers?.includes(name)));
  const steps: readonly (KeyChange | false)[] = [
    !allUseTarget && !allCanRead && { action: 'add', providers: all },
    !allUseTarget && all.length > 1 && { action: 'use', providers: orderProviders(target, all) },
    all.length > 1 && { action: 'drop', providers: [target] },
  ];
  return steps.filter((step) => step !== false);
}

/** Whether an earlier rotation has not finished. */
export const isRotating = (providers: Providers): boolean => listKeyNames(providers).length > 1;
