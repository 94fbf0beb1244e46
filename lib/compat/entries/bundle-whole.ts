import { deprecated } from '../deprecation.ts';

deprecated("'konverge/roles/bundle-whole'", "import from 'konverge/roles/bundle-verify'");

export { bundleWhole, bundleWholeVars } from 'konverge/roles';
