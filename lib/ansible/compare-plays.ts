// Finds where the plays of an Ansible playbook get other values than konverge's roles.

import { join, relative } from 'node:path';
import { groupBy } from '../core/objects.ts';
import type { LocatedNote } from '../inventory/problems.ts';
import { formatOrigin, listChildren, type MapTree, someLeaf, toPlainValue, type VarTree } from '../inventory/tree.ts';
import type { AnsibleRepository } from '../inventory/types.ts';
import { hasJinjaText } from './command-line.ts';
import { isConnectionVar, isPasswordVar } from './connection-vars.ts';
import { createEvaluator, type Evaluator, hasSameValue } from './evaluate-vars.ts';
import { type EvaluationSources, listVars, mergesMaps } from './jinja-vars.ts';
import type { Vars } from './parsed-inventory.ts';
import { openPlays } from './play-vars.ts';
import { type Play, readPlays } from './playbook.ts';
import type { AnsibleInventory } from './read-inventory.ts';
import { listVarsPlugins } from './resolver/vars-plugins.ts';
import { createVarsResolver, type VarsResolver } from './vars-files.ts';
import { asAnsibleValue } from './yaml-scalars.ts';

export interface Comparison {
  readonly inventory: AnsibleInventory;
  readonly repository: AnsibleRepository;
  readonly overrides: MapTree | undefined;
  /** Returns the names of those of `vars` that the schemas of the host declare. */
  readonly selectDeclared: (host: string, vars: Vars) => readonly string[];
}

interface View {
  readonly varsOf: (host: string) => Vars;
  readonly evaluate: Evaluator;
}

function openView(sources: EvaluationSources, overrides: MapTree | undefined): View {
  const cache = new Map<string, Vars>();
  return {
    varsOf: (host) => cache.getOrInsertComputed(host, () => listVars(host, sources, true, overrides)),
    evaluate: createEvaluator(sources, overrides),
  };
}

/** Compares what konverge reads itself, on both sides. The notes contain no value, which may be a secret. */
export function comparePlays(playbook: string, comparison: Comparison): readonly LocatedNote[] {
  const { inventory, repository, overrides } = comparison;
  // Ansible reports the faults of its own files.
  const scratch = { ...inventory.sources.inventory, problems: [], notes: [] };
  const files = { ...inventory.files, inventory: scratch };
  const { answers: _answers, ...context } = inventory.sources.context;
  const sources = { ...inventory.sources, inventory: scratch, context: { ...context, overrides } };
  const own = openView(sources, overrides);
  const resolvers = new Map<string, VarsResolver>([[repository.playbookFolder, sources.vars]]);
  const plays = readPlays(playbook, files);
  const notes = plays.flatMap((play) => {
    const { folder } = play;
    const vars = resolvers.getOrInsertComputed(folder, () =>
      createVarsResolver([...inventory.folders, folder], sources.membership, files),
    );
    const base = { ...sources, vars, playbookFolder: folder, playLayers: undefined };
    const [layersOf] = openPlays([play], base, files);
    const theirs = openView({ ...base, playLayers: (host) => layersOf?.(host) ?? [] }, overrides);
    return Object.keys(inventory.hosts).flatMap((host) => {
      const layers = layersOf?.(host);
      if (layers === undefined) return [];
      const addsNothing = vars === sources.vars && layers.every((layer) => [...layer].length === 0);
      if (addsNothing && (sources.playLayers?.(host) ?? []).every((layer) => [...layer].length === 0)) return [];
      return compareHost(host, own, theirs, comparison).map(([name, tree]) => ({
        ...describeDifference(name, play, playbook, repository),
        origin: tree.origin,
        path: [name],
        host,
      }));
    });
  });
  // Many plays may get one value from the same place.
  const distinct = groupBy(notes, ({ host, origin, path }) => JSON.stringify([host, origin, path]));
  return [...[...distinct.values()].map(([first]) => first), ...findOtherPlugins(plays, playbook, comparison)];
}

/** The vars plugins beside a playbook run only for its plays. */
function findOtherPlugins(
  plays: readonly Play[],
  playbook: string,
  { inventory, repository }: Comparison,
): readonly LocatedNote[] {
  const { context } = inventory.sources;
  const own = listVarsPlugins(context, repository.playbookFolder);
  return [...groupBy(plays, ({ folder }) => folder)].flatMap(([folder, [play]]) =>
    listVarsPlugins(context, folder)
      .filter((name) => !own.includes(name))
      .map(
        (name): LocatedNote => ({
          ...describeDifference(name, play, playbook, repository),
          origin: play.origin,
          path: [],
          message: `this play gets the vars of the plugin ${name}, and konverge's roles do not`,
        }),
      ),
  );
}

