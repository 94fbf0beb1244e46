// What a step gives to ansible-playbook: a temporary play for a role or module, or the project's own playbook.

import { writeFileSync } from 'node:fs';
import { errorMessage, refused } from '../../core/errors.ts';
import type { Batch, Validation } from '../../engine/batch-step.ts';
import type { ProgramRun } from '../../engine/invocation.ts';
import { parsePattern } from '../../select/patterns.ts';
import type { Summary } from './events.ts';
import { writeCommonInput, writeData } from './input.ts';
import { readOutline } from './outline.ts';
import { checkPortedTags } from './ported-tags.ts';
import type { ProgramInput, Workspace } from './program.ts';
import { checkUndeclaredFlags } from './typed-vars.ts';

/** The hosts and settings of one ansible-playbook. */
export type Job = Omit<Batch, 'run'> & { readonly run: ProgramRun };

export interface Target {
  readonly hasOwnPlays: boolean;
  validate(validation: Validation): Promise<void>;
  readonly findUnknownTags?: (tags: readonly string[], validation: Validation) => Promise<readonly string[]>;
  writeInput(workspace: Workspace, batch: Job): ProgramInput;
  /** Called when Ansible has run to its end. Returns notes. */
  finish(batch: Job, summary: Summary): readonly string[];
}

/** Returns the keywords of the play that runs a step with these tags. */
export type BuildPlay = (tags: readonly string[]) => object;

export function createPlayTarget(buildPlay: BuildPlay): Target {
  const savedFacts = new WeakMap<Batch['play'], Summary['facts']>();
  return {
    hasOwnPlays: false,
    validate: (validation) => Promise.resolve(checkUndeclaredFlags(validation)),
    writeInput(workspace, batch) {
      const { run, role, play, hosts, members, tags, invocation } = batch;
      const varsFiles = new Map(
        members.map(({ host, vars }, i) => [host.name, writeData(workspace, `vars-${i}`, vars)]),
      );
      // The name of the step is no tag in Ansible, where it would also select the tasks that are tagged `never`.
      const isSelectedByName = invocation.selection.tags.includes(role);
      writePlaybook(workspace.playbook, {
        hosts,
        // Ansible also loads this for a delegate.
        vars_files: [`{{ konverge_vars_file | default(${JSON.stringify(writeData(workspace, 'vars', {}))}) }}`],
        ...buildPlay(tags.filter((tag) => !isSelectedByName || tag !== 'never')),
      });
      const { args, env } = writeCommonInput(workspace, batch, varsFiles);
      const failedHosts = hosts.filter((host) => run.failedHosts.has(host));
      const part = { hosts: [...varsFiles.keys()], failedHosts, facts: savedFacts.get(play) ?? {} };
      return {
        playbook: workspace.playbook,
        hooks: members.length < hosts.length ? { batch: part } : {},
        args: [...args, ...listTagFlags(batch, isSelectedByName)],
        // By default this only warns, and the step would succeed without doing anything.
        env: { ...env, ANSIBLE_HOST_PATTERN_MISMATCH: 'error' },
      };
    },
    finish({ play }, { facts }) {
      savedFacts.set(play, { ...savedFacts.get(play), ...facts });
      return [];
    },
  };
}

export function writePlaybook(path: string, ...plays: readonly object[]): void {
  try {
    writeFileSync(path, JSON.stringify(plays), { mode: 0o600, flag: 'wx' });
  } catch (error) {
    throw refused(`cannot write the temporary playbook: ${errorMessage(error)}`, {
      fix: 'make that directory writable',
    });
  }
}

/** `all` selects what runs without `--tags`. */
const listTagFlags = ({ invocation }: Job, selectsAll: boolean): readonly string[] =>
  [...invocation.selection.tags, ...(selectsAll ? ['all'] : [])].map((tag) => `--tags=${tag}`);

export const createPlaybookTarget = (playbook: string, without: readonly string[]): Target => ({
  hasOwnPlays: true,
  validate(validation) {
    validation.inventory.source?.checkPlaybook?.(playbook);
    return checkPortedTags(playbook, without, validation);
  },
  findUnknownTags: (tags, validation) =>
    readOutline(playbook, validation, { without, outline: { roles: [], withContents: false, tags } }).then(
      ({ unknownTags }) => unknownTags,
      // The step reports why Ansible cannot load the playbook.
      () => [],
    ),
  writeInput(workspace, batch) {
    const { args, env } = writeCommonInput(workspace, batch);
    const requested = batch.invocation.selection.tags;
    const isSelected = [batch.role, ...batch.tags].some((tag) => tag === 'always' || requested.includes(tag));
    const limit = listLimit(batch);
    const limitFlags = limit === undefined ? [] : [`--limit=@${workspace.write('limit', limit.join('\n'))}`];
    return { playbook, hooks: { without }, args: [...args, ...listTagFlags(batch, isSelected), ...limitFlags], env };
  },
  finish({ invocation: { selection } }, { leftOut }) {
    // A run of some hosts or tasks may not reach the role.
    if (selection.limit !== undefined || selection.tags.length + selection.skipTags.length > 0) return [];
    return without
      .filter((role) => !leftOut.includes(role))
      .map(
        (role) => `${playbook} has not used the role '${role}' that it is to leave out; check the name in \`without\``,
      );
  },
});

/** Returns undefined if the playbook may run on any host, including those that it adds. */
function listLimit({ members, invocation: { inventory, selection } }: Job): readonly string[] | undefined {
  const names = members.map(({ host }) => host.name);
  const { hosts, source } = inventory;
  // Without a repository, konverge ignores some hosts of an Ansible inventory.
  const knowsAllHosts = source === undefined || source.repository !== undefined;
  if (selection.limit === undefined && knowsAllHosts && names.length === hosts.length) return undefined;
  // As in Ansible, `--limit` excludes the implicit localhost unless it names it.
  const allowsLocalhost =
    selection.limit === undefined ||
    parsePattern(selection.limit).some(({ op, name }) => op === '+' && name === 'localhost');
  const implicitNames = ['localhost', '127.0.0.1'];
  const isImplicit = !hosts.some(({ name }) => implicitNames.includes(name));
  return allowsLocalhost && isImplicit ? [...names, 'localhost'] : names;
}
