import { z } from 'zod';
import { suggestPkcs7Conversion } from '../../../kube/certificates/pem.ts';
import { encryptable } from '../../../kube/downloads/encryptable.ts';
import { proxyException } from '../../../kube/host/proxy.ts';
import { fields } from '../../../lib/index.ts';
import { chronySettings, hasSources, timezoneVar } from '../../../roles/chrony/internal.ts';
import { kernelModules } from '../../../roles/sysctl/internal.ts';
import { findPemProblem } from '../../core/fields.ts';

const defaultPool = 'pool.ntp.org';
const { servers, pools } = chronySettings.shape;

/** The role's settings, with a public pool if the operator names no source. */
export const chrony = z
  .strictObject({
    ...chronySettings.shape,
    servers: servers.unwrap().optional().describe('NTP servers'),
    pools: pools
      .unwrap()
      .optional()
      .describe(`NTP pools; default: ${defaultPool}, unless servers or keepSources is set`),
  })
  .transform((input): z.input<typeof chronySettings> => {
    const isListed = input.servers !== undefined || input.pools !== undefined;
    const hasSource = isListed || input.keepSources === true || hasSources({ ...input, servers: [], pools: [] });
    return hasSource ? input : { ...input, pools: [defaultPool] };
  })
  .pipe(chronySettings)
  .prefault({});

export const timezone = timezoneVar.default('UTC').describe('time zone of the hosts, or unchanged');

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
