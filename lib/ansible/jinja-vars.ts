// Gives Jinja the vars of an inventory, decrypted but not evaluated.

import { isUtf8 } from 'node:buffer';
import type { ZodObject } from 'zod';
import { badInput } from '../core/errors.ts';
import { getOwn } from '../core/objects.ts';
import { secret } from '../core/secret.ts';
import { refuseVault } from '../inventory/decryption.ts';
import { type LocatedNote, reportFaults } from '../inventory/problems.ts';
import {
  formatOrigin,
  isSensitive,
  type LeafTree,
  type MapTree,
  mapLeaves,
  mergeMaps,
  untaggedText,
  type VarTree,
} from '../inventory/tree.ts';
import type { HostVarsReader } from '../inventory/types.ts';
import { assertKnown } from '../inventory/unknown-vars.ts';
import type { AnsibleContext } from './context.ts';
import { misreadVarOf } from './ini.ts';
import { Float, hasJinja, JinjaText, LazyDict, type LookUp, type LookupFiles, notSet } from './jinja/data.ts';
import { JinjaError, unsupported } from './jinja/errors.ts';
import { openLookupFiles } from './lookup-files.ts';
import type { Membership } from './membership.ts';
import type { ParsedInventory, Vars } from './parsed-inventory.ts';
import { defineSpecialVars, findTaskVar, isSettingVar } from './special-vars.ts';
import { combineLayers, type Layer, type VarsResolver } from './vars-files.ts';
import { asAnsibleScalar, readAnsibleKey } from './yaml-scalars.ts';

export interface EvaluationSources {
  readonly inventory: ParsedInventory;
  readonly membership: Membership;
  readonly vars: VarsResolver;
  readonly context: AnsibleContext;
  /** Present if the project shares a repository with Ansible, so that every value follows Ansible's rules. */
  readonly playbookFolder?: string | undefined;
  /** Returns what the plays add to the vars of a host's tasks. `hostvars` lacks it. */
  readonly playLayers?: ((host: string) => readonly Layer[]) | undefined;
  /** Returns the defaults in the schemas of a host. They stand for the defaults of the roles that were ported. */
  readonly schemaDefaults?: ((host: string) => ReadonlyMap<string, VarTree>) | undefined;
  /** Returns the schemas of a host's entries of `roleVars`. */
  readonly roleSchemas?: ((host: string) => readonly ZodObject[]) | undefined;
}

/** Returns the unevaluated vars of a host, or with `isTask` those of its tasks. */
export function listVars(host: string, sources: EvaluationSources, isTask: boolean, overrides?: MapTree): Vars {
  const { vars, playLayers, context } = sources;
  const layers = [...vars.listLayers(host), ...((isTask ? playLayers?.(host) : undefined) ?? [])];
  const entries = combineLayers(layers, mergesMaps(sources));
  const merged = overrides && new Map(mergeMaps({ ...overrides, entries }, overrides).entries);
  return withAnswers(merged ?? entries, host, context);
}

export const mergesMaps = ({
  context,
  playbookFolder,
}: Pick<EvaluationSources, 'context' | 'playbookFolder'>): boolean =>
  playbookFolder !== undefined && context.config?.('hashBehaviour')?.text === 'merge';

/** Replaces the vars that the installed Ansible has resolved. */
export function withAnswers(vars: Vars, host: string, { answers }: AnsibleContext): Vars {
  for (const [name, tree] of answers?.get(host) ?? []) {
    if (tree === undefined) vars.delete(name);
    else vars.set(name, tree);
  }
  return vars;
}

interface Reading {
  /** Receives each value that is read and must not be shown. */
  readonly onSensitive: (leaf: LeafTree) => void;
  readonly files: LookupFiles;
}

export type Fallback = (name: string) => VarTree | undefined;

export interface JinjaVars extends Pick<Reading, 'files'> {
  /** Returns the vars that a task on the host has. `fallback` supplies those that are not set. */
  readonly forTask: (host: string, fallback: Fallback) => LookUp;
  readonly hostVars: HostVarsReader;
}

/** Ansible adds a host with one of these names when it is first used. */
const implicitHosts: ReadonlySet<string> = new Set(['localhost', '127.0.0.1', '::1']);

