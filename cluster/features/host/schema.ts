import { z } from 'zod';
import { suggestPkcs7Conversion } from '../../../kube/certificates/pem.ts';
import { encryptable } from '../../../kube/downloads/encryptable.ts';
import { proxyException } from '../../../kube/host/proxy.ts';
import { fields } from '../../../lib/index.ts';
import { chronySettings, hasSources, timezoneVar } from '../../../roles/chrony/internal.ts';
import { kernelModules } from '../../../roles/sysctl/internal.ts';
import { findPemProblem } from '../../core/fields.ts';

export const defaultPool = 'pool.ntp.org';
const { shape } = chronySettings;

/** Without a source, the host keeps its own. Settings that need konverge's chrony.conf get a public pool instead. */
function withDefaultSources(input: z.input<typeof chronySettings>): z.input<typeof chronySettings> {
  const { servers = [], pools = [], allow = [], keepSources, nts, extra } = input;
  if (keepSources === true || hasSources({ servers, pools, extra })) return input;
  const needsFile = keepSources === false || allow.length > 0 || nts === true || Boolean(extra);
  if (!needsFile) return { ...input, keepSources: true };
  const isListed = input.servers !== undefined || input.pools !== undefined;
  return isListed ? input : { ...input, pools: [defaultPool] };
}

export const chrony = z
  .strictObject({
    ...chronySettings.shape,
    servers: shape.servers.unwrap().optional().describe('NTP servers'),
    pools: shape.pools
      .unwrap()
      .optional()
      .describe(`NTP pools; without a source, allow, nts, extra and keepSources: false use ${defaultPool}`),
    keepSources: shape.keepSources.describe(
      "if the vars name no source, keep the host's time service and its configuration; default: true",
    ),
  })
  .transform(withDefaultSources)
  .pipe(chronySettings)
  .prefault({});

export const timezone = timezoneVar.default('unchanged').describe('time zone of the hosts, such as UTC');

const baseUrl = encryptable(fields.baseUrl);

export const proxy = z
  .strictObject({
    http: baseUrl.describe(
      'proxy URL for HTTP, such as http://proxy.example.internal:3128; may contain USER:PASSWORD@',
    ),
    https: baseUrl.optional().describe('proxy URL for HTTPS; default: the value of http'),
    except: z
      .array(proxyException)
      .default([])
      .describe('names, .domains, addresses and networks that bypass the proxy, in addition to those of the cluster'),
  })
  .optional()
  .describe('HTTP proxy for packages, downloads and images; cluster traffic bypasses it');

export const trustedCAs = z
  .string()
  .superRefine((text, context) => {
    const problem = findPemProblem(text);
    if (problem === undefined) return;
    const fix = suggestPkcs7Conversion(text) ?? 'paste the CA certificate in PEM format';
    context.addIssue({ code: 'custom', message: problem, params: { fix } });
  })
  .optional()
  .describe('additional trusted CA certificates (PEM) for mirrors, registries and the proxy');

/** The var holds this very array when it is not set, which tells the default from the same list in a vars file. */
const defaultKernelModules = kernelModules.parse(undefined);

/** Returns the kernel modules that the operator has listed. */
export const listedKernelModules = (vars: { readonly kernelModules: readonly string[] }): readonly string[] =>
  vars.kernelModules === defaultKernelModules ? [] : vars.kernelModules;

export const extraKernelModules = kernelModules
  .unwrap()
  .default(() => defaultKernelModules)
  .describe('kernel modules to load in addition to those a node requires; the default applies only to nodes');
