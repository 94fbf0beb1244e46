// `fromAnsible` reads an inventory at once. `loadInventory` completes it, and reads it again only if that is needed.

import { isDeepStrictEqual } from 'node:util';
import { memoize } from '../core/memoize.ts';
import { getOwn, revealAll } from '../core/objects.ts';
import { type PlaintextLookup, withDecryption } from '../inventory/decryption.ts';
import { inventoryError, type LocatedProblem } from '../inventory/problems.ts';
import { formatOrigin, type MapTree, mapLeaves, type VarTree } from '../inventory/tree.ts';
import type { InventoryDefinition, InventorySource } from '../inventory/types.ts';
import { createCommandLineRules, hasJinjaText } from './command-line.ts';
import { describeRuleDifferences } from './compare-rules.ts';
import { isConnectionVar } from './connection-vars.ts';
import type { AnsibleContext, RunInput } from './context.ts';
import { ignoreHint } from './ignored-vars.ts';
import { maskVaultString } from './jinja-vars.ts';
import { type AnsibleInventory, getInventoryFolder } from './read-inventory.ts';
import { selectRules } from './version.ts';

export type Contents = Required<Omit<InventoryDefinition, 'vars'>>;

export interface Reading extends Contents {
  readonly problems: readonly LocatedProblem[];
  readonly inventory: AnsibleInventory;
}

export function requireValid({ problems, hosts, groups, source }: Reading): Contents {
  if (problems.length > 0) throw inventoryError(problems, Object.keys(hosts).length);
  return { hosts, groups, source };
}

type Reader = (decrypt: PlaintextLookup, context: AnsibleContext) => Reading;

/** Turns the reading of a run into the final one. `readWith` reads the inventory again, with further input. */
export type Finisher = (
  reading: Reading,
  run: { readonly overrides: MapTree | undefined; readonly lookupHosts: readonly string[] | undefined },
  readWith: (input: RunInput) => Promise<Reading>,
) => Promise<Reading>;

/** Returns what is known without a run. Its `source.complete` supplies the rest. */
export function startReading(context: AnsibleContext, reader: Reader, finish?: Finisher): Reading {
  const ciphertexts: Buffer[] = [];
  const first = readWithComparison((age) => void ciphertexts.push(age), context, reader);
  const complete: InventorySource['complete'] = async (given, decryptor, overrides, lookupHosts) => {
    const readWith = (input: RunInput): Promise<Reading> =>
      withDecryption(decryptor, (decrypt) => readWithComparison(decrypt, { ...context, overrides, ...input }, reader));
    const reading = ciphertexts.length === 0 && !dependsOn(first, overrides) ? first : await readWith({});
    const { hosts, groups, source } = requireValid(
      (await finish?.(reading, { overrides, lookupHosts }, readWith)) ?? reading,
    );
    return {
      hosts: keepEdits(given.hosts, first.hosts, hosts),
      groups: keepEdits(given.groups, first.groups, groups),
      source: withOverrides(source, overrides),
    };
  };
  // An expression may refer to a var that is still encrypted.
  return { ...first, problems: ciphertexts.length === 0 ? first.problems : [], source: { ...first.source, complete } };
}

/** Lets `maskVaults` cover `-e`, also in the source that has the facts. */
function withOverrides(source: InventorySource, overrides: MapTree | undefined): InventorySource {
  const { withFacts } = source;
  return {
    ...source,
    maskVaults: () => source.maskVaults?.(overrides),
    ...(withFacts && { withFacts: async (hosts, gather) => withOverrides(await withFacts(hosts, gather), overrides) }),
  };
}

/** Whether `-e` can change the hosts or their settings. */
function dependsOn({ inventory: { sources, connectionVars } }: Reading, overrides: MapTree | undefined): boolean {
  if (overrides === undefined || overrides.entries.size === 0) return false;
  return (
    sources.playLayers !== undefined ||
    [...overrides.entries.keys()].some(isConnectionVar) ||
    [...sources.inventory.hosts.keys()].some((host) => isAnyTemplated(connectionVars(host).stored))
  );
}

const isAnyTemplated = (vars: ReadonlyMap<string, VarTree>): boolean => [...vars.values()].some(hasJinjaText);

type Entries<T> = Readonly<Record<string, T>>;

/** hosts.ts may have edited the entries of the first reading. Those that the last one has not changed stay as given. */
function keepEdits<T>(given: Entries<T>, first: Entries<T>, last: Entries<T>): Entries<T> {
  if (first === last) return given;
  if (given === first) return last;
  const isChanged = (name: string): boolean =>
    !isDeepStrictEqual(revealAll(getOwn(first, name)), revealAll(getOwn(last, name)));
  const names = [...Object.keys(given), ...Object.keys(last).filter((name) => !Object.hasOwn(first, name))];
  return Object.fromEntries(
    names.flatMap((name) => {
      const entry = getOwn(isChanged(name) ? last : given, name);
      return entry === undefined ? [] : [[name, entry]];
    }),
  );
}

function readWithComparison(decrypt: PlaintextLookup, context: AnsibleContext, read: Reader): Reading {
  const reading = read(decrypt, context);
  const compareWithAnsible: InventorySource['compareWithAnsible'] = (version, overrides) => {
    const rules = selectRules(version);
    if (rules === context.rules) return [];
    return describeRuleDifferences(
      read(decrypt, context),
      () => read(decrypt, { ...context, rules }),
      version,
      overrides,
    );
  };
  return { ...reading, source: { ...reading.source, compareWithAnsible } };
}

/** Returns the vars of a host that are meant for konverge. */
export type Selector = (host: string, skipFolder?: string) => readonly (readonly [string, VarTree])[];

export function toReading(
  inventory: AnsibleInventory,
  { paths, schema, select }: { readonly paths: readonly string[]; readonly schema: unknown; readonly select: Selector },
  fields: Pick<InventorySource, 'notes'> & Partial<InventorySource>,
): Reading {
  const { file, hosts, groups, problems, locate, vars, sources, connectionProblems } = inventory;
  const getEvaluator = memoize(inventory.createEvaluator);
  const getHostVars = memoize(inventory.createHostVars);
  const source: InventorySource = {
    ignoreHint,
    ...fields,
    locations: { file: { file }, find: locate },
    folder: getInventoryFolder(paths[0] ?? '.'),
    paths,
    commandLine: createCommandLineRules(sources, schema, getEvaluator),
    openHostVars: (overrides, onSecret) => getHostVars(overrides)(onSecret),
    findConnectionProblem(host) {
      const problem = connectionProblems?.get(host);
      return (
        problem && {
          message: `${formatOrigin(problem.origin)}: ${problem.path.join('.')}: ${problem.message}`,
          fix: problem.fix,
        }
      );
    },
    maskVaults(overrides) {
      const evaluate = getEvaluator(undefined);
      for (const host of Object.keys(hosts))
        for (const layer of [vars.forHost(host), ...(sources.playLayers?.(host) ?? []), overrides?.entries ?? []])
          for (const [, tree] of layer)
            mapLeaves(tree, (leaf) => (leaf.vault === true ? mapLeaves(evaluate(leaf, host), maskVaultString) : leaf));
    },
    hostVars(host, skipFolder, overrides) {
      const evaluate = getEvaluator(overrides);
      const entries = select(host, skipFolder).map(
        ([name, tree]) => [name, mapLeaves(evaluate(tree, host), maskVaultString)] as const,
      );
      return { kind: 'map', origin: locate(host), entries: new Map(entries) };
    },
  };
  return { hosts, groups, problems, source, inventory };
}
