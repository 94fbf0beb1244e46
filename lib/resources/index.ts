// The public resources.

export { type ComposeOptions, compose, composeAbsent } from './compose/compose.ts';
export * from './files/index.ts';
export { type FirewallEnabledOptions, firewallEnabled } from './firewall/firewall-enabled.ts';
export { type FirewallRuleOptions, firewallRule, firewallRuleAbsent } from './firewall/firewall-rule.ts';
export { onChange } from './handlers/on-change.ts';
export { image } from './image.ts';
export { locally } from './locally.ts';
export * from './packages/index.ts';
export { precondition } from './precondition.ts';
export { type PipOptions, pip, pipAbsent } from './python/pip.ts';
export { type LoginCheckOptions, loginCheck } from './rollback/login-check.ts';
export { withRollback } from './rollback/with-rollback.ts';
export { service } from './services/service.ts';
export { unit } from './services/unit.ts';
export { unitAbsent } from './services/unit-absent.ts';
export * from './system/index.ts';
