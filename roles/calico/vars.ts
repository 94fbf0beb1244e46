import type { z } from 'zod';
import { type CalicoInput, calicoVars, defaultTyphaReplicas } from '../../kube/calico/vars.ts';
import {
  type catalogueKeys,
  fromCatalogue,
  releaseShape,
  resolveVersion,
  unknownVersion,
  withVersion,
} from '../../kube/downloads/defaults.ts';
import { usesUpstreamCalico } from '../../kube/downloads/mirrors.ts';
import { chooseCatalogue } from '../../kube/downloads/release.ts';
import { noteSecurityFault } from '../../kube/downloads/security-note.ts';
import {
  calicoManifestName,
  calicoRegistries,
  findCalicoManifest,
  type SourceVars,
} from '../../kube/downloads/sources.ts';
import { listReleasePlugins } from '../../kube/network/cni-plugins.ts';
import { defaultPodSubnet } from '../../kube/subnet.ts';
import type { Context, Diagnostic, HostView } from '../../lib/index.ts';
import { problemIf } from '../../lib/internal.ts';

const { shape } = calicoVars;

const input = calicoVars.extend({
  ...releaseShape('3.28.0', shape.source),
  imageRegistry: shape.imageRegistry
    .unwrap()
    .optional()
    .describe('image prefix, the part before /node:v3.28.0; default: that of `mirror`'),
  podSubnet: shape.podSubnet.default(defaultPodSubnet),
  hostPlugins: shape.hostPlugins
    .unwrap()
    .optional()
    .describe(
      'plugins in /opt/cni/bin that Calico must not overwrite; default: the standard ones, or none with `source`',
    ),
});

export interface ParsedVars extends CalicoInput {
  /** Set if the caller has chosen no release. */
  readonly defaults?: { readonly given: GivenVars; readonly catalogue: SourceVars };
}

type GivenVars = Omit<z.output<typeof input>, keyof typeof catalogueKeys>;

/** The vars that the role accepts. Add a var in kube/calico/vars.ts; this schema only derives the omitted ones. */
export const calicoInput = input.transform(
  fromCatalogue(
    (given, catalogue): ParsedVars => ({
      ...complete(given, catalogue),
      ...(given.version === undefined && { defaults: { given, catalogue } }),
    }),
  ),
);

/** Returns the vars with the release to install, which may be the one that the cluster runs, and notes its security faults. */
export async function chooseCalico(context: Context, { defaults, ...vars }: ParsedVars): Promise<CalicoInput> {
  const chosen = defaults && (await chooseCatalogue('calico', context, defaults.catalogue));
  const release = defaults === undefined || chosen === undefined ? vars : complete(defaults.given, chosen);
  noteSecurityFault(context, 'calico', { version: release.version, isRoleDefault: defaults !== undefined });

  return defaults === undefined ? release : { refuseDowngrade: true, ...release };
}

export const hasOwnReplicas = (vars: Pick<CalicoInput, 'noteCappedReplicas' | 'typhaReplicas'>): boolean =>
  vars.noteCappedReplicas ?? vars.typhaReplicas !== defaultTyphaReplicas;

function complete(vars: GivenVars, catalogue: SourceVars): CalicoInput {
  const version = resolveVersion('calico', vars, catalogue);
  const release = { ...withVersion(catalogue, 'calico', version), calico: vars };
  const source = vars.source ?? findCalicoManifest(release);
  if (source === undefined) throw unknownVersion(`${calicoManifestName(release)}-${version}`, "'SHA256'");

  // With its own manifest, a caller gets the upstream images unless the mirror has a registry, and all of Calico's plugins.
  const hasOwnSource = vars.source !== undefined;
  const registries =
    hasOwnSource && usesUpstreamCalico(catalogue)
      ? { imageRegistry: shape.imageRegistry.parse(undefined) }
      : calicoRegistries(release);

  return {
    ...(vars.imageRegistry === undefined && registries),
    ...vars,
    ...(vars.variant === undefined && hasOwnReplicas(vars) && { variant: 'typha' }),
    version,
    source,
    imageRegistry: vars.imageRegistry ?? registries.imageRegistry,
    hostPlugins: vars.hostPlugins ?? (hasOwnSource ? [] : [...listReleasePlugins(catalogue.versions.cniPlugins)]),
  };
}

export function checkVars(vars: CalicoInput, _host: HostView, inventory: readonly HostView[]): readonly Diagnostic[] {
  const { source, variant, encapsulation, mode, typhaReplicas } = vars;

  return [
    ...source.urls
      .filter((url) => /\/(master|main|blob)\//.test(url))
      .map((url) => ({
        message: `source.urls: ${url} points to a branch or a web page`,
        fix: 'use the raw file of a release tag',
      })),
    ...problemIf(encapsulation === 'vxlan' && mode === 'Never', {
      message: 'mode Never requires BGP routing, which is disabled with vxlan',
      fix: 'use mode Always or CrossSubnet',
    }),
    ...problemIf(variant === 'typha' && typhaReplicas > Math.max(inventory.length, defaultTyphaReplicas), {
      message: `typhaReplicas is ${typhaReplicas}, but each replica needs its own host`,
      fix: `set it to ${inventory.length} or less`,
    }),
  ];
}
