import type { core } from 'zod';
import type { Diagnostic } from '../core/errors.ts';
import { closest, didYouMean } from '../core/suggest.ts';
import { describeExpectedValue, describeIssue } from './issue-messages.ts';
import type { LocatedProblem } from './problems.ts';
import { findKeyPaths, isValidAt, keysAt, recordKey } from './schema-paths.ts';
import { isSensitive, originAt, treeAt, type VarPath, type VarTree } from './tree.ts';

type Issue = core.$ZodIssue;

/** Converts zod issues to problems with the origin of each var. Sensitive values are never quoted. */
export function schemaProblems(
  issues: readonly Issue[],
  tree: VarTree,
  schema: unknown,
  host: string,
): readonly LocatedProblem[] {
  const locate = (path: VarPath, { message, fix }: Diagnostic): LocatedProblem => {
    return { origin: originAt(tree, path), path, message, host, fix };
  };
  const flattened = issues.flatMap(flattenUnion);
  const misspelled = new Set(flattened.flatMap((issue) => findIntendedPaths(issue, schema)));
  return flattened.flatMap((issue) => {
    const path = issuePath(issue);
    const encrypted = issue.code === 'custom' ? undefined : findEncryptedPrefix(tree, path);
    if (encrypted !== undefined) return [locate(encrypted, encryptedNonSecret)];
    if (issue.code === 'unrecognized_keys') {
      return issue.keys.map((key) => locate([...path, key], describeUnknownKey(key, path, schema, tree)));
    }
    const node = treeAt(tree, path);
    // An undefined leaf (an unset !env, an unknown alias) was reported when the file was parsed.
    if (node?.kind === 'leaf' && node.value === undefined) return [];
    // A misspelled var is reported as unknown, and not also as missing.
    if (node === undefined && misspelled.has(path.join('.'))) return [];
    const schemaPath = issue.code === 'invalid_key' ? [...path.slice(0, -1), recordKey] : path;
    const { message, fix } = describeIssue(issue, node, (value) => isValidAt(schema, schemaPath, value));
    return [locate(path, { message, fix: fix ?? describeExpectedValue(schema, schemaPath) })];
  });
}

export const encryptedNonSecret: Diagnostic = {
  message: 'is encrypted, but this var is not a secret and would appear in diffs and logs',
  fix: 'write it in plain text, or declare your own var with secretString()',
};

/** Returns the first prefix of `path` that holds an encrypted value. */
function findEncryptedPrefix(tree: VarTree, path: VarPath): VarPath | undefined {
  const prefixes = path.map((_, index) => path.slice(0, index + 1));
  return prefixes.find((prefix) => {
    const node = treeAt(tree, prefix);
    return node?.kind === 'leaf' && node.encrypted === 'value' && node.value !== undefined;
  });
}

const issuePath = (issue: Issue): VarPath => issue.path.map((key) => (typeof key === 'symbol' ? String(key) : key));

/** Returns the paths that the issue's unknown keys are probably misspellings of. */
function findIntendedPaths(issue: Issue, schema: unknown): readonly string[] {
  if (issue.code !== 'unrecognized_keys') return [];
  const validKeys = keysAt(schema, issue.path) ?? [];
  const intended = issue.keys.map((key) => closest(key, validKeys)).filter((key) => key !== undefined);
  return intended.map((key) => [...issuePath(issue), key].join('.'));
}

/** If exactly one branch of a union matches the value's type, returns that branch's issues in place of the union's. */
function flattenUnion(issue: Issue): readonly Issue[] {
  if (issue.code !== 'invalid_union') return [issue];
  const [branch, ...others] = issue.errors.filter((issues) => !issues.some(isTypeMismatch));
  if (branch === undefined || others.length > 0) return [issue];
  return branch.flatMap((inner) => flattenUnion({ ...inner, path: [...issue.path, ...inner.path] }));
}

const isTypeMismatch = ({ code, path }: Issue): boolean =>
  path.length === 0 && (code === 'invalid_type' || code === 'invalid_value');

const maxListedKeys = 12;

const describeValidKeys = (keys: readonly string[]): string =>
  keys.length <= maxListedKeys
    ? `use one of ${keys.join(', ')}`
    : 'remove it, or look up its name in node_modules/konverge/docs/reference/variables.md or in your own schema';

function describeUnknownKey(key: string, path: VarPath, schema: unknown, tree: VarTree): Diagnostic {
  const validKeys = keysAt(schema, path) ?? [];
  const node = treeAt(tree, [...path, key]);
  // A var of the same name that rejects the value means something else. Maps, lists and secrets are not tested.
  const accepts = (keyPath: readonly string[]): boolean =>
    node?.kind !== 'leaf' || isSensitive(node) || isValidAt(schema, keyPath, node.value);
  const elsewhere = findKeyPaths(schema, key)
    .filter(accepts)
    .map((keyPath) => keyPath.join('.'));
  const fallback =
    elsewhere.length === 0 ? describeValidKeys(validKeys) : `move it to ${elsewhere.slice(0, 3).join(' or ')}`;
  return { message: 'no such var', fix: didYouMean(key, validKeys) ?? fallback };
}
