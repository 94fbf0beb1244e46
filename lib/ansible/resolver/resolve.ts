// Lets the installed Ansible supply what konverge cannot read itself. It starts only if it is needed.

import { z } from 'zod';
import { fault, reportFault } from '../../core/faults.ts';
import { memoize } from '../../core/memoize.ts';
import { isSecret } from '../../core/secret.ts';
import { inventoryError } from '../../inventory/problems.ts';
import { type MapTree, someLeaf, toMapTree, type VarTree } from '../../inventory/tree.ts';
import type { AnsibleRepository, InventorySource } from '../../inventory/types.ts';
import { hasJinjaText } from '../command-line.ts';
import { isConnectionVar } from '../connection-vars.ts';
import type { RunInput } from '../context.ts';
import type { DeclaredVars } from '../declared-vars.ts';
import { listGroupsOf } from '../groups.ts';
import { selectByName } from '../ignored-vars.ts';
import { listVars } from '../jinja-vars.ts';
import type { Vars } from '../parsed-inventory.ts';
import type { Reading } from '../reading.ts';
import { type Answers, askForValues, type Question, refuseQuestions, unknownValue } from './answers.ts';
import { openFactsPlays } from './fact-plays.ts';
import { type FactSources, findAmbiguousUsers, listPending, type Progress, resolvePending } from './facts.ts';
import { type AnsibleFailure, type AnsibleProcess, openAnsible } from './process.ts';
import { toYaml } from './values.ts';
import { listVarsPlugins, sopsPlugin } from './vars-plugins.ts';

interface Resolution {
  readonly paths: readonly string[];
  readonly repository: AnsibleRepository;
  readonly declared: DeclaredVars;
  readonly overrides: MapTree | undefined;
  /** The hosts for which lookups may run. Undefined stands for all. */
  readonly lookupHosts: readonly string[] | undefined;
  readonly readWith: (input: RunInput) => Promise<Reading>;
  /** Applied to each reading that is returned. */
  readonly addChecks: (reading: Reading) => Reading;
}

/** Keeps `native` if Ansible is not needed. @throws BadInput if only Ansible can list the hosts, and it fails */
export async function resolveWithAnsible(native: Reading, resolution: Resolution): Promise<Reading> {
  const { paths, repository, overrides, readWith, addChecks } = resolution;
  const open = (): AnsibleProcess => openAnsible({ paths, repository, extraVars: toYaml(overrides?.entries ?? []) });
  const ansible = open();
  try {
    const listed = await listForeignSources(native, ansible);
    const reading = listed === undefined ? native : await readWith(listed);
    // Ansible would fail on the same file.
    if (reading.inventory.sources.vars.unreadable.length > 0) return addChecks(reading);
    const plugins = listVarsPlugins(reading.inventory.sources.context, repository.playbookFolder);
    const answers = await (plugins.length === 0 ? askForUnsupported : askForAll)(reading, ansible, resolution, plugins);
    const read = async (next: Answers): Promise<Reading> =>
      addChecks(next.size === 0 ? reading : await readWith({ ...listed, answers: next }));
    if (listPending(answers).length === 0) return await read(answers);
    return await readWithPending(answers, read, {
      reading,
      playOf: memoize(openFactsPlays(reading.inventory, repository, overrides)),
      ownValuesOf: (host) => listOwnValues(host, reading, resolution),
      openAnsible: open,
      hasVarsPlugins: plugins.length > 0,
      overrides,
    });
  } finally {
    ansible.close();
  }
}

/** Returns a reading whose source can complete the vars that need facts. */
function readWithPending(
  first: Answers,
  read: (answers: Answers) => Promise<Reading>,
  sources: FactSources,
): Promise<Reading> {
  const faults = findAmbiguousUsers(first, sources);
  const readAt = async (progress: Progress): Promise<Reading> => {
    const reading = await read(progress.answers);
    const source: InventorySource = {
      ...reading.source,
      notes: (loaded) => [...reading.source.notes(loaded), ...faults],
      withFacts: async (hosts, gather) => (await readAt(await resolvePending(progress, hosts, gather, sources))).source,
    };
    return { ...reading, source };
  };
  return readAt({ answers: first, gathered: new Map() });
}

