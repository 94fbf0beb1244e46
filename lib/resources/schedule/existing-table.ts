import { refused } from '../../core/errors.ts';
import { fault, refuseFault } from '../../core/faults.ts';
import { joinProbes } from '../../script/joined-probes.ts';
import { lines, sh } from '../../script/sh.ts';
import { rootStateDir } from '../../script/state-dir.ts';
import type { Resource } from '../contract.ts';
import { type TextState, textProbe } from '../files/edit.ts';
import { baseName } from '../files/paths.ts';
import { isPackageDefault } from '../files/takeover.ts';
import { splitLines } from '../files/text-lines.ts';
import { type Findings, findingsOf, withFindings } from '../findings.ts';
import { withId } from '../note-ids.ts';
import { isJob, withoutAnsibleJob } from './ansible-job.ts';
import { jobHeader } from './job.ts';

const textOf = ({ content }: TextState): string => content?.toString('latin1') ?? '';

const isForeign = (table: string, ansibleName: string): boolean =>
  table !== '' &&
  !splitLines(table).some(({ body }) => body === jobHeader) &&
  withoutAnsibleJob(table, ansibleName) === table;

/**
 * Examines the file in /etc/cron.d that a job is about to replace or remove. A file that
 * neither konverge nor Ansible wrote for this job is listed among the changes. One that has Ansible's job beside others
 * is refused, because only that job is meant.
 */
export function existingTable(path: string, ansibleName: string): Resource<TextState> {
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
      if (!isForeign(textOf(state), ansibleName)) return [];
      return [{ path: `discard the jobs in ${path}, which konverge did not write` }];
    },
    apply: () => Promise.resolve(),
  };
}

/** Holds a copy of each file of another program that a job has replaced. */
const copyDir = `${rootStateDir}/replaced-cron`;

/**
 * Like `existingTable`, but refuses to discard jobs other than those of a package. It keeps a copy of the file, and gives
 * a note until that is deleted.
 */
export function replacedTable(path: string, ansibleName: string): Resource<TextState & Findings> {
  const table = existingTable(path, ansibleName);
  const prefix = `${copyDir}/${baseName(path)}.`;
  const printCopies = sh`for copy in ${prefix}*; do [ ! -e "$copy" ] || echo "$copy"; done`;
  const printOrigin = sh`first=; read -r first <${path} || [ "$first" ] || exit 0
[ "$first" = ${jobHeader} ] || ! ${isPackageDefault(path)} || echo packaged`;
  return {
    ...table,
    probe: withFindings(table.probe, joinProbes(lines(printCopies, printOrigin)), (findings) =>
      withId(
        'cron-jobs-replaced',
        findings
          .filter((finding) => finding.startsWith(prefix))
          .map(
            (copy) =>
              `${path} had other jobs, which no longer run; move those that you need from ${copy}, then delete that copy`,
          ),
      ),
    ),
    refuse(state) {
      const hasJobs = splitLines(textOf(state)).some(({ body }) => isJob(body) && !body.startsWith('#'));
      const isLost = hasJobs && isForeign(textOf(state), ansibleName) && !findingsOf(state).includes('packaged');
      if (!isLost) return table.refuse?.(state);
      return refuseFault(
        fault('cron-jobs-replaced', {
          message: `${path} has jobs that konverge did not write, and they would stop running`,
          fix: `give the job another name, or accept cron-jobs-replaced; a copy is then kept in ${copyDir}`,
        }),
      );
    },
    async apply(host) {
      const script = sh`mkdir -p ${copyDir} && chmod 700 ${copyDir} && sum=$(sha256sum <${path} | cut -c 1-8) &&
cp ${path} ${prefix}"$sum" && sync -d ${prefix}"$sum"`;
      await host.run(script, { what: `keep a copy of ${path}` });
    },
  };
}
