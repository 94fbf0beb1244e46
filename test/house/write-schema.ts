import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { clusterVars } from '../../cluster/schema.ts';
import { varsJsonSchema } from '../../lib/index.ts';
import { root } from './imports.ts';

// node --import tsx test/house/write-schema.ts: group_vars/schema.json, from which editors complete and check the YAML files.
writeFileSync(join(root, 'group_vars/schema.json'), `${JSON.stringify(varsJsonSchema(clusterVars), undefined, 2)}\n`);
