// The vars that the plays of a playbook give to their hosts.

import { basename, dirname, join, resolve } from 'node:path';
import { globMatcher } from '../core/glob.ts';
import { formatOrigin, type Origin, toPlainValue, treeAt, type VarTree } from '../inventory/tree.ts';
import { getKind, listNames } from '../inventory/vars-names.ts';
import { parsePattern, selectHosts } from '../select/patterns.ts';
import { isConnectionVar, isPasswordVar, listAliases } from './connection-vars.ts';
import { createEvaluator, hasSameValue } from './evaluate-vars.ts';
import { hasExpression } from './jinja.ts';
import type { EvaluationSources } from './jinja-vars.ts';
import { listItems, type Play, textOf } from './playbook.ts';
import { combineLayers, type Layer, readVarsFile, type VarsContext } from './vars-files.ts';

/** Returns what a play adds to the vars of a host, in rising precedence, or undefined if it does not run there. */
export type PlayLayers = (host: string) => readonly Layer[] | undefined;

/** Joins the plays of each host. A later play wins, but only a connection setting that all of them share applies. */
export function combinePlays(
  plays: readonly Play[],
  sources: EvaluationSources,
  files: VarsContext,
): (host: string) => readonly Layer[] {
  const opened = openPlays(plays, sources, files);
  const cache = new Map<string, readonly Layer[]>();
  const combine = (host: string): readonly Layer[] => {
    const own = opened.map((play) => play(host)).filter((layers) => layers !== undefined);
    const inherited = sources.vars.forHost(host);
    const views = own.map((layers) => combineLayers(layers));
    const isShared = (name: string, tree: VarTree): boolean =>
      !isConnectionVar(name) ||
      isPasswordVar(name) ||
      views.every((view) => hasSameValue(view.get(name) ?? inherited.get(name), tree));
    return own.flat().map((layer) => [...layer].filter(([name, tree]) => isShared(name, tree)));
  };
  return (host) => cache.getOrInsertComputed(host, () => combine(host));
}

export function openPlays(
  plays: readonly Play[],
  sources: EvaluationSources,
  files: VarsContext,
): readonly PlayLayers[] {
  const contents = new Map<string, Layer>();
  const read = (path: string): Layer =>
    contents.getOrInsertComputed(path, () => readVarsFile(path, dirname(path), { ...files, unreadable: [] }));
  return plays.map((play) => {
    const evaluate = (tree: VarTree, host: string, layers: readonly Layer[]): VarTree =>
      createEvaluator({ ...sources, playbookFolder: play.folder, playLayers: () => layers }, sources.context.overrides)(
        tree,
        host,
      );
    const pattern = play.keywords.get('hosts');
    const hosts = selectPlayHosts(pattern && evaluate(pattern, '', play.vars), sources);
    return (host) => {
      if (!hosts.has(host)) return undefined;
      const layers = [readKeywords(play, host, sources), ...play.vars, listPrompts(play)];
      for (const entry of listItems(play.keywords.get('vars_files')))
        layers.push(readVarsFileEntry(entry, { play, read, files, evaluate: (name) => evaluate(name, host, layers) }));
      return layers;
    };
  });
}

/** A pattern that needs further vars may select any host. Unlike with `--limit`, an unknown name selects none. */
export function selectPlayHosts(
  pattern: VarTree | undefined,
  { inventory, membership }: Pick<EvaluationSources, 'inventory' | 'membership'>,
): ReadonlySet<string> {
  const hosts = [...inventory.hosts.keys()];
  const texts = listItems(pattern).map(toPlainValue);
  if (texts.includes(undefined)) return new Set(hosts);
  const groups = new Map(
    [...inventory.groups.keys(), 'ungrouped'].map((name) => [name, membership.hostsOf(name) ?? []]),
  );
  const items = texts.flatMap((text) => parsePattern(String(text)));
  const select = (operator: string): readonly ReadonlySet<string>[] =>
    items.filter(({ op }) => op === operator).map(({ name }) => new Set(selectHosts(name, { hosts, groups }).hosts));
  const [added, required, excluded] = [select('+'), select('&'), select('!')];
  const isSelected = (host: string): boolean =>
    (added.length === 0 || added.some((set) => set.has(host))) &&
    required.every((set) => set.has(host)) &&
    !excluded.some((set) => set.has(host));
  return new Set(hosts.filter(isSelected));
}

