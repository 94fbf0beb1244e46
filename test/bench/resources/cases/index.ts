import type { Cases } from '../case.ts';
import { accountCases } from './accounts.ts';
import { certificateCases } from './certificates.ts';
import { commandCases } from './commands.ts';
import { databaseCases } from './databases.ts';
import { fileCases } from './files.ts';
import { packageCases } from './packages.ts';
import { scriptCases } from './scripts.ts';
import { systemCases } from './system.ts';

/** The variant `target` marks the inputs that docs/reference/performance.md lists with a round trip of 50 ms. */
export const cases: Cases = {
  ...fileCases,
  ...accountCases,
  ...systemCases,
  ...scriptCases,
  ...packageCases,
  ...databaseCases,
  ...certificateCases,
  ...commandCases,
};
