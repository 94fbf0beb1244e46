import { refused } from '../../core/errors.ts';
import { sh } from '../../script/sh.ts';
import { rootStateDir } from '../../script/state-dir.ts';
import type { Resource } from '../contract.ts';
import { type TextState, textProbe } from '../files/edit.ts';
import { baseName } from '../files/paths.ts';
import { splitLines } from '../files/text-lines.ts';
import { withFindings } from '../findings.ts';
import { withId } from '../note-ids.ts';
import { isJob, withoutAnsibleJob } from './ansible-job.ts';
import { jobHeader } from './job.ts';

/**
 * Examines the file in /etc/cron.d that a job is about to replace or remove. A file that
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

/** Holds a copy of each file of another program that a job has replaced. */
const copyDir = `${rootStateDir}/replaced-cron`;

/** Like `existingTable`, but keeps a copy of a file whose jobs are discarded, and gives a note until that is deleted. */
export function replacedTable(path: string, ansibleName: string): Resource<TextState> {
  const table = existingTable(path, ansibleName);
  const prefix = `${copyDir}/${baseName(path)}.`;
  const printCopies = sh`for copy in ${prefix}*; do [ ! -e "$copy" ] || echo "$copy"; done`;
  return {
    ...table,
    probe: withFindings(table.probe, printCopies, (copies) =>
      withId(
        'cron-jobs-replaced',
        copies.map(
          (copy) =>
            `${path} had other jobs, which no longer run; move those that you need from ${copy}, then delete that copy`,
        ),
      ),
    ),
    async apply(host) {
      const script = sh`mkdir -p ${copyDir} && chmod 700 ${copyDir} && sum=$(sha256sum <${path} | cut -c 1-8) &&
cp ${path} ${prefix}"$sum" && sync -d ${prefix}"$sum"`;
      await host.run(script, { what: `keep a copy of ${path}` });
    },
  };
}
