import { isUtf8 } from 'node:buffer';
import { secret } from '../core/secret.ts';
import { refuseVault, type VaultDecryptor } from '../inventory/decryption.ts';
import { type LeafTree, type MapTree, mapLeaves, untaggedText, type VarTree } from '../inventory/tree.ts';
import { hasExpression } from './jinja.ts';
import type { Membership } from './membership.ts';
import type { ParsedInventory } from './parsed-inventory.ts';
import type { VarsResolver } from './vars-files.ts';

/** Decrypts and evaluates a value for a host. A leaf for which that fails gets a `problem` and no value. */
export type Evaluator = (tree: VarTree, host: string) => VarTree;

export interface EvaluationSources {
  readonly inventory: ParsedInventory;
  readonly membership: Membership;
  readonly vars: VarsResolver;
  readonly decryptVault: VaultDecryptor | undefined;
}

export function createEvaluator({ decryptVault = refuseVault }: EvaluationSources, _overrides?: MapTree): Evaluator {
  return (tree) =>
    mapLeaves(tree, (leaf) => {
      if (leaf.ciphertext !== undefined) return decryptLeaf(leaf, decryptVault(leaf.ciphertext));
      if (!hasExpression(untaggedText(leaf) ?? '')) return leaf;
      return {
        ...leaf,
        value: undefined,
        problem: { message: 'contains a Jinja expression, which is not supported', fix: 'write the value itself' },
      };
    });
}

function decryptLeaf({ origin }: LeafTree, result: ReturnType<VaultDecryptor>): LeafTree {
  const leaf = { kind: 'leaf', origin, value: undefined, vault: true, encrypted: 'value' } as const;
  if (!Buffer.isBuffer(result)) return { ...leaf, problem: { message: result.problem, fix: result.fix } };
  if (isUtf8(result)) return { ...leaf, value: secret(result.toString('utf8')) };
  return { ...leaf, problem: { message: 'is not UTF-8 text when decrypted', fix: 'encrypt its base64 encoding' } };
}
