import type { Pair, Scalar, ScalarTag, YAMLMap } from 'yaml';
import { type Alias, isAlias, isMap, isNode, isScalar, isSeq, LineCounter } from 'yaml';
import { parseYamlDocument } from '../core/yaml.ts';
import type { Environment } from '../secrets/index.ts';
import { envValue } from './env-value.ts';
import type { LocatedNote, LocatedProblem } from './problems.ts';
import type { MapTree, Origin, VarPath, VarTree } from './tree.ts';
import { formatOrigin } from './tree.ts';
import { type Aliases, newAliases } from './yaml-aliases.ts';
import { syntaxMend } from './yaml-mend.ts';

export interface VarsText {
  /** undefined when the text is no YAML map at all */
  readonly tree: MapTree | undefined;
  readonly problems: readonly LocatedProblem[];
}

interface Reading {
  readonly file: string;
  readonly env: Environment;
  /** the whole text was encrypted: nothing in it is ever repeated */
  readonly encrypted: boolean;
  readonly lines: LineCounter;
  readonly problems: LocatedProblem[];
  readonly notes: LocatedNote[] | undefined;
  readonly aliases: Aliases;
}

// `!env NAME`: the value of an environment variable, so that a secret need not be in the file.
const envTag: ScalarTag = { tag: '!env', resolve: (name) => name };
// `!age |` and an armored file of age: a value that `unlock` decrypts.
const ageTag: ScalarTag = { tag: '!age', resolve: (armored) => armored };
const vaultTag: ScalarTag = { tag: '!vault', resolve: (text) => text };
// Ansible's mark of a text that holds no expression.
const unsafeTag: ScalarTag = { tag: '!unsafe', resolve: (text) => text };

export interface ReadingOptions {
  /** the whole text was encrypted: no problem repeats anything of it but keys */
  readonly encrypted?: boolean;
  /** `ansible`: its own tags are known, and ours are not */
  readonly dialect?: 'own' | 'ansible' | 'none';
  /** a key given twice is told here and the last one counts, as Ansible has it; without it that is a problem */
  readonly notes?: LocatedNote[];
}

const tags = { own: [envTag, ageTag], ansible: [envTag, vaultTag, unsafeTag], none: [] };

/**
 * Vars as written in YAML 1.2 (core schema, https://yaml.org/spec/1.2.2/), with `<<` merge keys, `!env NAME`
 * and `!age`, whose values are still locked. Every key keeps its place. A key given twice, an unknown tag and an unset
 * environment variable are problems. Of a text that was `encrypted` no problem repeats anything but keys.
 */
export function parseVarsYaml(text: string, file: string, env: Environment, options: ReadingOptions = {}): VarsText {
  const top: Origin = { file, line: 1, column: 1 };
  const { tree, problems } = readTree(text, top, env, options);
  if (tree === undefined || tree.kind === 'map') return { tree, problems };
  // A file of comments alone is a null scalar in YAML.
  if (tree.kind === 'leaf' && tree.value === null)
    return { tree: { kind: 'map', origin: top, entries: new Map() }, problems };
  const noMap = { origin: top, path: [], message: 'must be a map of vars', fix: 'write each var as name: value' };
  return { tree: undefined, problems: [...problems, noMap] };
}

/** One value in YAML, without tags; undefined when the text is none. */
export function readValue(text: string): VarTree | undefined {
  const { tree, problems } = readTree(text, { file: '' }, {}, { dialect: 'none' });
  return problems.length > 0 ? undefined : tree;
}

interface Read {
  /** undefined when the text is no YAML */
  readonly tree: VarTree | undefined;
  readonly problems: readonly LocatedProblem[];
}

function readTree(text: string, top: Origin, env: Environment, options: ReadingOptions): Read {
  const { encrypted = false, dialect = 'own', notes } = options;
  const lines = new LineCounter();
  const document = parseYamlDocument(text, {
    merge: true,
    uniqueKeys: false,
    lineCounter: lines,
    customTags: tags[dialect],
  });
  const reading: Reading = { file: top.file, env, encrypted, lines, problems: [], notes, aliases: newAliases() };
  for (const { code, message, pos } of [...document.errors, ...document.warnings]) {
    const told = encrypted ? `is no YAML (${code})` : message;
    reading.problems.push({ origin: placeOf(reading, pos[0]), path: [], message: told, fix: syntaxMend(code) });
  }
  // A broken text would only add problems that are not there.
  if (document.errors.length > 0) return { tree: undefined, problems: reading.problems };
  const tree = nodeTree(document.contents, top, [], reading);
  if (!reading.aliases.tooMany) return { tree, problems: reading.problems };
  const message = 'its aliases (*name) stand for far more than the text itself';
  return { tree: undefined, problems: [{ origin: top, path: [], message, fix: 'write out what they stand for' }] };
}

