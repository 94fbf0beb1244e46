import { reveal } from '../core/secret.ts';
import { type Decryptor, type Environment, isAgeFile } from '../secrets/index.ts';
import type { LocatedProblem } from './problems.ts';
import type { MapTree, VarPath, VarTree } from './tree.ts';
import { type ParsedVars, parseVarsYaml } from './yaml-tree.ts';

export interface VarsFileContext {
  /** The file name to use in messages. */
  readonly file: string;
  readonly env: Environment;
  readonly decrypt: Decryptor;
}

/** Parses a vars file, decrypting the whole file or single values as needed. Line numbers refer to the plain text. */
export async function parseVarsFile(bytes: Buffer, { file, env, decrypt }: VarsFileContext): Promise<ParsedVars> {
  const encrypted = isAgeFile(bytes);
  const content = encrypted ? await decrypt(bytes, 'file') : { text: bytes.toString('utf8') };
  if (content.text === undefined) return fileProblem(file, content.problem, content.fix);
  if (!encrypted && file.endsWith('.age')) {
    return fileProblem(file, 'ends in .age but is not encrypted', 'remove .age from its name, then encrypt it');
  }
  const text = typeof content.text === 'string' ? content.text : reveal(content.text);
  const parsed = parseVarsYaml(text, file, env, { encrypted });
  if (parsed.tree === undefined) return parsed;
  const problems = [...parsed.problems];
  return { tree: await decryptValues(parsed.tree, decrypt, problems), problems };
}

const fileProblem = (file: string, message: string, fix: string): ParsedVars => ({
  tree: undefined,
  problems: [{ origin: { file }, path: [], message, fix }],
});

/** Replaces every `!age` value with a `Secret`, and appends failures to `problems`. */
function decryptValues(root: MapTree, decrypt: Decryptor, problems: LocatedProblem[]): Promise<MapTree> {
  async function decryptMap(tree: MapTree, path: VarPath): Promise<MapTree> {
    const entries = new Map<string, VarTree>();
    for (const [key, child] of tree.entries) entries.set(key, await decryptNode(child, [...path, key]));
    return { ...tree, entries };
  }
  async function decryptNode(tree: VarTree, path: VarPath): Promise<VarTree> {
    if (tree.kind === 'map') return decryptMap(tree, path);
    if (tree.kind === 'list')
      return { ...tree, items: await Promise.all(tree.items.map((item, i) => decryptNode(item, [...path, i]))) };
    const { armored, ...leaf } = tree;
    if (armored === undefined) return tree;
    const result = await decrypt(Buffer.from(armored), 'value');
    if (result.text !== undefined) return { ...leaf, value: result.text };
    problems.push({ origin: leaf.origin, path, message: result.problem, fix: result.fix });
    return leaf;
  }
  return decryptMap(root, []);
}
