import { deprecated } from '../../lib/core/deprecation.ts';

deprecated("'konverge/roles/conflicting-packages'", "import from 'konverge'");

/** @deprecated Import from 'konverge'. */
export { noConflictingPackages } from 'konverge';
