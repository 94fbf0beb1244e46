import { badInput } from '../../lib/core/errors.ts';
import { isSecret, reveal } from '../../lib/core/secret.ts';
import { withDecryption } from '../../lib/inventory/decryption.ts';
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
  const { tree, problems } = await withDecryption(createDecryptor(env), (decrypt) =>
    parseVarsFile(bytes, { file, env, decrypt }),
  );
  // The other values may have other readers.
  const relevant = problems.filter((problem) => tree === undefined || problem.path.join('.') === path.join('.'));
  if (tree === undefined || relevant.length > 0) throw inventoryError(relevant, 0);

  const node = treeAt(tree, path);
  if (node?.kind !== 'leaf' || node.encrypted === undefined) {
    throw badInput(`${file}: ${key} is ${node === undefined ? 'not set' : 'not a single encrypted value'}`, {
      fix: 'pass the path of an !age value, or of one value in an encrypted file',
    });
  }

  const text = node.source ?? String(isSecret(node.value) ? reveal(node.value) : node.value);
  return text.includes('\n') ? text : `${text}\n`;
}
