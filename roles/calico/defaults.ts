import { type CalicoVars, calicoVars } from '../../kube/calico/vars.ts';
import {
  fromCatalogue,
  releaseShape,
  resolveVersion,
  unknownVersion,
  withVersion,
} from '../../kube/downloads/defaults.ts';
import { usesUpstreamCalico } from '../../kube/downloads/mirrors.ts';
import { calicoManifestName, calicoRegistries, findCalicoManifest } from '../../kube/downloads/sources.ts';
import { listReleasePlugins } from '../../kube/network/cni-plugins.ts';
import { defaultPodSubnet } from '../../kube/subnet.ts';
import { withVariant } from './deprecated.ts';

const { shape } = calicoVars;

export const calicoInput = calicoVars
  .extend({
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
  })
  .transform(
    fromCatalogue((vars, catalogue): CalicoVars => {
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
    }),
  );