function compareHost(
  host: string,
  own: View,
  theirs: View,
  { inventory, selectDeclared }: Comparison,
): readonly (readonly [string, VarTree])[] {
  const [ownVars, theirVars] = [own.varsOf(host), theirs.varsOf(host)];
  const all = new Map([...ownVars, ...theirVars]);
  // A step brings its own passwords.
  const settings = [...all.keys()].filter((name) => isConnectionVar(name) && !isPasswordVar(name));
  const fromPlays = new Set(
    (inventory.sources.playLayers?.(host) ?? []).flatMap((layer) => [...layer].map(([name]) => name)),
  );
  const { user = 'root', port = 22 } = inventory.hosts[host]?.ssh ?? {};
  const login: Readonly<Record<string, string | number>> = { ansible_user: user, ansible_port: port };
  const differs = (name: string): boolean => {
    const [a, b] = [ownVars.get(name), theirVars.get(name)];
    if (a === undefined && b !== undefined && Object.hasOwn(login, name))
      return String(toPlainValue(evaluateIn(theirs, b, host))) !== String(login[name]);
    // A var of one play means nothing to the others.
    if (a === undefined || b === undefined) return b !== undefined || !fromPlays.has(name);
    const isSameText = a === b || (formatOrigin(a.origin) === formatOrigin(b.origin) && hasSameValue(a, b));
    if (isSameText && !hasJinjaText(a)) return false;
    const [ours, other] = [evaluateIn(own, a, host), evaluateIn(theirs, b, host)];
    if (someLeaf(other, ({ problem }) => problem !== undefined)) return !isSameText;
    return !hasSameValue(ours, other);
  };
  const names = new Set([...selectDeclared(host, all), ...settings]);
  return [...all].filter(([name]) => names.has(name) && differs(name));
}

const evaluateIn = ({ evaluate }: View, tree: VarTree, host: string): VarTree =>
  evaluate(asAnsibleValue(tree, [], { schema: undefined, notes: [] }), host);

function describeDifference(
  name: string,
  play: Play,
  playbook: string,
  { folder, playbookFolder, playbooks = [] }: AnsibleRepository,
): Pick<LocatedNote, 'message' | 'fix' | 'isFault'> {
  const message = `has another value in the play at ${formatOrigin(play.origin)} than in konverge's roles`;
  const options = [
    ...(playbooks.includes(playbook) ? [] : [`playbook: '${relative(folder, playbook)}'`]),
    ...(play.folder === playbookFolder ? [] : [`groupVars('${relative(folder, join(play.folder, 'group_vars'))}', …)`]),
  ];
  const fix = options.length === 0 ? undefined : `pass ${options.join(' and ')} to fromAnsible`;
  if (!isConnectionVar(name))
    return {
      message,
      fix: fix ?? 'give it one value in all plays of the host, or remove it from the schema and pass it to the role',
      isFault: true,
    };
  // Plays may log in differently on purpose, but another address or port may be another machine.
  const isFault = fix !== undefined && /_(?:host|port)$/.test(name);
  return { message, fix: fix ?? 'set the value that the roles need in the inventory', ...(isFault && { isFault }) };
}

/** konverge merges a map of `-e` into that of the inventory, and Ansible replaces it. */
export function findMergedOverrides({ inventory, overrides, selectDeclared }: Comparison): readonly LocatedNote[] {
  const maps = new Map([...(overrides?.entries ?? [])].filter(([, tree]) => tree.kind === 'map'));
  if (maps.size === 0 || mergesMaps(inventory.sources)) return [];
  const message = "is merged into the inventory's map for konverge's roles, but replaces that map in Ansible steps";
  return Object.keys(inventory.hosts).flatMap((host) => {
    const merged = listVars(host, inventory.sources, true, overrides);
    const declared = selectDeclared(host, maps);
    return [...maps]
      .filter(([name, tree]) => declared.includes(name) && countNodes(merged.get(name) ?? tree) > countNodes(tree))
      .map(
        ([name, { origin }]) =>
          ({ origin, path: [name], host, message, fix: 'pass the whole map', isFault: true }) as const,
      );
  });
}

const countNodes = (tree: VarTree): number => listChildren(tree).reduce((sum, [, child]) => sum + countNodes(child), 1);
