// Finds values that are valid, but probably not what their author meant.

import type { Diagnostic } from '../core/errors.ts';
import { lineAt } from '../core/text.ts';
import { isLimitError, parseYamlDocument } from '../core/yaml.ts';
import { findYamlCharacter } from '../core/yaml-characters.ts';
import { isFreeForm } from './free-form.ts';
import type { LocatedNote } from './problems.ts';
import { type LeafTree, listChildren, untaggedText, type VarPath, type VarTree } from './tree.ts';

/** Starts with a name, unlike Go's `{{ .Values.a }}` and `{{ $labels.a }}`, and not with a keyword or function of Go. */
const jinja =
  /\{%[-+]?\s*(?:if|for|set|raw)\b|\{\{-?\s*(?!(?:if|else|range|with|end|break|continue)\b|\w+\s+[.$"`(])(?:\(\s*)?[a-z_]/i;

/** Grafana, Argo CD and others use `{{ name }}` too, so in the values of a chart only Ansible's own names count. */
const ansibleJinja = /\{\{-?\s*(?:ansible_|vault_|inventory_hostname|hostvars\b|groups[.[]|lookup\(')/;

/** Returns notes on Jinja expressions, and on confusing characters and syntax errors in YAML that `!file` has read. */
export function findSuspiciousValues(tree: VarTree, schema: unknown, path: VarPath = []): readonly LocatedNote[] {
  if (tree.kind === 'leaf') {
    const found = checkJinja(tree, schema, path) ?? checkYamlFile(tree);
    return found === undefined ? [] : [{ origin: tree.origin, path, ...found }];
  }
  return listChildren(tree).flatMap(([key, child]) => findSuspiciousValues(child, schema, [...path, key]));
}

function checkJinja(leaf: LeafTree, schema: unknown, path: VarPath): Omit<LocatedNote, 'origin' | 'path'> | undefined {
  const text = untaggedText(leaf) ?? '';
  if (!jinja.test(text)) return undefined;
  if (!ansibleJinja.test(text) && path.some((_, depth) => isFreeForm(schema, path.slice(0, depth)))) return undefined;
  return {
    message: 'looks like a Jinja expression, but is used as it is written',
    fix: 'write the value itself, or compute it in the playbook; if the braces are text, write !unsafe before it',
    isFault: true,
  };
}

function checkYamlFile({ file = '', value }: LeafTree): Diagnostic | undefined {
  if (!/\.(?:ya?ml|json)$/i.test(file) || typeof value !== 'string') return undefined;
  const found = findYamlCharacter(value);
  if (found !== undefined) return { message: `line ${found.line} of ${file} ${found.message}`, fix: found.fix };
  // A template becomes YAML only when it is rendered.
  const errors = value.includes('{{') ? [] : parseYamlDocument(value, { uniqueKeys: false }).errors;
  const error = errors.find((candidate) => candidate.code !== 'MULTIPLE_DOCS' && !isLimitError(candidate));
  if (error === undefined) return undefined;
  // The error's message may quote the file, which may contain a secret.
  const message = `line ${lineAt(value, error.pos[0])} of ${file} is not valid YAML (${error.code})`;
  return { message, fix: 'check the quotes, colons and indentation of that line and the previous one' };
}
