import { z } from 'zod';
import { isRemoteKustomization } from '../../kube/addons/kustomization-inputs.ts';
import { protectedData } from '../../kube/addons/types.ts';
import { type Diagnostic, fields, secretString } from '../../lib/index.ts';
import { freeFormValues } from '../../lib/internal.ts';
import { encryptable } from '../schema/url.ts';

/** An RFC 1123 label, at most as long as the name of a Helm release. */
export const addonName = fields.pattern(
  /^[a-z0-9](?:[-a-z0-9]{0,51}[a-z0-9])?$/,
  'must be at most 53 lower-case letters, digits and -',
  'my-app',
);

const namespace = fields.pattern(/^[a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?$/, 'is not a valid namespace', 'my-app');

const pathOrUrl = encryptable(z.string().min(1));

export const addonValues = freeFormValues;

/** An exact version. A range would select different charts on different days. */
export const addonVersion = fields.pattern(/^v?\d+\.\d+\.\d+(?:[-+][\w.+-]+)?$/, 'is not an exact version', "'1.2.3'");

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
export function checkSource(settings: AddonSettings): Diagnostic | undefined {
  const { chart, manifest, kustomization, sha256 } = settings;
  if ([chart, manifest, kustomization].filter((source) => source !== undefined).length > 1)
    return { message: 'has more than one of chart, manifest and kustomization', fix: 'make each its own add-on' };
  if (chart !== undefined) return checkChart(chart, settings);
  const manifests = listManifests(settings);
  if (manifests.some((file) => /^[a-z]+:\/\//i.test(file) && !isHttp(file)))
    return { message: 'has a manifest URL that is not http or https', fix: 'use an http(s) URL or a path' };
  const remote = manifests.filter(isHttp).length + Number(isRemoteKustomization(kustomization ?? ''));
  return sha256 === undefined || remote === 1 || !hasSource(settings)
    ? undefined
    : { message: 'has a sha256, which needs exactly one URL', fix: 'remove it; npx konverge lock pins every URL' };
}

function checkChart(chart: string, { repository, version, sha256 }: AddonSettings): Diagnostic | undefined {
  const isOci = chart.startsWith('oci://');
  if (repository !== undefined && !/^(?:https?|oci):\/\/[^/\s]\S*$/.test(repository))
    return { message: 'has a repository that is not a URL', fix: 'use an http(s):// or oci:// URL' };
  if (repository !== undefined && !/^[\w][\w.-]*$/.test(chart))
    return { message: 'has a repository, so chart must be only a name', fix: 'write chart: NAME, without REPO/' };
  if (isOci && !/^oci:\/\/[^/\s]+\/(?:\S+\/)?[\w.-]+$/.test(chart))
    return { message: 'has an invalid OCI reference', fix: 'write chart: oci://HOST/PATH/NAME, and set version' };
  if (isOci || repository !== undefined)
    return version === undefined ? { message: 'has no version', fix: 'set the version of the chart' } : undefined;
  if (version !== undefined)
    return { message: 'has a version, but no repository', fix: 'set repository; a URL or path needs no version' };
  return sha256 === undefined || isHttp(chart)
    ? undefined
    : { message: 'has a sha256, but its chart is in the project', fix: 'remove sha256' };
}
