export { verifyBundle } from './checksums.ts';
export type { Sources } from './context.ts';
export { type DebianArchives, detectDebianArchives } from './local-archives.ts';
export { makeBundle, type SystemNeeds } from './make.ts';
export { startProgress } from './progress.ts';
export { openStore } from './store.ts';
export { parseSystem, systemNames } from './systems.ts';
