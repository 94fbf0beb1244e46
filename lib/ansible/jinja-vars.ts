// Gives Jinja the vars of an inventory, decrypted but not evaluated.

import { isUtf8 } from 'node:buffer';
import { badInput } from '../core/errors.ts';
import { getOrAdd, getOwn } from '../core/objects.ts';
import { secret } from '../core/secret.ts';
import { refuseVault } from '../inventory/decryption.ts';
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
import type { AnsibleContext } from './context.ts';
import { Float, hasJinja, JinjaText, LazyDict, type LookUp, type LookupFiles, notSet } from './jinja/data.ts';
import { unsupported } from './jinja/errors.ts';
import { openLookupFiles } from './lookup-files.ts';
import type { Membership } from './membership.ts';
import type { ParsedInventory } from './parsed-inventory.ts';
import { defineSpecialVars, findTaskVar, isSettingVar } from './special-vars.ts';
import type { VarsResolver } from './vars-files.ts';
import { asAnsibleScalar, readAnsibleKey } from './yaml-scalars.ts';

export interface EvaluationSources {
  readonly inventory: ParsedInventory;
  readonly membership: Membership;
  readonly vars: VarsResolver;
  readonly context: AnsibleContext;
  /** Present if the project shares a repository with Ansible, so that every value follows Ansible's rules. */
  readonly playbookFolder?: string | undefined;
}

interface Reading {
  /** Receives each value that is read and must not be shown. */
  readonly onSensitive: (leaf: LeafTree) => void;
  readonly files: LookupFiles;
}

export interface JinjaVars extends Pick<Reading, 'files'> {
  /** Returns the vars that a task on the host has. */
  readonly forTask: (host: string) => LookUp;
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
  const getVars = (host: string): MapTree['entries'] =>
    getOrAdd(varsByHost, host, () => readVars(host, sources, overrides));
  return (onSensitive) => {
    const files = openFiles(onSensitive);
    const read = (host: string, name: string, isTask: boolean): unknown => {
      // A var that is read through `hostvars` cannot use it, which only the newer rules report.
      if (name === 'hostvars' && (isTask || context.rules !== '2.19'))
        return new LazyDict(hostVars.find, hostVars.listHosts);
      const special = getOwn(specialVars, name)?.(host);
      if (special !== undefined) return special;
      const vars = getVars(host);
      const tree = vars.get(name) ?? (isTask ? findTaskVar(name, host, vars, config) : undefined);
      if (tree === undefined) return isSettingVar(name) ? notSet : undefined;
      return toData(
        mapLeaves(tree, (leaf) => decryptLeaf(leaf, context)),
        { onSensitive, files },
      );
    };
    const hostVars: HostVarsReader = {
      listHosts: () => [...inventory.hosts.keys()],
      find(host) {
        if (inventory.hosts.has(host)) return (name) => read(host, name, false);
        return implicitHosts.has(host) && context.rules === '2.19'
          ? unsupported('hostvars of the implicit localhost')
          : undefined;
      },
    };
    return { files, hostVars, forTask: (host) => (name) => read(host, name, true) };
  };
}

/** @throws BadInput if a file of the host's vars cannot be read */
function readVars(host: string, { vars }: EvaluationSources, overrides: MapTree | undefined): MapTree['entries'] {
  const tree: MapTree = { kind: 'map', origin: { file: '' }, entries: vars.forHost(host) };
  const [missing] = vars.unreadable;
  if (missing !== undefined) throw badInput(`${formatOrigin(missing.origin)} ${missing.message}`, { fix: missing.fix });
  return (overrides === undefined ? tree : mergeMaps(tree, overrides)).entries;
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

/** A vault file may also hold ordinary settings, so its strings are masked in all output but remain strings. */
export function maskVaultString(leaf: LeafTree): LeafTree {
  if (leaf.vault === true) secret(leaf.value);
  return leaf;
}

export function decryptLeaf(stored: LeafTree, { decryptVault = refuseVault }: AnsibleContext): LeafTree {
  if (stored.ciphertext === undefined) return stored;
  const result = decryptVault(stored.ciphertext);
  const leaf = { ...stored, encrypted: 'value' } as const;
  if (!Buffer.isBuffer(result)) return { ...leaf, problem: { message: result.problem, fix: result.fix } };
  if (isUtf8(result)) return { ...leaf, value: secret(result.toString('utf8')) };
  return { ...leaf, problem: { message: 'is not UTF-8 text when decrypted', fix: 'encrypt its base64 encoding' } };
}
