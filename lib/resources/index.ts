// The public resources.

export * from './files/index.ts';
export { onChange } from './handlers/on-change.ts';
export { image } from './image.ts';
export { locally } from './locally.ts';
export * from './packages/index.ts';
export { precondition } from './precondition.ts';
export { service } from './services/service.ts';
export { unit } from './services/unit.ts';
export * from './system/index.ts';
