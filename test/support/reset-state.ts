import { clearKnownSecrets } from '../../lib/core/secret.ts';

// Test files share a worker and its module state. Without this, one file's secrets would be masked in the next.
clearKnownSecrets();
