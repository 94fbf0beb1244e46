import { badInput } from '../../lib/core/errors.ts';
import { composedSecret, isSecret, reveal } from '../../lib/core/secret.ts';
import { type PlaintextLookup, withDecryption } from '../../lib/inventory/decryption.ts';
import { inventoryError } from '../../lib/inventory/problems.ts';
import { treeAt } from '../../lib/inventory/tree.ts';
import { parseVarsFile } from '../../lib/inventory/vars-file.ts';
import { createDecryptor } from '../../lib/secrets/decryptor.ts';
import { parseKey, parseSubcommand, readFileArgument, type SecretsContext } from './arguments.ts';

/** Returns one `!age` value, or one value of an encrypted file, in the form that `encrypt` reads. */
export async function show(args: readonly string[], { env, program }: SecretsContext): Promise<string> {
  const example = `${program} show --in group_vars/all.yaml --key token`;
  const { path: extra, in: file, key } = parseSubcommand(args, ['in', 'key'], example);
  if (extra !== undefined || file === undefined || key === undefined)
    throw badInput('show takes --in FILE and --key PATH', { fix: `run, for example, ${example}` });

  const path = parseKey(key);
  const bytes = readFileArgument(file, 'pass the path of a vars file');
  const decryptor = createDecryptor(env);
  // Each `!age` value is read as its ciphertext, so that only the requested one is decrypted.
  const { tree, problems } = await withDecryption(decryptor, (lookUp) => {
    const decrypt: PlaintextLookup = (age, kind, source) =>
      kind === 'file' ? lookUp(age, kind, source) : { text: composedSecret(age.toString()) };
    return parseVarsFile(bytes, { file, env, decrypt });
  });
  // The other values may need variables or files that are missing here.
  const relevant = problems.filter((problem) => tree === undefined || problem.path.join('.') === path.join('.'));
  if (tree === undefined || relevant.length > 0) throw inventoryError(relevant, 0);

  const node = treeAt(tree, path);
  if (node?.kind !== 'leaf' || node.encrypted === undefined) {
    throw badInput(`${file}: ${key} is ${node === undefined ? 'not set' : 'not a single encrypted value'}`, {
      fix: 'pass the path of an !age value, or of one value in an encrypted file',
    });
  }

  const stored = node.source ?? String(isSecret(node.value) ? reveal(node.value) : node.value);
  if (node.encrypted !== 'value') return endSingleLine(stored);

  const result = await decryptor(Buffer.from(stored), 'value', file);
  if (result.text !== undefined) return endSingleLine(reveal(result.text));
  throw inventoryError([{ origin: node.origin, path, message: result.problem, fix: result.fix }], 0);
}

const endSingleLine = (text: string): string => (text.includes('\n') ? text : `${text}\n`);
