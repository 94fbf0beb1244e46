import { z } from 'zod';
import { fromAnsible } from '../../../lib/ansible/from-ansible.ts';
import { groupVars } from '../../../lib/inventory/define.ts';
import { loadFromFolder } from '../../support/inventory.ts';

interface ProjectOptions {
  readonly ansibleVersion?: string;
  readonly paths?: readonly string[];
  readonly schema?: z.ZodType<Record<string, unknown>>;
}

/** Loads a repository. By default, every var is declared. */
export function loadProject(
  repository: string,
  { paths = ['inventory'], schema = z.record(z.string(), z.unknown()), ...options }: ProjectOptions = {},
) {
  const definition = fromAnsible(paths, { repository, groups: {}, vars: groupVars('group_vars', schema), ...options });
  return loadFromFolder(repository, definition);
}
