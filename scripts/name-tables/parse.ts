import { parse } from 'yaml';
import { z } from 'zod';
import type { ValueType } from '../../kube/kubeadm/name-table.ts';

/** The names that one release has, each with its type. */
export type Names = ReadonlyMap<string, string>;

const flagTypes: readonly (readonly [RegExp, ValueType])[] = [
  [/^$/, 'boolean'],
  [/^u?int\d*$/, 'integer'],
  [/^float\d*$/, 'number'],
  [/^duration$/, 'duration'],
  [/^ip$/, 'address'],
  [/^mapStringString$/, 'pairs'],
];

/** Reads the flags in the output of `--help`. It lacks hidden and most deprecated flags. */
export function parseFlags(help: string): Names {
  const rows = [...help.matchAll(/^(?: {6}| {2}-\w, )--([a-z][\w-]*)(?: ([^\s[]+))?/gm)];
  return new Map(
    rows
      .filter(([, name]) => name !== 'help')
      .map(([, name = '', type = '']) => [name, flagTypes.find(([pattern]) => pattern.test(type))?.[1] ?? 'text']),
  );
}

export function parseAdmissionPlugins(help: string): Names {
  const list = /--enable-admission-plugins [^]*?Comma-delimited list of admission plugins:([^.]+)\./.exec(help)?.[1];
  if (list === undefined) throw new Error('the help of kube-apiserver lists no admission plugins');
  return new Map(list.split(',').map((name) => [name.trim(), 'plugin']));
}

const featureList = z.array(
  z.object({
    name: z.string(),
    versionedSpecs: z.array(z.object({ default: z.boolean(), lockToDefault: z.boolean() })),
  }),
);

/**
 * Reads versioned_feature_list.yaml. It has the identifiers of the gates, a few of which kube_features.go maps to another
 * name, and it lacks the gates in client-go's known_features.go.
 */
export function parseGates(
  list: string,
  constants: string,
  clientGo: string,
): { readonly gates: Names; readonly locked: Names } {
  const listed = featureList.parse(parse(list)).map(({ name: identifier, versionedSpecs }) => {
    const name = new RegExp(`^\\t${identifier} .*= "(\\w+)"`, 'm').exec(constants)?.[1] ?? identifier;
    const current = versionedSpecs.at(-1);
    return { name, lockedTo: current?.lockToDefault === true ? String(current.default) : undefined };
  });
  const ofClient = [...clientGo.matchAll(/^\t(\w+): +\{([^]*?)\},?\n(?=\t\w|\})/gm)].map(
    ([, name = '', specs = '']) => ({
      name,
      lockedTo: /Default: (\w+), [^{]*LockToDefault: true[^{]*$/.exec(specs)?.[1],
    }),
  );
  const all = [...listed, ...ofClient];
  return {
    gates: new Map(['AllAlpha', 'AllBeta', ...all.map(({ name }) => name)].map((name) => [name, 'gate'])),
    locked: new Map(all.flatMap(({ name, lockedTo }) => (lockedTo === undefined ? [] : [[name, lockedTo]]))),
  };
}

const fieldTypes: readonly (readonly [RegExp, ValueType])[] = [
  [/^bool$/, 'boolean'],
  [/^u?int\d*$/, 'integer'],
  [/^float\d*$/, 'number'],
  [/^metav1\.Duration$/, 'duration'],
  [/^map\[string\]string$/, 'pairs'],
  [/^\[\]/, 'list'],
  [/^string$/, 'text'],
];

/** Reads the fields of a struct in a types.go as dotted paths. A type from another file is `other`. */
export function parseFields(source: string, struct: string): Names {
  const bodyOf = (type: string) => new RegExp(`^type ${type} struct \\{\\n([^]*?)^\\}`, 'm').exec(source)?.[1];
  const fieldsOf = (body: string, prefix: string): readonly (readonly [string, ValueType])[] =>
    [...body.matchAll(/^\t\w+ +\*?(\S+) +`json:"(\w+)/gm)].flatMap(([, declared = '', name = '']) => {
      const inner = /^\w+$/.test(declared) ? bodyOf(declared) : undefined;
      if (inner !== undefined) return [[prefix + name, 'section'] as const, ...fieldsOf(inner, `${prefix}${name}.`)];
      const type = source.includes(`\ntype ${declared} string\n`) ? 'string' : declared;
      return [[prefix + name, fieldTypes.find(([pattern]) => pattern.test(type))?.[1] ?? 'other'] as const];
    });
  const body = bodyOf(struct);
  if (body === undefined) throw new Error(`types.go has no struct ${struct}`);
  return new Map(fieldsOf(body, ''));
}
