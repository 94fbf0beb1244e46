import { expect } from 'vitest';
import { resetProcessRun } from '../../lib/core/run.ts';
import { clearKnownSecrets } from '../../lib/core/secret.ts';
import { clearSourceDigests } from '../../lib/local/sources.ts';

// Test files share a worker and its module state. Without this, one file's secrets would be masked in the next.
clearKnownSecrets();
// They are part of the fingerprint that --resume compares with that of another process.
clearSourceDigests();
// They would be notes of the next file's runs.
resetProcessRun();
// Read by requireTier.
process.env['KONVERGE_TEST_FILE'] = expect.getState().testPath;
