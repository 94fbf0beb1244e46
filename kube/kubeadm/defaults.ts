import type { z } from 'zod';
import type { Context } from '../../lib/index.ts';
import { catalogueShape } from '../downloads/defaults.ts';
import { dnsImageOnMirror, resolveMirror } from '../downloads/mirrors.ts';
import type { SourceVars } from '../downloads/sources.ts';
import { defaultPodSubnet, defaultServiceSubnet } from '../subnet.ts';
import { findRunningVersion } from './running-version.ts';
import { type ClusterSettings, clusterShape } from './settings.ts';

/** The vars of `clusterShape` that a caller of kubeadm-init and kubeadm-join may omit. */
export const clusterDefaultsShape = {
  version: clusterShape.version.optional().describe('Kubernetes version; default: `kubernetes`'),
  podSubnet: clusterShape.podSubnet.default(defaultPodSubnet),
  serviceSubnet: clusterShape.serviceSubnet.default(defaultServiceSubnet),
  imageRepository: clusterShape.imageRepository
    .unwrap()
    .optional()
    .describe('registry of the Kubernetes images; default: that of `mirror`'),
  ...catalogueShape,
};

type Given = Pick<z.output<z.ZodObject<typeof clusterDefaultsShape>>, 'version' | 'imageRepository'> &
  Pick<ClusterSettings, 'dns'>;

export function resolveKubernetes(
  { version, imageRepository: given, dns }: Given,
  catalogue: SourceVars,
  isDefault: boolean,
) {
  const mirror = resolveMirror(catalogue);
  const imageRepository = given ?? mirror.imageRepository;
  return {
    version: version ?? catalogue.versions.kubernetes,
    ...(isDefault && version === undefined && { isDefaultVersion: true }),
    imageRepository,
    dns: imageRepository === mirror.imageRepository ? dnsImageOnMirror(mirror, dns) : dns,
  };
}

interface VersionVars extends Pick<ClusterSettings, 'version' | 'controlPlaneGroup'> {
  readonly isDefaultVersion?: boolean;
}

/** Returns the vars with the version of the running cluster in place of a default. */
export async function withRunningVersion<Vars extends VersionVars>(context: Context, vars: Vars): Promise<Vars> {
  if (vars.isDefaultVersion !== true) return vars;
  return { ...vars, version: (await findRunningVersion(context, vars.controlPlaneGroup)) ?? vars.version };
}
