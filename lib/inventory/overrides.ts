import { findConfusingCharacter } from '../core/characters.ts';
import { badInput } from '../core/errors.ts';
import { fault, reportFault } from '../core/faults.ts';
import { readInputFile } from '../core/input-file.ts';
import { createDecryptor, type Decryptor } from '../secrets/decryptor.ts';
import type { Environment } from '../secrets/identity.ts';
import { withDecryption } from './decryption.ts';
import { inventoryError } from './problems.ts';
import { type MapTree, mapChildren, mergeMaps, type Origin, type VarTree } from './tree.ts';
import type { CommandLineRules } from './types.ts';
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
export const parseOverrides = (args: readonly string[], env: Environment = process.env): Promise<MapTree> =>
  parseOverridesFor(undefined, args, env);

/** Like `parseOverrides`. With the rules of an Ansible inventory, it also reads ansible-vault and `'a=1 b=2'`. */
export async function parseOverridesFor(
  rules: CommandLineRules | undefined,
  args: readonly string[],
  env: Environment = process.env,
): Promise<MapTree> {
  const context = { env, decrypt: createDecryptor(env), rules };
  const trees: MapTree[] = [];
  for (const text of args.flatMap((arg) => splitAssignments(arg, rules)))
    trees.push(await parseOverride(text, context));
  return trees.reduce(mergeMaps, emptyMap);
}

interface OverrideContext {
  readonly env: Environment;
  readonly decrypt: Decryptor;
  readonly rules: CommandLineRules | undefined;
}

const assignment = /(?<=^|\s)\w+=(?:"[^"]*"|'[^']*'|\{\{.*?\}\}|[^\s"'])*/g;

/** Ansible reads `a=1 b=2` as two vars. For a var of a schema, everything after the first `=` is its value. */
function splitAssignments(text: string, rules: CommandLineRules | undefined): readonly string[] {
  const words = text.match(assignment) ?? [];
  if (rules === undefined || words.length < 2 || text.replaceAll(assignment, '').trim() !== '') return [text];
  const [name = '', ...others] = words.map((word) => word.slice(0, word.indexOf('=')));
  if (!rules.isDeclared(name)) return words;
  reportFault(
    fault('several-extra-vars', {
      at: `-e ${name}`,
      message: `konverge's roles get the whole argument as one var, but Ansible would also set ${others.join(', ')}`,
      fix: `pass each var with its own -e, or quote the value: -e '${name}="…"'`,
    }),
  );
  return [text];
}

async function parseOverride(text: string, context: OverrideContext): Promise<MapTree> {
  if (text.startsWith('@')) return parseOrThrow(readOverrideFile(text.slice(1)), text.slice(1), context);
  if (text.trimStart().startsWith('{')) return parseOrThrow(Buffer.from(text), '-e', context);
  const [, name = '', value] = /^((?:[^="]|"[^"]*")+)=([\s\S]*)$/.exec(text) ?? [];
  const path = name.match(/"[^"]*"|[^."]+/g)?.map((key) => key.replaceAll('"', '')) ?? [];
  if (value === undefined || path.length === 0 || path.length > maxPathLength) {
    throw badInput(`-e ${text}: not a var`, { fix: "use -e path.to.var=value, -e '{ … }' or -e @file.yaml" });
  }
  if (/^\s*(?:[[{][^]*)?!(?:env|file|unsafe)\s/.test(value)) {
    const yaml = path.reduceRight((child, key) => `{ ${JSON.stringify(key)}: ${child} }`, value);
    return parseOrThrow(Buffer.from(yaml), '-e', { ...context, rules: undefined });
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
  file: string,
  { decrypt: decryptor, env, rules }: OverrideContext,
): Promise<MapTree> {
  const ansible = rules && ({ dialect: 'ansible', decryptVault: rules.decryptVault } as const);
  const { tree, problems } = await withDecryption(decryptor, (decrypt) =>
    parseVarsFile(bytes, { file, env, decrypt, ...ansible }),
  );
  if (problems.length > 0) throw inventoryError(problems, 0);
  return tree ?? emptyMap;
}

function readOverrideFile(path: string): Buffer {
  const bytes = readInputFile(path);
  if (Buffer.isBuffer(bytes)) return bytes;
  throw badInput(`-e @${path} ${bytes.problem}`, { fix: 'pass a readable file of vars, as in -e @vars.yaml' });
}
