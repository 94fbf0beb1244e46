import { readFileSync } from 'node:fs';

const text = readFileSync(new URL('../lab/recipes/calico-typha.yaml', import.meta.url), 'utf8');
const version = /calico\/node:v(\S+)/.exec(text)?.[1];
if (version === undefined) throw new Error('test/lab/recipes/calico-typha.yaml has no calico/node image');

/** The manifest of the lab's Calico stub, for tests that do not depend on the contents of Calico's own. */
export const labManifest = { text, version };
