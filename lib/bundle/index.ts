export { type DebianArchives, detectDebianArchives } from './archives-here.ts';
export { verifyBundle } from './lock.ts';
export { makeBundle, type SystemNeeds } from './make.ts';
export { startProgress } from './progress.ts';
export type { Sources } from './sources.ts';
export { openStore } from './store.ts';
export { parseSystem, systemNames } from './systems.ts';
