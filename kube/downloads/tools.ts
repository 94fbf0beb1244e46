import { type AnyResource, pkg, type Resource } from '../../lib/index.ts';

/** Set in the parsed vars of a role that takes its download from the catalogue. */
export interface ToolVars {
  readonly installsTools?: true;
}

/** A caller that gives no source expects the role to work on a minimal host. In a cluster, package-repos installs the tools. */
export const toolsUnless = (source: unknown): ToolVars => (source === undefined ? { installsTools: true } : {});

let tools: AnyResource | undefined;

/** Returns the packages that a verified HTTPS download and its extraction need. */
export const downloadTools = ({ installsTools }: ToolVars): readonly AnyResource[] =>
  installsTools === true ? [(tools ??= listedOnce(pkg(['ca-certificates', 'curl', 'tar'])))] : [];

/** Several roles share the result. A run applies it in the first of them, so `--check` must not list it for the others. */
function listedOnce<State, Out>(inner: Resource<State, Out>): Resource<State, Out> {
  const resource: Resource<State, Out> = {
    ...inner,
    diff: (state, prior) => (prior.check === true && prior.changed(resource) ? [] : inner.diff(state, prior)),
  };
  return resource;
}
