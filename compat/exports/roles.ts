import { defineRole } from '../../lib/index.ts';
import { bundleVerify, bundleVerifyVars } from '../../roles/bundle-verify/index.ts';
import { proxyAndCa, proxyAndCaVars } from '../../roles/proxy-and-ca/index.ts';

// Renamed roles under their former names, which are also their tags.

/** @deprecated Use `proxyAndCa`. */
export const wayOut = defineRole({
  name: 'way-out',
  vars: proxyAndCaVars,
  run: (context, vars) => proxyAndCa(vars).prepare(context.host, context.inventory).run(context),
});

/** @deprecated Use `bundleVerify`. */
export const bundleWhole = defineRole({
  name: 'bundle-whole',
  vars: bundleVerifyVars,
  run: (context, vars) => bundleVerify(vars).prepare(context.host, context.inventory).run(context),
});

export {
  /** @deprecated Use `bundleVerifyVars`. */ bundleVerifyVars as bundleWholeVars,
  /** @deprecated Use `proxyAndCaVars`. */ proxyAndCaVars as wayOutVars,
};
