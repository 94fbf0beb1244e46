export { archivesHere, type DebianArchives } from './archives-here.ts';
export { damagesOf } from './lock.ts';
export { makeBundle, type Wish } from './make.ts';
export { progressOf } from './progress.ts';
export type { Sources } from './sources.ts';
export { storeIn } from './store.ts';
export { systemNames, systemOf } from './systems.ts';
