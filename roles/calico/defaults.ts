import type { z } from 'zod';
import { type CalicoVars, calicoVars } from '../../kube/calico/vars.ts';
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
import {
  calicoManifestName,
  calicoRegistries,
  findCalicoManifest,
  type SourceVars,
} from '../../kube/downloads/sources.ts';
import { listReleasePlugins } from '../../kube/network/cni-plugins.ts';
import { defaultPodSubnet } from '../../kube/subnet.ts';
import type { Context } from '../../lib/index.ts';
import { withVariant } from './deprecated.ts';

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

export interface ParsedVars extends CalicoVars {
  /** Set if the caller has chosen no release. */
  readonly defaults?: { readonly given: GivenVars; readonly catalogue: SourceVars };
}

type GivenVars = Omit<z.output<typeof input>, keyof typeof catalogueKeys>;

export const calicoInput = input.transform(
  fromCatalogue(
    (given, catalogue): ParsedVars => ({
      ...complete(given, catalogue),
      ...(given.version === undefined && { defaults: { given, catalogue } }),
    }),
  ),
);

/** Returns the vars with the release to install, like `chooseRelease`. */
export async function chooseCalico(context: Context, { defaults, ...vars }: ParsedVars): Promise<CalicoVars> {
  if (defaults === undefined) return vars;
  const chosen = await chooseCatalogue('calico', context, defaults.catalogue);
  return { refuseDowngrade: true, ...(chosen === undefined ? vars : complete(defaults.given, chosen)) };
}

function complete(vars: GivenVars, catalogue: SourceVars): CalicoVars {
  const version = resolveVersion('calico', vars, catalogue);
  const release = { ...withVersion(catalogue, 'calico', version), calico: vars };
  const source = vars.source ?? findCalicoManifest(release);
  if (source === undefined) throw unknownVersion(`${calicoManifestName(release)}-${version}`, "'SHA256'");
  // A caller with its own source keeps the defaults of `calicoVars`: other values would restart its Calico.
  const hasSource = vars.source !== undefined;
  const registries =
    hasSource && usesUpstreamCalico(catalogue)
      ? { imageRegistry: shape.imageRegistry.parse(undefined) }
      : calicoRegistries(release);
  return withVariant({
    ...(vars.imageRegistry === undefined && registries),
    ...vars,
    version,
    source,
    imageRegistry: vars.imageRegistry ?? registries.imageRegistry,
    hostPlugins: vars.hostPlugins ?? (hasSource ? [] : [...listReleasePlugins(catalogue.versions.cniPlugins)]),
  });
}
