import { refused } from '../../core/errors.ts';
import type { Resource } from '../contract.ts';
import { type TextState, textProbe } from '../files/edit.ts';
import { splitLines } from '../files/text-lines.ts';
import { isJob, withoutAnsibleJob } from './ansible-job.ts';
import { jobHeader } from './job.ts';

/**
 * Examines the file in /etc/cron.d that a job is about to replace or remove, and changes nothing itself. A file that
 * neither konverge nor Ansible wrote for this job is listed among the changes. One that has Ansible's job beside others
 * is refused, because only that job is meant.
 */
export function existingTable(path: string, ansibleName: string): Resource<TextState> {
  const textOf = ({ content }: TextState): string => content?.toString('latin1') ?? '';
  return {
    kind: 'existingTable',
    id: path,
    probe: textProbe(path),
    refuse(state) {
      const rest = withoutAnsibleJob(textOf(state), ansibleName);
      if (rest === textOf(state) || !splitLines(rest).some(({ body }) => isJob(body))) return undefined;
      return refused(`${path} has other jobs besides Ansible's job ${ansibleName}`, {
        fix: `give the job another name, and set replaces: ${JSON.stringify({ name: ansibleName, cronFile: path })}`,
      });
    },
    diff(state) {
      const table = textOf(state);
      const isOwn = splitLines(table).some(({ body }) => body === jobHeader);
      if (table === '' || isOwn || withoutAnsibleJob(table, ansibleName) !== table) return [];
      return [{ path: `discard the jobs in ${path}, which konverge did not write` }];
    },
    apply: () => Promise.resolve(),
  };
}
