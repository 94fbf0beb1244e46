import { z } from 'zod';
import { isRemoteKustomization } from '../../../kube/addons/kustomization-inputs.ts';
import { protectedData } from '../../../kube/addons/types.ts';
import { encryptable } from '../../../kube/downloads/encryptable.ts';
import { fields, type Problem, secretString } from '../../../lib/index.ts';
import { freeFormValues } from '../../../lib/internal.ts';
import { error } from '../../core/problems.ts';

/** An RFC 1123 label, at most as long as the name of a Helm release. */
export const addonName = fields.pattern(
  /^[a-z0-9](?:[-a-z0-9]{0,51}[a-z0-9])?$/,
  'must be at most 53 lower-case letters, digits and -',
  'my-app',
);

const namespace = fields.pattern(/^[a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?$/, 'is not a valid namespace', 'my-app');

const pathOrUrl = encryptable(z.string().min(1));

const addonValues = freeFormValues;

/** An exact version. A range would select different charts on different days. */
const addonVersion = fields.pattern(/^v?\d+\.\d+\.\d+(?:[-+][\w.+-]+)?$/, 'is not an exact version', "'1.2.3'");

/** The settings of a Helm release. */
export const chartFields = {
  chart: pathOrUrl
    .optional()
    .describe('name of a chart in repository, oci:// reference, URL of a .tgz, or path of a folder or .tgz'),
  repository: pathOrUrl.optional().describe('URL of the chart repository'),
  version: addonVersion.optional().describe('version of the chart or preset'),
  sha256: fields.sha256.optional().describe('checksum of a remote source; default: the one in the lock file'),
  login: z
    .strictObject({ user: z.string().min(1), password: secretString() })
    .optional()
    .describe('credentials for the repository or registry of the chart'),
  plainHttp: z.boolean().optional().describe('the OCI registry has no TLS'),
  release: addonName.optional().describe('name of the Helm release; default: the name of the add-on'),
  namespace: namespace
    .optional()
    .describe('namespace of the release, by default the name of the add-on; or of the objects that name none'),
  values: addonValues.optional().describe('values of the chart; they may be encrypted'),
  adopt: z.boolean().optional().describe('take over a release or objects that konverge did not install'),
  skipCrds: z.boolean().optional().describe("leave out the chart's crds/ folder"),
  apiVersions: z
    .array(fields.pattern(/^[\w.-]+(?:\/\w+){1,2}$/, 'is not an API version', 'monitoring.coreos.com/v1'))
    .optional()
    .describe('APIs that bundle assumes when it renders the chart, besides those that earlier add-ons install'),
};

/** In the order of a run. */
export const addonStages = ['beforeNetwork', 'beforeNetworkReady', 'afterNetworkReady'] as const;

export type AddonStage = (typeof addonStages)[number];

export const addonFields = {
  ...chartFields,
  manifest: z
    .union([pathOrUrl, z.array(pathOrUrl).min(1)])
    .optional()
    .describe('URL or path of a manifest, path of a folder of manifests, or a list of these'),
  kustomization: pathOrUrl.optional().describe('path or URL of a kustomization'),
  objects: z.array(addonValues).optional().describe('Kubernetes objects to apply after the source'),
  preset: z.boolean().optional().describe('use the preset of this name with the source given here'),
  after: z.array(addonName).optional().describe('add-ons to install before this one'),
  stage: z
    .enum(addonStages)
    .optional()
    .describe('install it before the network plugin, or before or after the wait for the pod network; default: after'),
  wait: z
    .boolean()
    .optional()
    .describe('wait until the workloads are ready; default: true, unless in an earlier stage'),
  timeout: fields.seconds.optional().describe('seconds to wait; default: 300'),
  state: z.enum(['present', 'absent']).optional().describe('absent removes the add-on'),
  delete: z.array(z.enum(protectedData)).optional().describe('what state: absent deletes as well'),
};

/** The settings of one add-on. A preset may have further fields. */
export type AddonSettings = Readonly<z.output<z.ZodObject<typeof addonFields>>>;

export const defaultTimeout = 300;

export const isHttp = (location: string): boolean => /^https?:\/\//.test(location);

export const listManifests = ({ manifest = [] }: AddonSettings): readonly string[] => [manifest].flat();

export const hasSource = ({ chart, manifest, kustomization }: AddonSettings): boolean =>
  chart !== undefined || manifest !== undefined || kustomization !== undefined;

/** Returns the first problem with the source that the settings name. */
export function checkSource(settings: AddonSettings): Problem | undefined {
  const { chart, manifest, kustomization, sha256 } = settings;
  if ([chart, manifest, kustomization].filter((source) => source !== undefined).length > 1)
    return error('has more than one of chart, manifest and kustomization', 'make each its own add-on');
  if (chart !== undefined) return checkChart(chart, settings);
  const manifests = listManifests(settings);
  if (manifests.some((file) => /^[a-z]+:\/\//i.test(file) && !isHttp(file)))
    return error('has a manifest URL that is not http or https', 'use an http(s) URL or a path');
  const remote = manifests.filter(isHttp).length + Number(isRemoteKustomization(kustomization ?? ''));
  return sha256 === undefined || remote === 1 || !hasSource(settings)
    ? undefined
    : error('has a sha256, which needs exactly one URL', 'remove it; npx konverge lock pins every URL');
}

function checkChart(chart: string, { repository, version, sha256 }: AddonSettings): Problem | undefined {
  const isOci = chart.startsWith('oci://');
  if (repository !== undefined && !/^(?:https?|oci):\/\/[^/\s]\S*$/.test(repository))
    return error('has a repository that is not a URL', 'use an http(s):// or oci:// URL');
  if (repository !== undefined && !/^[\w][\w.-]*$/.test(chart))
    return error('has a repository, so chart must be only a name', 'write chart: NAME, without REPO/');
  if (isOci && !/^oci:\/\/[^/\s]+\/(?:\S+\/)?[\w.-]+$/.test(chart))
    return error('has an invalid OCI reference', 'write chart: oci://HOST/PATH/NAME, and set version');
  if (isOci || repository !== undefined)
    return version === undefined ? error('has no version', 'set the version of the chart') : undefined;
  if (version !== undefined)
    return error('has a version, but no repository', 'set repository; a URL or path needs no version');
  return sha256 === undefined || isHttp(chart)
    ? undefined
    : error('has a sha256, but its chart is in the project', 'remove sha256');
}