/** The vars of `overrides` take precedence. Call the result once for each evaluation. */
export function createJinjaVars(
  sources: EvaluationSources,
  overrides: MapTree | undefined,
): (onSensitive: Reading['onSensitive']) => JinjaVars {
  const { inventory, membership, context, playbookFolder } = sources;
  const specialVars = defineSpecialVars(inventory, membership, playbookFolder);
  const openFiles = openLookupFiles(playbookFolder ?? process.cwd(), context);
  const config = playbookFolder === undefined ? undefined : context.config;
  const varsByHost = new Map<string, MapTree['entries']>();
  const getVars = (host: string, isTask: boolean): MapTree['entries'] =>
    varsByHost.getOrInsertComputed(`${isTask} ${host}`, () => readVars(host, sources, isTask, overrides));
  const namesByHost = new Map<string, ReadonlySet<string>>();
  const getNames = (host: string): ReadonlySet<string> =>
    namesByHost.getOrInsertComputed(host, () => new Set(listVars(host, sources, false, overrides).keys()));
  return (onSensitive) => {
    const files = openFiles(onSensitive);
    const read = (host: string, name: string, fallback?: Fallback): unknown => {
      const isTask = fallback !== undefined;
      // A var that is read through `hostvars` cannot use it, which only the newer rules report.
      if (name === 'hostvars' && (isTask || context.rules !== '2.19'))
        return new LazyDict(hostVars.find, hostVars.listHosts);
      const special = getOwn(specialVars, name)?.(host);
      if (special !== undefined) return special;
      const vars = getVars(host, isTask);
      const tree = vars.get(name) ?? (fallback && (findTaskVar(name, host, vars, config) ?? fallback(name)));
      if (tree === undefined) return isSettingVar(name) ? notSet : undefined;
      assertKnown(host, name, tree);
      if (playbookFolder !== undefined) reportMisreadValue(name, tree, inventory);
      return toData(
        mapLeaves(tree, (leaf) => decryptLeaf(leaf, context)),
        { onSensitive, files },
      );
    };
    const hostVars: HostVarsReader = {
      listHosts: () => [...inventory.hosts.keys()],
      defines: (host, name) => inventory.hosts.has(host) && getNames(host).has(name),
      find(host) {
        if (inventory.hosts.has(host)) return (name) => read(host, name);
        return implicitHosts.has(host) && context.rules === '2.19'
          ? unsupported('hostvars of the implicit localhost')
          : undefined;
      },
    };
    return { files, hostVars, forTask: (host, fallback) => (name) => read(host, name, fallback) };
  };
}

/** In a repository, loading reports only the vars that a schema declares. Jinja can read all others too. */
function reportMisreadValue(name: string, { origin }: VarTree, { notes }: ParsedInventory): void {
  const isOfValue = (note: LocatedNote): boolean =>
    misreadVarOf(note) === name && formatOrigin(note.origin) === formatOrigin(origin);
  reportFaults(notes.filter(isOfValue), 1);
}

/** @throws BadInput if a file of the host's vars cannot be read */
function readVars(host: string, sources: EvaluationSources, isTask: boolean, overrides: MapTree | undefined): Vars {
  const vars = listVars(host, sources, isTask, overrides);
  const [missing] = sources.vars.unreadable;
  if (missing !== undefined) throw badInput(`${formatOrigin(missing.origin)} ${missing.message}`, { fix: missing.fix });
  return vars;
}

/** Converts a var to an input of Jinja, with the types that it has in Python. @throws BadInput if it has no value */
function toData(tree: VarTree, reading: Reading): unknown {
  if (tree.kind === 'list') return tree.items.map((item) => toData(item, reading));
  if (tree.kind === 'map')
    return new Map(
      [...tree.entries].map(([key, child]) => [
        child.hasUnquotedKey ? readAnsibleKey(key) : key,
        toData(child, reading),
      ]),
    );
  const place = formatOrigin(tree.origin);
  const { value, source = '', unquoted = '', problem } = asAnsibleScalar(tree);
  if (tree.needsAnsible === true) throw new JinjaError('unsupported', `${place} ${problem?.message}`);
  if (value === undefined)
    throw badInput(`${place} ${problem?.message ?? 'has no value'}`, { fix: problem?.fix ?? 'set it' });
  if (/^\d{4}-\d\d?-\d\d?[Tt ]+\d\d?:\d\d:\d\d/.test(unquoted))
    throw badInput(`${place} is a timestamp, which Ansible would reformat`, { fix: 'quote it' });
  if (isSensitive(tree)) reading.onSensitive(maskVaultString(tree));
  if (typeof value === 'number') return toNumber(value, source, unquoted);
  const text = untaggedText(tree) ?? '';
  return hasJinja(text) ? new JinjaText(text, place, reading.files) : value;
}

function toNumber(value: number, source: string, unquoted: string): number | bigint | Float {
  if (/^[-+]?\d+$/.test(source)) return BigInt(source);
  return /\.|^[-+]?\d+e/i.test(source || unquoted) ? new Float(value) : value;
}

/** A vault file or plugin may also supply ordinary settings, so its strings are masked in all output but remain strings. */
export function maskVaultString(leaf: LeafTree): LeafTree {
  if (leaf.vault === true || leaf.fromPlugin === true) secret(leaf.value);
  return leaf;
}

const sopsProblem = {
  message: 'is encrypted with SOPS, which only a vars plugin of Ansible can decrypt',
  fix: 'use fromAnsible with its option repository, and enable community.sops.sops in ansible.cfg; if the ciphertext is meant, write !unsafe before it',
};

export const refuseSopsValue = (leaf: LeafTree): LeafTree =>
  untaggedText(leaf)?.startsWith('ENC[AES256_GCM,data:') === true
    ? { kind: 'leaf', origin: leaf.origin, value: undefined, problem: sopsProblem }
    : leaf;

export function decryptLeaf(stored: LeafTree, { decryptVault = refuseVault }: AnsibleContext): LeafTree {
  if (stored.ciphertext === undefined) return refuseSopsValue(stored);
  const result = decryptVault(stored.ciphertext);
  const leaf = { ...stored, encrypted: 'value' } as const;
  if (!Buffer.isBuffer(result)) return { ...leaf, problem: { message: result.problem, fix: result.fix } };
  if (isUtf8(result)) return { ...leaf, value: secret(result.toString('utf8')) };
  return { ...leaf, problem: { message: 'is not UTF-8 text when decrypted', fix: 'encrypt its base64 encoding' } };
}
