import { badInput } from '../../core/errors.ts';
import { sh } from '../../script/sh.ts';
import { withBatchedWrite } from '../batched-write.ts';
import type { Resource } from '../contract.ts';
import { evidenceOf, settingsOf } from '../evidence.ts';
import { runWithExitCodes } from '../exit-codes.ts';
import { findingsOf } from '../findings.ts';
import { onlyRootCan } from '../needs-root.ts';
import { nonEmptyLines } from '../parse.ts';
import { externalError } from './account-findings.ts';
import { hasGid } from './as-probed.ts';
import type { GroupInfo } from './entries.ts';
import { describeKeptFiles, findFilesOf } from './group-files.ts';
import { groupProbe } from './group-probe.ts';
import { checkId, checkLocalName } from './names.ts';

export interface GroupOptions {
  /** Changing it does not change the group of existing files. Default: any free id. */
  readonly gid?: number;
  /** Takes a new group's id from the range for system accounts. */
  readonly system?: boolean;
}

/**
 * Manages a local group. Its members are set with `user(name, { groups })`.
 * @example
 * ```ts
 * await ensure(group('operators', { gid: 2000 }));
 * ```
 */
export function group(name: string, { gid, system = false }: GroupOptions = {}): Resource<GroupInfo | undefined> {
  checkLocalName(`group ${name}`, name);
  checkId(`group ${name}`, 'gid', gid);

  const idFlags = gid === undefined ? [] : ['-g', gid];
  const resource: Resource<GroupInfo | undefined> = {
    kind: 'group',
    id: name,
    needsRoot: onlyRootCan('manage groups'),
    probe: groupProbe(name),
    refuse: (current) =>
      externalError('group', gid === undefined || gid === current?.gid ? [] : [name], findingsOf(current)),
    diff(current) {
      if (current === undefined) return [{ path: 'create group', to: gid === undefined ? undefined : `gid ${gid}` }];
      return gid === undefined || gid === current.gid ? [] : [{ path: 'gid', from: `${current.gid}`, to: `${gid}` }];
    },
    async apply(host, current) {
      const words = current === undefined ? ['groupadd', ...(system ? ['-r'] : [])] : ['groupmod'];
      const fix = `choose another gid; getent group ${gid} on the host names its group`;
      const errors = { 4: { message: `gid ${gid} belongs to another group`, fix, touched: false } };
      await runWithExitCodes(host, sh`${words} ${idFlags} -- ${name}`, errors, { what: `${words[0]} ${name}` });
    },
    evidence: evidenceOf({ name, gid }),
    manages: settingsOf(`group ${name}`, { state: 'present', gid }),
  };
  return withBatchedWrite(resource, {
    // A new gid also changes the entries of the group's users.
    describe: (current) => ({ isAsProbed: hasGid(name, current), isAlone: current !== undefined }),
  });
}

/**
 * Removes a local group. It fails, without a change, while the group is the primary group of a user.
 * @example
 * ```ts
 * await ensure(groupAbsent('operators'));
 * ```
 */
export function groupAbsent(name: string): Resource<GroupInfo | undefined> {
  checkLocalName(`groupAbsent ${name}`, name);
  if (name === 'root') throw badInput('groupAbsent root: this group cannot be removed', { fix: 'check the name' });
  const fix = 'remove that user first, or give it another primary group';
  const errors = { 8: { message: `${name} is the primary group of a user`, fix, touched: false } };
  return {
    kind: 'groupAbsent',
    id: name,
    needsRoot: onlyRootCan('manage groups'),
    probe: groupProbe(name),
    refuse: (current) => externalError('group', [name], findingsOf(current)),
    diff: (current) => (current === undefined ? [] : [{ path: `remove group (gid ${current.gid})` }]),
    async apply(host, current) {
      if (current === undefined) return;
      const { gid } = current;
      const found = await host.run(findFilesOf(sh`${gid}`), { what: `find the files of ${name}`, reprobe: false });
      const paths = nonEmptyLines(found.stdout.toString());

      await runWithExitCodes(host, sh`groupdel -- ${name}`, errors, { what: `groupdel ${name}` });
      if (paths.length === 0) return;
      host.note?.(describeKeptFiles(name, gid, paths), 'group-files-kept');
    },
    evidence: evidenceOf({ absent: name }),
    manages: settingsOf(`group ${name}`, { state: 'absent' }),
  };
}