async function listForeignSources({ inventory }: Reading, ansible: AnsibleProcess): Promise<RunInput | undefined> {
  const { foreignSources } = inventory.sources.inventory;
  if (foreignSources[0] === undefined) return undefined;
  const reply = await ansible.ask({ type: 'list' }, z.record(z.string(), z.unknown()));
  if ('result' in reply) return { listing: toMapTree(reply.result, { file: foreignSources[0].origin.file }) };
  const { message, fix } = reply.failure;
  throw inventoryError(
    foreignSources.map(({ origin }) => ({
      origin,
      path: [],
      message: `only Ansible can read this source, and ${message}`,
      fix,
    })),
    0,
  );
}

/** Returns the declared vars and connection settings of a host, as konverge evaluates them. */
function listOwnValues(host: string, { source, inventory }: Reading, { overrides }: Resolution): Vars {
  const declared = [...(overrides?.entries ?? [])].filter(([name]) => source.commandLine?.isDeclared(name));
  const given =
    overrides && source.commandLine?.evaluate({ ...overrides, entries: new Map(declared) }, host, overrides);
  return new Map([
    ...(source.listRoleVars?.(host, overrides) ?? []),
    ...source.hostVars(host, undefined, overrides).entries,
    ...(given?.entries ?? []),
    ...inventory.connectionVars(host).evaluated,
  ]);
}

/** Returns undefined if the host's schema accepts any name. */
function listDeclared(
  host: string,
  { inventory, source }: Reading,
  { declared, repository }: Resolution,
): readonly string[] | undefined {
  const names = declared.listNames(listGroupsOf(host, inventory.sources.membership, repository.mapping));
  return names && [...names, ...(source.listRoleVarNames?.(host) ?? [])];
}

/** Returns a test for the vars that Ansible may be asked for. */
function selectWanted(host: string, reading: Reading, resolution: Resolution): (name: string) => boolean {
  const { sources } = reading.inventory;
  const names = listDeclared(host, reading, resolution);
  const vars = listVars(host, sources, true);
  const isIgnored = (name: string): boolean =>
    selectByName(new Map([...vars, [name, placeholder]]), undefined, (other) => other !== name).length === 0;
  return (name) => isConnectionVar(name) || ((names?.includes(name) ?? true) && !isIgnored(name));
}

const placeholder: VarTree = { kind: 'leaf', origin: { file: '' }, value: null };

const needsAnsible = (tree: VarTree | undefined): boolean =>
  tree !== undefined && someLeaf(tree, (leaf) => leaf.needsAnsible === true);

function listUnsupported(reading: Reading, resolution: Resolution): readonly Question[] {
  return Object.keys(reading.hosts).flatMap((host) => {
    const own = listOwnValues(host, reading, resolution);
    const unsupported = [...own.keys()].filter((name) => needsAnsible(own.get(name)));
    const names = unsupported.length === 0 ? [] : unsupported.filter(selectWanted(host, reading, resolution));
    return names.length === 0 ? [] : [{ host, names, own }];
  });
}

async function askForUnsupported(reading: Reading, ansible: AnsibleProcess, resolution: Resolution): Promise<Answers> {
  const questions = listUnsupported(reading, resolution);
  if (questions.length === 0) return new Map();
  const reply = await askForValues(questions, reading, ansible, resolution);
  return 'result' in reply ? reply.result : refuseQuestions(questions, reply.failure);
}

/** Ansible defines these for every host. */
const specialNames =
  /^(?:ansible_\w+|inventory_(?:hostname|hostname_short|dir|file)|playbook_dir|groups|group_names|hostvars|vars|omit)$/;

