import type { z } from 'zod';
import { type catalogueKeys, catalogueShape, fromCatalogue, withVersion } from '../../kube/downloads/defaults.ts';
import { packageRepositories, type SourceVars } from '../../kube/downloads/sources.ts';
import { type ToolVars, toolsUnless } from '../../kube/downloads/tools.ts';
import { kubePackagesVars } from '../../kube/kubeadm/packages.ts';
import { trustingMirror } from '../../kube/kubeadm/repository.ts';
import { findRunningVersion } from '../../kube/kubeadm/running-version.ts';
import type { Context } from '../../lib/index.ts';

const { shape } = kubePackagesVars;

const input = kubePackagesVars.extend({
  /** The version of kubeadm, kubelet and kubectl. Default: `kubernetes`. */
  version: shape.version.optional().describe('version of kubeadm, kubelet and kubectl; default: `kubernetes`'),
  /** Your own signed apt repository. */
  deb: shape.deb.optional().describe('signed apt repository; default: that of `mirror`'),
  /** Your own signed dnf repository. */
  rpm: shape.rpm.optional().describe('signed dnf repository; default: that of `mirror`'),
  ...catalogueShape,
});

type GivenVars = Omit<z.output<typeof input>, keyof typeof catalogueKeys>;
type Packages = z.output<typeof kubePackagesVars> & ToolVars;

export interface ParsedVars extends Packages {
  /** Set if the caller has chosen no version. */
  readonly defaults?: { readonly given: GivenVars; readonly catalogue: SourceVars };
}

/** The vars that the role accepts. Add a var in kube/kubeadm/packages.ts; this schema only derives the omitted ones. */
export const kubePackagesInput = input.transform(
  fromCatalogue(
    (given, catalogue, isDefaultKubernetes): ParsedVars => ({
      ...complete(given, catalogue),
      ...(isDefaultKubernetes && given.version === undefined && { defaults: { given, catalogue } }),
    }),
  ),
);

/** Returns the vars with the version to install. A running cluster's version replaces the default. */
export async function choosePackages(context: Context, { defaults, ...vars }: ParsedVars): Promise<Packages> {
  if (defaults === undefined) return vars;
  const version = await findRunningVersion(context, 'controlPlane');
  return complete({ ...defaults.given, version }, defaults.catalogue);
}

function complete(vars: GivenVars, catalogue: SourceVars): Packages {
  const version = vars.version ?? catalogue.versions.kubernetes;
  const { deb, rpm } = trustingMirror(packageRepositories(withVersion(catalogue, 'kubernetes', version)));
  return { ...vars, ...toolsUnless(vars.deb ?? vars.rpm), version, deb: vars.deb ?? deb, rpm: vars.rpm ?? rpm };
}
