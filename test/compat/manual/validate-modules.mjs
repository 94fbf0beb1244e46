// `validate-modules.mjs FILE...` runs `--validate` for the playbook `example` of each file, with the inventory of its
// project. A process for each would take several times as long. Each output ends with a line `exit CODE`.

import { join } from 'node:path';
import { main } from 'konverge';

for (const stream of [process.stdout, process.stderr]) stream.setMaxListeners(0);

for (const file of process.argv.slice(2)) {
  process.argv.splice(2, Number.POSITIVE_INFINITY, '--inventory', join(file, '../../hosts.ts'), '--validate');
  process.exitCode = undefined;
  await main(import.meta, (await import(file)).example);
  console.log(`exit ${process.exitCode}`);
}
process.exitCode = 0;
