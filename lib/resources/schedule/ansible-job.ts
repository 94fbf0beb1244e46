import { badInput } from '../../core/errors.ts';
import { batchable } from '../../script/batch.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import { checkAccountName } from '../accounts/names.ts';
import type { Resource } from '../contract.ts';
import { editFile } from '../files/edit.ts';
import { absolutePath } from '../files/paths.ts';
import { joinLines, splitLines, toByteString } from '../files/text-lines.ts';
import { withQuery } from '../query.ts';
import { takeoverChange } from '../subjects/takeovers.ts';
import { type ConditionState, parseCondition } from '../unless.ts';

/** The arguments that identify a job of Ansible's `cron` module. */
export interface AnsibleJob {
  /** Default: the name of konverge's job. */
  readonly name?: string;
  /** The owner of the crontab. Default: the user of konverge's job. */
  readonly user?: string;
  /** `cron_file`: a file in /etc/cron.d or an absolute path, instead of the user's crontab. */
  readonly cronFile?: string;
}

const prefix = '#Ansible: ';

/** The line that Ansible writes above a job. */
export const ansibleComment = (name: string): string => prefix + name;

/** Ansible disables a job by making it a comment. */
export const isJob = (line: string): boolean => /^#?\s*[\d*@]/.test(line);

/** Returns the byte string `table` without the job and its comment. */
export function withoutAnsibleJob(table: string, name: string): string {
  const comment = toByteString(ansibleComment(name));
  const rows = splitLines(table);
  return joinLines(rows.filter(({ body }, i) => body !== comment && !(rows[i - 1]?.body === comment && isJob(body))));
}

interface JobQuery {
  /** Prints the table. */
  readonly read: Script;
  readonly name: string;
}

/** Prints `yes` or `no` for each job. Neighbors with the same table read it once. */
const searchTables = (queries: readonly JobQuery[]): Script =>
  lines(
    ...queries.flatMap(({ read, name }, i) => [
      ...(queries[i - 1]?.read.text === read.text ? [] : [sh`{ table=$(${read}); } 2>/dev/null </dev/null`]),
      sh`case ${'\n'}$table${'\n'} in *${`\n${ansibleComment(name)}\n`}*) echo no ;; *) echo yes ;; esac`,
    ]),
  );

const printIfAbsent = batchable<JobQuery>(
  (query) => searchTables([query]),
  (queries) => {
    const sorted = queries.toSorted((a, b) => a.read.text.localeCompare(b.read.text));
    return {
      script: searchTables(sorted),
      answers(out) {
        const rows = out.toString().split(/(?<=\n)/);
        const answers = new Map(rows.map((row, i) => [sorted[i], Buffer.from(row)]));
        return queries.map((query) => answers.get(query));
      },
    };
  },
);

/** Removes a job that Ansible wrote. The table may contain secrets, so no diff shows it. @throws BadInput */
export function ansibleJobAbsent(
  title: string,
  { name, user, cronFile }: AnsibleJob & { readonly name: string; readonly user: string },
): Resource<ConditionState> {
  checkAccountName(title, user);
  if (!/^\P{Cc}+$/u.test(name))
    throw badInput(`${title}: replaces.name must be one line of text`, { fix: "use the `name` of Ansible's job" });
  const path = cronFile === undefined ? undefined : absolutePath(title, cronFile.replace(/^(?!\/)/, '/etc/cron.d/'));
  const read = path === undefined ? sh`crontab -u ${user} -l` : sh`cat ${path}`;
  const place = path ?? `the crontab of ${user}`;
  const edit = (table: string): string => withoutAnsibleJob(table, name);
  return {
    kind: 'ansibleJobAbsent',
    id: name,
    probe: withQuery(
      { kind: 'fixed', output: 'yes' },
      { script: printIfAbsent({ read, name }), parse: parseCondition },
    ),
    diff: ({ satisfied }) =>
      satisfied ? [] : [takeoverChange({ path: `remove Ansible's job ${name} from ${place}` })],
    async apply(host) {
      if (path !== undefined) return editFile(host, path, { edit });
      const { stdout } = await host.run(read, { what: `read ${place}`, secret: true });
      const stdin = Buffer.from(edit(stdout.toString('latin1')), 'latin1');
      await host.run(sh`crontab -u ${user} -`, { stdin, what: `write ${place}` });
    },
  };
}