function nodeTree(node: unknown, origin: Origin, path: VarPath, reading: Reading): VarTree {
  if (!reading.aliases.reach(node)) return { kind: 'leaf', origin, value: undefined };
  if (isMap(node)) return mapTree(node, origin, path, reading);
  if (isAlias(node)) return aliasTree(node, origin, path, reading);
  if (isScalar(node)) return scalarTree(node, origin, path, reading);
  if (!isSeq(node)) return { kind: 'leaf', origin, value: null };
  const items = node.items.map((item, index) =>
    nodeTree(item, placeOfNode(item, reading) ?? origin, [...path, index], reading),
  );
  return { kind: 'list', origin, items };
}

function scalarTree(node: Scalar, origin: Origin, path: VarPath, reading: Reading): VarTree {
  if (node.tag === '!age') return { kind: 'leaf', origin, value: undefined, age: 'value', armored: String(node.value) };
  if (node.tag === '!vault') return { kind: 'leaf', origin, value: undefined, vault: true };
  if (node.tag !== '!env') {
    const text = node.source === undefined || typeof node.value === 'string' ? {} : { source: node.source };
    return { kind: 'leaf', origin, value: node.value, ...text, ...(reading.encrypted ? { age: 'file' } : {}) };
  }
  return envValue(String(node.value).trim(), reading.env, { origin, path, problems: reading.problems });
}

function aliasTree(node: Alias, origin: Origin, path: VarPath, reading: Reading): VarTree {
  const found = reading.aliases.follow(node, (target) => nodeTree(target, origin, path, reading));
  if (typeof found !== 'string') return found;
  reading.problems.push({ origin, path, message: found, fix: 'write out what it is to stand for' });
  return { kind: 'leaf', origin, value: undefined };
}

function mapTree(node: YAMLMap, origin: Origin, path: VarPath, reading: Reading): MapTree {
  const own = new Map<string, VarTree>();
  const merged = new Map<string, VarTree>();
  for (const pair of node.items) {
    const at = placeOfNode(pair.key, reading) ?? origin;
    if (isMergeKey(pair)) addMerged(merged, nodeTree(pair.value, at, path, reading), at, path, reading);
    else addOwn(own, pair, at, path, reading);
  }
  return { kind: 'map', origin, entries: new Map([...merged, ...own]) };
}

function addOwn(own: Map<string, VarTree>, pair: Pair, at: Origin, path: VarPath, reading: Reading) {
  const key = keyText(pair.key);
  if (key === undefined) {
    const fix = isMap(pair.key)
      ? 'there is no Jinja here: write the value; braces that are meant, in quotes'
      : 'write a word, in quotes where it begins with a sign';
    reading.problems.push({ origin: at, path, message: 'a key must be plain text', fix });
    return;
  }
  const first = own.get(key);
  if (first === undefined) {
    own.set(key, nodeTree(pair.value, at, [...path, key], reading));
    return;
  }
  const twice = `is given twice, first at ${formatOrigin(first.origin)}`;
  const told = { origin: at, path: [...path, key], fix: 'keep the one you mean' };
  if (reading.notes === undefined) {
    reading.problems.push({ ...told, message: `${twice}; one of the two would be lost silently` });
    return;
  }
  reading.notes.push({ ...told, message: `${twice}; this one counts` });
  own.set(key, nodeTree(pair.value, at, [...path, key], reading));
}

/** The value of `<<`: a map or a list of maps, of which the first wins (https://yaml.org/type/merge.html). */
function addMerged(into: Map<string, VarTree>, tree: VarTree, at: Origin, path: VarPath, reading: Reading) {
  const maps = tree.kind === 'list' ? tree.items : [tree];
  for (const each of maps) {
    if (each.kind === 'map') {
      for (const [key, child] of each.entries) if (!into.has(key)) into.set(key, child);
    } else if (each.kind === 'list' || each.value !== undefined) {
      reading.problems.push({
        origin: at,
        path,
        message: '<< takes a map',
        fix: 'write <<: *name, of a map that has &name',
      });
    }
  }
}

function isMergeKey({ key }: Pair): boolean {
  return isScalar(key) && typeof key.value === 'symbol';
}

// `1.30: x` is the key '1.30', whatever YAML makes of the number.
function keyText(key: unknown): string | undefined {
  if (!isScalar(key) || key.value === null) return undefined;
  return typeof key.value === 'string' ? key.value : key.source;
}

function placeOfNode(node: unknown, reading: Reading): Origin | undefined {
  const range = isNode(node) ? node.range : undefined;
  return range ? placeOf(reading, range[0]) : undefined;
}

function placeOf({ file, lines }: Reading, offset: number): Origin {
  const { line, col } = lines.linePos(offset);
  return { file, line, column: col };
}
