import { deprecated } from '../../lib/core/deprecation.ts';

deprecated("'konverge/roles/bundle-whole'", "import from 'konverge/roles/bundle-verify'");

export { bundleWhole, bundleWholeVars } from 'konverge/roles';
