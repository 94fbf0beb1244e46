import { deprecated } from '../../lib/core/deprecation.ts';

deprecated("'konverge/roles/way-out'", "import from 'konverge/roles/proxy-and-ca'");

export { wayOut, wayOutVars } from 'konverge/roles';
