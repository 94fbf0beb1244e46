import { join } from 'node:path';
import { z } from 'zod';
import { fromAnsible } from '../../../lib/ansible/from-ansible.ts';
import { takeFaults } from '../../../lib/core/faults.ts';
import { groupVars } from '../../../lib/inventory/define.ts';
import { loadInventoryOfRun } from '../../../lib/inventory/load.ts';
import { parseOverridesFor } from '../../../lib/inventory/overrides.ts';

interface ProjectOptions {
  readonly ansibleVersion?: string;
  readonly paths?: readonly string[];
  readonly schema?: z.ZodType<Record<string, unknown>>;
  readonly groupSchemas?: Record<string, z.ZodObject>;
  readonly roleVars?: readonly { schema: z.ZodObject; hosts: string }[];
  readonly playbook?: string;
  readonly varsFolder?: string;
  /** The arguments of `-e`. `@FILE` starts in the repository. */
  readonly extra?: readonly string[];
}

/** Loads a repository. By default, every var is declared. */
export async function loadProject(repository: string, options: ProjectOptions = {}) {
  const { paths = ['inventory'], schema = z.record(z.string(), z.unknown()), groupSchemas, extra, ...rest } = options;
  const { varsFolder = 'group_vars' } = options;
  const vars = groupSchemas
    ? groupVars(varsFolder, { all: z.strictObject({}), ...groupSchemas })
    : groupVars(varsFolder, schema);
  const definition = fromAnsible<Record<string, unknown>, string>(paths, { repository, groups: {}, vars, ...rest });
  const args = extra?.map((text) => text.replace(/^@/, `@${repository}/`));
  const overrides = args && (await parseOverridesFor(definition.source?.commandLine, args));
  return loadInventoryOfRun(definition, {
    file: join(repository, 'hosts.ts'),
    cwd: repository,
    ...(overrides && { overrides }),
  });
}

/** Returns the faults since the last call. */
export const listFaults = () => takeFaults().map(({ fault: { at, message, fix } }) => `${at}: ${message}; ${fix}`);
