import { expect } from 'vitest';
import { resetProcessRun } from '../../lib/core/run.ts';
import { clearKnownSecrets } from '../../lib/core/secret.ts';

// Test files share a worker and its module state. Without this, one file's secrets would be masked in the next.
clearKnownSecrets();
// Its notes and settings would apply to the next file's runs.
resetProcessRun();
// Read by requireTier.
process.env['KONVERGE_TEST_FILE'] = expect.getState().testPath;
// vitest sets this for its coverage, which leaves out child processes. Those must start with konverge's cache, as for a user.
delete process.env['NODE_DISABLE_COMPILE_CACHE'];
