// The public API for composing playbooks.

export { tasks } from './define-role.ts';
export type { Guard, GuardContext, GuardProblem } from './guard.ts';
export type { Stage, StageContext, Stages } from './stages.ts';
