// The types that this entry point's signatures use. A package that emits declarations must be able to name each of them.

export type {
  AnsiblePlaybookOptions,
  AnsibleRoleOptions,
  AnsibleStepOptions,
  AnsibleTaskOptions,
} from '../../lib/ansible/steps/define.ts';
export type { ProgramResource } from '../../lib/engine/program-resource.ts';
export type { JinjaOptions } from '../../lib/play/jinja-template.ts';
