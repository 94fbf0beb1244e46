import { defineRole } from '../../lib/index.ts';
import { bundleVerifyVars } from './vars.ts';
import { intactBundle } from './whole.ts';

/** Changes nothing. The host is refused unless it has a bundle of which every byte is as it was when it was made. */
export const bundleVerify = defineRole({
  name: 'bundle-whole',
  vars: bundleVerifyVars,
  run: async ({ ensure }, { folder }) => void (await ensure(intactBundle(folder))),
});

// Exported by earlier releases.
export {
  bundleVerifyVars,
  /** @deprecated Use `bundleVerifyVars`. */
  bundleVerifyVars as bundleWholeVars,
} from './vars.ts';
/** @deprecated Use `bundleVerify`. */
export { bundleVerify as bundleWhole };
