import { deprecated } from '../../lib/core/deprecation.ts';

deprecated("'konverge/roles/artifact'", "import from 'konverge'");

/** @deprecated Import from 'konverge'. */
export { type Artifact, artifact, sourceFor } from 'konverge';
