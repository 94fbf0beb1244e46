import { findConfusingCharacter } from '../core/characters.ts';
import { badInput } from '../core/errors.ts';
import { readInputFile } from '../core/input-file.ts';
import { createDecryptor, type Decryptor } from '../secrets/decryptor.ts';
import type { Environment } from '../secrets/identity.ts';
import { withDecryption } from './decryption.ts';
import { inventoryError } from './problems.ts';
import { type MapTree, mapChildren, mergeMaps, type Origin, type VarTree } from './tree.ts';
import { parseVarsFile } from './vars-file.ts';
import { parseYamlValue } from './yaml-tree.ts';

/** No schema nests keys more deeply. */
const maxPathLength = 100;

const emptyMap: MapTree = { kind: 'map', origin: { file: '-e' }, entries: new Map() };

/**
 * Parses the arguments of `-e`: `versions.calico=3.28.1`, `'{ firewall: rules }'` (YAML or JSON), `@file.yaml` and
 * `'path=!env NAME'`. Later arguments take precedence. A key that contains dots is quoted:
 * `sysctl."net.ipv4.ip_forward"=1`. Files may be encrypted, as in group_vars.
 * @throws BadInput
 */
export async function parseOverrides(args: readonly string[], env: Environment = process.env): Promise<MapTree> {
  const decrypt = createDecryptor(env);
  const trees: MapTree[] = [];
  for (const text of args) trees.push(await parseOverride(text, env, decrypt));
  return trees.reduce(mergeMaps, emptyMap);
}

async function parseOverride(text: string, env: Environment, decrypt: Decryptor): Promise<MapTree> {
  if (text.startsWith('@')) {
    const file = text.slice(1);
    return parseOrThrow(readOverrideFile(file), { file, env, decrypt });
  }
  if (text.trimStart().startsWith('{')) return parseOrThrow(Buffer.from(text), { file: '-e', env, decrypt });
  const [, name = '', value] = /^((?:[^="]|"[^"]*")+)=([\s\S]*)$/.exec(text) ?? [];
  const path = name.match(/"[^"]*"|[^."]+/g)?.map((key) => key.replaceAll('"', '')) ?? [];
  if (value === undefined || path.length === 0 || path.length > maxPathLength) {
    throw badInput(`-e ${text}: not a var`, { fix: "use -e path.to.var=value, -e '{ … }' or -e @file.yaml" });
  }
  if (/^\s*(?:[[{][^]*)?!(?:env|file|unsafe)\s/.test(value)) {
    const yaml = path.reduceRight((child, key) => `{ ${JSON.stringify(key)}: ${child} }`, value);
    return parseOrThrow(Buffer.from(yaml), { file: '-e', env, decrypt });
  }
  // The origin omits the value, which may be a secret.
  const origin: Origin = { file: `-e ${name}` };
  const confusing = [name, value].map((part) => findConfusingCharacter(part, 'plain')).find(Boolean);
  if (confusing !== undefined) throw inventoryError([{ origin, path: [], ...confusing }], 0);
  const wrap = (child: VarTree, key: string): VarTree => ({ kind: 'map', origin, entries: new Map([[key, child]]) });
  const nested = path.reduceRight(wrap, parseValue(value.trim(), origin));
  return nested.kind === 'map' ? nested : emptyMap;
}

/** Parses a YAML value. Invalid YAML stays a string, as does a plain scalar that parsing would alter (`1.30`, `a #b`). */
function parseValue(text: string, origin: Origin): VarTree {
  const tree = parseYamlValue(text);
  const verbatim: VarTree = { kind: 'leaf', origin, value: text };
  if (tree === undefined || text === '') return verbatim;
  if (tree.kind !== 'leaf' || /^['"|>]/.test(text)) return withOrigin(tree, origin);
  const isUnaltered = typeof tree.value === 'boolean' ? tree.source === text : String(tree.value) === text;
  if (isUnaltered) return withOrigin(tree, origin);
  return tree.goValue !== undefined && tree.source === text ? { ...verbatim, goValue: tree.goValue } : verbatim;
}

/** Replaces every origin, because lines and columns are meaningless on the command line. */
const withOrigin = (tree: VarTree, origin: Origin): VarTree =>
  tree.kind === 'leaf' ? { ...tree, origin } : mapChildren({ ...tree, origin }, (child) => withOrigin(child, origin));

async function parseOrThrow(
  bytes: Buffer,
  { decrypt: decryptor, ...context }: { readonly file: string; readonly env: Environment; readonly decrypt: Decryptor },
): Promise<MapTree> {
  const { tree, problems } = await withDecryption(decryptor, (decrypt) =>
    parseVarsFile(bytes, { ...context, decrypt }),
  );
  if (problems.length > 0) throw inventoryError(problems, 0);
  return tree ?? emptyMap;
}

function readOverrideFile(path: string): Buffer {
  const bytes = readInputFile(path);
  if (Buffer.isBuffer(bytes)) return bytes;
  throw badInput(`-e @${path} ${bytes.problem}`, { fix: 'pass a readable file of vars, as in -e @vars.yaml' });
}
