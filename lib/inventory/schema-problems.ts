import type { core } from 'zod';
import type { Diagnostic } from '../core/errors.ts';
import { closest, didYouMean } from '../core/suggest.ts';
import { wordsOf } from './issue-messages.ts';
import type { LocatedProblem } from './problems.ts';
import { findKeyPaths, isValidAt, keysAt, nameItself } from './schema-paths.ts';
import { originAt, treeAt, type VarPath, type VarTree } from './tree.ts';
import { requestAt } from './wished.ts';

type Issue = core.$ZodIssue;

/** What the schema found, in the operator's words and with the place of the var. What is hidden is never repeated. */
export function schemaProblems(
  issues: readonly Issue[],
  tree: VarTree,
  schema: unknown,
  host: string,
): readonly LocatedProblem[] {
  const all = issues.flatMap(unfold);
  const meant = new Set(all.flatMap((issue) => meantKeys(issue, schema)));
  return all.flatMap((issue) => {
    const path = pathOf(issue);
    const encrypted = issue.code === 'custom' ? undefined : encryptedOn(tree, path);
    if (encrypted !== undefined) return [problem(encrypted, noSecret)];
    if (issue.code === 'unrecognized_keys') {
      return issue.keys.map((key) => problem([...path, key], unknownKey(key, path, schema)));
    }
    const node = treeAt(tree, path);
    // An undefined leaf was told when the file was read: an unset !env, an alias of nothing.
    if (node?.kind === 'leaf' && node.value === undefined) return [];
    // A misspelt var is one mistake, not two.
    if (node === undefined && meant.has(path.join('.'))) return [];
    // Of a map of free names it may be the name that is wrong.
    const at = issue.code === 'invalid_key' ? [...path.slice(0, -1), nameItself] : path;
    const { message, fix } = wordsOf(issue, node, (value) => isValidAt(schema, at, value));
    return [problem(path, { message, fix: fix ?? requestAt(schema, at) })];
  });

  function problem(path: VarPath, { message, fix }: Diagnostic): LocatedProblem {
    return { origin: originAt(tree, path), path, message, host, fix };
  }
}

/** What a schema that wants no secret is told of one. */
export const noSecret = {
  message: 'is encrypted, but this var is no secret: it would be shown in diffs and logs',
  fix: 'write it in plain text',
};

/** What a secret on the command line is told. */
export const typedSecret = (path: VarPath): Required<Pick<LocatedProblem, 'message' | 'fix'>> => ({
  message: 'is a secret, and on the command line all users of this machine can read it',
  fix: `write it to a file, -e @FILE, or take it from the environment: -e '${path.join('.')}=!env NAME' (node_modules/konverge/docs/secrets.md)`,
});

/** Where on the way to `path` an encrypted value stands. */
function encryptedOn(tree: VarTree, path: VarPath): VarPath | undefined {
  const ways = path.map((_, length) => path.slice(0, length + 1));
  return ways.find((way) => {
    const node = treeAt(tree, way);
    return node?.kind === 'leaf' && node.age === 'value' && node.value !== undefined;
  });
}

const pathOf = (issue: Issue): VarPath => issue.path.map((key) => (typeof key === 'symbol' ? String(key) : key));

function meantKeys(issue: Issue, schema: unknown): readonly string[] {
  if (issue.code !== 'unrecognized_keys') return [];
  const known = keysAt(schema, issue.path) ?? [];
  const near = issue.keys.map((key) => closest(key, known)).filter((key) => key !== undefined);
  return near.map((key) => [...pathOf(issue), key].join('.'));
}

/** The issues inside the one branch of a union that fits the value's shape, as if there were no union. */
function unfold(issue: Issue): readonly Issue[] {
  if (issue.code !== 'invalid_union') return [issue];
  const fitting = issue.errors.filter((branch) => branch.every((each) => each.path.length > 0 || !isShape(each)));
  const [branch] = fitting;
  if (branch === undefined || fitting.length > 1) return [issue];
  return branch.flatMap((each) => unfold({ ...each, path: [...issue.path, ...each.path] }));
}

const isShape = ({ code }: Issue): boolean => code === 'invalid_type' || code === 'invalid_value';

function unknownKey(key: string, path: VarPath, schema: unknown): Diagnostic {
  const known = keysAt(schema, path) ?? [];
  const near = didYouMean(key, known);
  const elsewhere = findKeyPaths(schema, key).map((at) => at.join('.'));
  const moved = elsewhere.length === 0 ? undefined : `there is ${elsewhere.slice(0, 3).join(', ')}`;
  return { message: 'no such var', fix: near ?? moved ?? `known here: ${known.join(', ')}` };
}
