// The public API of 'konverge/ansible': docs/reference/api.md.

import '../lib/core/setup.ts';

export { scaffoldRole } from '../commands/on-demand.ts';
export { roleVars } from '../lib/ansible/role-vars.ts';
export { ansibleModule, ansiblePlaybook, ansibleRole, ansibleTask } from '../lib/ansible/steps/define.ts';
export { jinja } from '../lib/play/jinja-template.ts';
export type * from './signature-types/ansible.ts';
