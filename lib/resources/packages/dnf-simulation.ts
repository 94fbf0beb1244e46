import { refused } from '../../core/errors.ts';
import { sh } from '../../script/sh.ts';
import type { Reader } from '../contract.ts';
import { withoutRpmArchitecture } from './architecture.ts';
import { type DnfCommand, dnfOptions } from './dnf.ts';
import { listSeparatelyExcluded } from './dnf-excludes.ts';
import { packageToolError } from './package-errors.ts';
import type { PlannedPackage } from './package-plan.ts';
import { runTools } from './package-tools.ts';

const separator = '\n# dnf.conf\n';

/**
 * Lets dnf resolve the transaction and decline it. A command for a held package ignores all holds, so this refuses one
 * that changes a held package other than `names`.
 * @throws Refused; the error that the real command would cause
 */
export async function simulateDnf(
  host: Reader,
  { what, args }: DnfCommand,
  names: readonly string[],
  isFresh: boolean,
): Promise<readonly PlannedPackage[]> {
  const script = sh`tool ${what} dnf --assumeno ${dnfOptions} ${isFresh ? ['--refresh'] : []} ${args}
code=$?
printf %s ${separator}; cat /etc/dnf/dnf.conf 2>/dev/null
[ "$code" = 0 ]`;
  const result = await runTools(host, script, { what: `${what} --assumeno`, okCodes: [0, 1] });
  const [table = '', configuration = ''] = result.stdout.toString().split(separator);
  const output = `${table}\n${result.stderr.toString()}`.trim();
  if (result.code !== 0 && !output.includes('Operation aborted')) throw packageToolError(`${what} would fail`, output);
  const packages = parseChanged(table);
  const others = packages.map(({ name }) => name);
  const held = listSeparatelyExcluded(configuration, names.map(withoutRpmArchitecture), others);
  if (held.length === 0) return packages;
  throw refused(`${what} would change held packages: ${held.join(', ')}`, {
    fix: 'add them to the list of packages, or release them first with hold: false',
  });
}

/** Lists the installed packages that a transaction changes. dnf continues the row of a long name on the next line. */
const parseChanged = (table: string): readonly PlannedPackage[] =>
  table.split(/^(?=\S)/m).flatMap((section) => {
    const rows = /^(?:Upgrading|Downgrading|Removing)/.test(section)
      ? [...section.matchAll(/^ (\S+)\s+\S+\s+(\S+)/gm)]
      : [];
    const isRemoval = section.startsWith('Removing');
    const replaced = [...section.matchAll(/^ +replacing {2}(\S+)\.\w+ (\S+)/gm)];
    return [
      ...rows.map(([, name = '', version]) => ({
        name,
        from: isRemoval ? version : undefined,
        to: isRemoval ? undefined : version,
      })),
      ...replaced.map(([, name = '', from]) => ({ name, from, to: undefined })),
    ];
  });
