import { isDeepStrictEqual } from 'node:util';
import { type Document, isAlias, isNode, isSeq, parseDocument, visit } from 'yaml';
import { z } from 'zod';
import { shareCertificate } from '../../kube/certificates/authorities.ts';
import { badInput, type KonvergeError, reveal, type Secret } from '../../lib/index.ts';

/** The values are base64, as in a kubeconfig. */
export interface ClientCertificate {
  readonly certificate: string;
  readonly key: Secret<string>;
}

export type Authentication = ClientCertificate | { readonly exec: object };

/**
 * Access to one cluster. The administrator's cluster and context are called `name`, and the user `name-admin`. For anyone
 * else, `name` is `USER@CLUSTER` and names all three entries, so that they never replace the administrator's.
 */
export type Access = Target & Authentication;

export interface Target {
  readonly name: string;
  readonly server: string;
  readonly tlsServerName: string | undefined;
  readonly authority: string;
}

const settings = z.record(z.string(), z.unknown()).nullish();
const entries = z
  .array(z.looseObject({ name: z.string(), cluster: settings, user: settings, context: settings }))
  .nullish()
  .transform((list) => list ?? []);
const schema = z.strictObject({
  apiVersion: z.literal('v1').optional(),
  kind: z.literal('Config').optional(),
  clusters: entries,
  users: entries,
  contexts: entries,
  'current-context': z.string().nullish(),
  preferences: z.unknown().optional(),
  extensions: z.unknown().optional(),
});

type Kind = 'cluster' | 'user' | 'context';
const kinds: readonly Kind[] = ['cluster', 'user', 'context'];
const entryName = (kind: Kind, name: string): string =>
  kind === 'user' && !name.includes('@') ? `${name}-admin` : name;

export interface Kubeconfig {
  readonly file: string;
  readonly text: string;
  readonly document: Document;
  readonly content: z.output<typeof schema>;
}

/** Parses a kubeconfig. Errors give a position and never quote the text, which contains credentials. @throws BadInput */
export function parseKubeconfig(file: string, text: string): Kubeconfig {
  const invalid = (reason: string): KonvergeError =>
    badInput(`${file} is not a kubeconfig: ${reason}`, { fix: 'correct the file, or name another one' });
  // kubectl reads YAML 1.1, in which a name such as `no` needs quotes.
  const document = parseDocument(text, { version: '1.1', logLevel: 'error' });
  const [error] = document.errors;
  if (error !== undefined) throw invalid(`invalid YAML in line ${error.linePos?.[0].line ?? 1} (${error.code})`);
  const parsed = schema.safeParse(toPlainObject(document, invalid) ?? {});
  if (parsed.success) return { file, text, document, content: parsed.data };
  throw invalid(`unexpected content at ${parsed.error.issues[0]?.path.join('.') || 'the top level'}`);
}

function toPlainObject(document: Document, invalid: (reason: string) => KonvergeError): unknown {
  try {
    return document.toJS();
  } catch {
    throw invalid('a YAML alias cannot be resolved');
  }
}

/** Returns the settings of an entry of this access, if the file has it. */
export const findEntry = (
  { content }: Kubeconfig,
  kind: Kind,
  name: string,
): Readonly<Record<string, unknown>> | undefined =>
  content[`${kind}s`].find((entry) => entry.name === entryName(kind, name))?.[kind] ?? undefined;

/** Without `--merge`, a file is updated only if all its entries are this cluster's. @throws BadInput */
export function refuseOtherEntries({ file, content }: Kubeconfig, name: string): void {
  for (const kind of kinds) {
    const other = content[`${kind}s`].find((entry) => entry.name !== entryName(kind, name));
    if (other === undefined) continue;
    throw badInput(`${file} also contains the ${kind} '${other.name}'`, {
      fix: 'add this cluster to the file with --merge FILE, or write another file with --output FILE',
    });
  }
}

/** During a rotation, a cluster has its old and its new CA. */
function isSameCluster(stored: unknown, authority: string): boolean {
  const decode = (data: string): string => Buffer.from(data, 'base64').toString('utf8');
  return stored === authority || (typeof stored === 'string' && shareCertificate(decode(stored), decode(authority)));
}