/** A vars plugin may set or replace any var. */
async function askForAll(
  reading: Reading,
  ansible: AnsibleProcess,
  resolution: Resolution,
  plugins: readonly string[],
): Promise<Answers> {
  const hosts = Object.keys(reading.hosts);
  const listed = await ansible.ask({ type: 'names', hosts }, z.record(z.string(), z.array(z.string())));
  if ('failure' in listed) return refusePluginVars(reading, resolution, plugins, listed.failure);
  const { sources, file } = reading.inventory;
  const undeclared = { message: 'comes from a vars plugin, and is in no schema of the host', fix: 'declare it' };
  const parts = hosts.map((host) => {
    const stored = listVars(host, sources, true);
    const theirs = (listed.result[host] ?? []).filter((name) => isConnectionVar(name) || !specialNames.test(name));
    const isWanted = selectWanted(host, reading, resolution);
    const own = listOwnValues(host, reading, resolution);
    const isFinal = (name: string): boolean =>
      isKonvergeOnly(stored.get(name), resolution.overrides?.entries.get(name));
    const names = [...new Set([...own.keys(), ...theirs])].filter((name) => isWanted(name) && !isFinal(name));
    const others = theirs.filter((name) => !isWanted(name) && !stored.has(name) && !own.has(name));
    return { host, names, own, others: others.map((name) => [name, unknownValue({ file }, undeclared)] as const) };
  });
  const reply = await askForValues(parts, reading, ansible, resolution);
  if ('failure' in reply) return refusePluginVars(reading, resolution, plugins, reply.failure);
  return new Map(parts.map(({ host, others }) => [host, new Map([...others, ...(reply.result.get(host) ?? [])])]));
}

/** No plugin can replace a plain value of `-e`, and Ansible does not read konverge's encrypted files. */
const isKonvergeOnly = (stored: VarTree | undefined, override: VarTree | undefined): boolean =>
  override === undefined ? stored?.origin.file.endsWith('.age') === true : !hasJinjaText(override);

/** The keys in the files of SOPS are plain text, so its vars are known. Another plugin may supply any that is not set. */
function refusePluginVars(
  reading: Reading,
  resolution: Resolution,
  plugins: readonly string[],
  failure: AnsibleFailure,
): Answers {
  const { sources, file } = reading.inventory;
  const unknown = plugins.filter((name) => name !== sopsPlugin).join(', ');
  const message = `may come from the vars plugin ${unknown}, but ${failure.message}`;
  const questions = Object.keys(reading.hosts).map((host) => {
    const own = listOwnValues(host, reading, resolution);
    // Where Ansible is not installed, the fault below is enough, unless a default would become a known password.
    const isAtRisk = (name: string): boolean =>
      failure.isMissing !== true ||
      someLeaf(sources.schemaDefaults?.(host).get(name) ?? placeholder, ({ value }) => isSecret(value));
    const declaredNames = (listDeclared(host, reading, resolution) ?? []).filter(isAtRisk);
    const isWanted = selectWanted(host, reading, resolution);
    const unset = unknown === '' ? [] : declaredNames.filter((name) => !own.has(name) && isWanted(name));
    const isRefused = (tree: VarTree): boolean => someLeaf(tree, ({ problem }) => problem !== undefined);
    const names = [...own].filter(([name, tree]) => isRefused(tree) && isWanted(name)).map(([name]) => name);
    return { host, own, names, unset };
  });
  const refused = refuseQuestions(questions, failure);
  if (unknown !== '')
    reportFault(
      fault('ansible-vars-plugin', {
        message: `konverge's roles may lack the values of the vars plugin ${unknown}, because ${failure.message}`,
        fix: failure.fix,
      }),
    );
  return new Map(
    questions.map(({ host, unset }) => [
      host,
      new Map([
        ...(refused.get(host) ?? []),
        ...unset.map((name) => [name, unknownValue({ file }, { message, fix: failure.fix })] as const),
      ]),
    ]),
  );
}
