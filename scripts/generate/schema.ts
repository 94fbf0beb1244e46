import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { clusterVars } from '../../cluster/schema/index.ts';
import { varsJsonSchema } from '../../lib/internal.ts';
import { root } from '../../test/architecture/imports.ts';

// node --import tsx scripts/generate/schema.ts: group_vars/schema.json, from which editors complete and check the YAML files.
writeFileSync(join(root, 'group_vars/schema.json'), `${JSON.stringify(varsJsonSchema(clusterVars), undefined, 2)}\n`);