/** A merge never replaces an entry that has our name and belongs to another cluster or identity. @throws BadInput */
export function refuseCollisions(config: Kubeconfig, access: Target & Partial<Authentication>): void {
  const { file, content } = config;
  const { name, authority } = access;
  const credential = 'exec' in access ? 'exec' : 'client-certificate-data';
  const userName = entryName('user', name);
  const [cluster, user, context] = kinds.map((kind) => findEntry(config, kind, name));
  const isShared = content.contexts.some(
    (entry) => entry.context?.['user'] === userName && entry.context['cluster'] !== name,
  );
  const taken = {
    cluster: cluster !== undefined && !isSameCluster(cluster['certificate-authority-data'], authority),
    user: user !== undefined && (cluster === undefined || isShared || user[credential] === undefined),
    context: context !== undefined && (context['cluster'] !== name || context['user'] !== userName),
  };
  const kind = kinds.find((candidate) => taken[candidate]);
  if (kind === undefined) return;
  const entry = entryName(kind, name);
  throw badInput(`${file} already has a different ${kind} named '${entry}'`, {
    fix: `choose other names with --name NAME; or, if that entry is obsolete: kubectl --kubeconfig FILE config delete-${kind} ${entry}`,
  });
}

/** Returns the managed fields of each entry. An undefined field is deleted; unlisted ones, such as a namespace, are kept. */
function getManagedFields(access: Access): Readonly<Record<Kind, Readonly<Record<string, unknown>>>> {
  return {
    cluster: {
      server: access.server,
      'tls-server-name': access.tlsServerName,
      'certificate-authority-data': access.authority,
    },
    user:
      'exec' in access
        ? { exec: access.exec, 'client-certificate-data': undefined, 'client-key-data': undefined }
        : { 'client-certificate-data': access.certificate, 'client-key-data': reveal(access.key) },
    context: { cluster: access.name, user: entryName('user', access.name) },
  };
}

/** Returns the kubeconfig with the entries for `access` added or updated. The text is unchanged if they match. @throws BadInput */
export function withAccess(config: Kubeconfig, access: Access): string {
  const { text, content } = config;
  const document = config.document.clone();
  const fields = getManagedFields(access);
  if (document.toJS() === null) {
    const comment = document.contents?.commentBefore ?? document.contents?.comment;
    document.contents = document.createNode({ apiVersion: 'v1', kind: 'Config' });
    document.contents.commentBefore = comment ?? null;
  }
  for (const kind of kinds) setEntry(config, document, kind, entryName(kind, access.name), fields[kind]);
  if ((content['current-context'] ?? '') === '') document.set('current-context', access.name);
  if (isDeepStrictEqual(document.toJS(), config.document.toJS())) return text;
  if (/^\s*\{\s*"/.test(text)) return `${JSON.stringify(document, undefined, 2)}\n`;
  return document.toString({ lineWidth: 0, indentSeq: /^\w+:\r?\n +- /m.test(text) });
}

function setEntry(
  { file, content }: Kubeconfig,
  document: Document,
  kind: Kind,
  name: string,
  fields: Readonly<Record<string, unknown>>,
): void {
  const key = `${kind}s` as const;
  const index = content[key].findIndex((entry) => entry.name === name);
  if (content[key].length === 0) document.set(key, document.createNode([]));
  const list = document.get(key);
  if (!isSeq(list) || isAnchored(list.items[index])) {
    throw badInput(`${file}: the ${kind} '${name}' cannot be updated because of a YAML anchor or alias`, {
      fix: 'write the entry without anchors and aliases, or choose other names with --name NAME',
    });
  }
  if (index === -1) return list.add(document.createNode({ name, [kind]: fields }));
  const present = content[key][index]?.[kind] ?? undefined;
  if (present === undefined) return list.setIn([index, kind], document.createNode(fields));
  for (const [field, value] of Object.entries(fields)) {
    if (value === undefined) list.deleteIn([index, kind, field]);
    else if (!isDeepStrictEqual(value, present[field])) list.setIn([index, kind, field], value);
  }
}

/** Whether editing the node could change, or be overridden by, another part of the document. */
function isAnchored(node: unknown): boolean {
  let anchored = false;
  if (!isNode(node)) return anchored;
  visit(node, {
    Node(_, child) {
      anchored ||= isAlias(child) || child.anchor !== undefined;
    },
  });
  return anchored;
}
