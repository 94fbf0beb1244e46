import { type AnyResource, pkg } from '../../lib/index.ts';

/** Set in the parsed vars of a role that takes its download from the catalogue. */
export interface ToolVars {
  readonly installsTools?: true;
}

/** A caller that gives no source expects the role to work on a minimal host. In a cluster, package-repos installs the tools. */
export const toolsUnless = (source: unknown): ToolVars => (source === undefined ? { installsTools: true } : {});

/** Returns the packages that a verified HTTPS download and its extraction need. */
export const downloadTools = ({ installsTools }: ToolVars): readonly AnyResource[] =>
  installsTools === true ? [pkg(['ca-certificates', 'curl', 'tar'])] : [];