const keywordVars = { remote_user: 'ansible_user', port: 'ansible_port' };

/** A keyword applies only if no var has the same setting. */
function readKeywords({ keywords }: Play, host: string, { vars }: EvaluationSources): Layer {
  return Object.entries(keywordVars).flatMap(([keyword, name]) => {
    const tree = keywords.get(keyword);
    if (tree === undefined || textOf(tree)?.includes(name) === true) return [];
    const inherited = vars.forHost(host);
    return listAliases(name).some((alias) => inherited.has(alias)) ? [] : [[name, tree] as const];
  });
}

const unknownVar = (name: string, origin: Origin, message: string, fix: string): readonly [string, VarTree] => [
  name,
  { kind: 'leaf', origin, value: undefined, problem: { message, fix } },
];

const listPrompts = ({ keywords }: Play): Layer =>
  listItems(keywords.get('vars_prompt')).flatMap((prompt) => {
    const name = textOf(treeAt(prompt, ['name']));
    return name === undefined
      ? []
      : [unknownVar(name, prompt.origin, 'is asked for by vars_prompt', 'pass it with -e')];
  });

interface FileSources {
  readonly play: Play;
  readonly files: VarsContext;
  readonly read: (path: string) => Layer;
  readonly evaluate: (name: VarTree) => VarTree;
}

/** An entry of `vars_files` is a name, or a list of which the first existing file counts. */
function readVarsFileEntry(entry: VarTree, sources: FileSources): Layer {
  const { play, files, read, evaluate } = sources;
  for (const item of listItems(entry)) {
    const name = textOf(hasExpression(textOf(item) ?? '') ? evaluate(item) : item);
    if (name === undefined) return readPossibleFiles(item, sources);
    const path = listCandidates(name, play).find((candidate) => getKind(candidate) === 'file');
    if (path !== undefined) return read(path);
  }
  const message = "this file does not exist, so konverge's roles do not get its vars";
  files.inventory.notes.push({ origin: entry.origin, path: ['vars_files'], message });
  return [];
}

const listCandidates = (name: string, { folder }: Play): readonly string[] => [
  ...(name.startsWith('vars/') ? [] : [resolve(folder, 'vars', name)]),
  resolve(folder, name),
];

/** If the name of a file needs facts, the value of each var in the files that it could name is unknown. */
function readPossibleFiles(item: VarTree, { play, files }: FileSources): Layer {
  // Some of these files have other purposes.
  const context = { ...files, inventory: { ...files.inventory, problems: [], notes: [] }, unreadable: [] };
  const glob = (textOf(item) ?? '').replace(/^\{\{\s*playbook_dir\s*\}\}/, '.').replaceAll(/\{\{.*?\}\}/g, '*');
  const message = `may come from the file that vars_files names at ${formatOrigin(item.origin)}, which only a play can select`;
  const fix = 'move it to group_vars, or remove it from the schema and compute it in the role';
  // A name that is one expression could be any file.
  return (glob === '*' ? [] : listCandidates(glob, play))
    .flatMap(expandGlob)
    .filter((path) => getKind(path) === 'file')
    .flatMap((path) =>
      [...readVarsFile(path, dirname(path), context)].map(([name, { origin }]) =>
        unknownVar(name, origin, message, fix),
      ),
    );
}

function expandGlob(path: string): readonly string[] {
  if (!path.includes('*')) return [path];
  const matches = globMatcher(basename(path));
  return expandGlob(dirname(path))
    .filter((folder) => getKind(folder) === 'directory')
    .flatMap((folder) =>
      listNames(folder, [])
        .filter(matches)
        .map((name) => join(folder, name)),
    );
}
