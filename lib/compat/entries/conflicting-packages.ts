import { deprecated } from '../deprecation.ts';

deprecated("'konverge/roles/conflicting-packages'", "import from 'konverge'");

/** @deprecated Import from 'konverge'. */
export { noConflictingPackages } from 'konverge';
