import { z } from 'zod';
import { fields } from '../../lib/index.ts';

const printable = /^[\x20-\x7e]+$/;

const value = z.union([z.number(), z.string()]).superRefine((input, context) => {
  const text = String(input);
  if (printable.test(text) && text.trim() === text) return;
  const invalid = text.match(/[^\x20-\x7e]/)?.[0];
  const message =
    invalid === undefined
      ? `'${text}' is empty or has leading or trailing whitespace`
      : `'${text}' contains the invalid character '${invalid}'`;
  // The kernel would parse the leading digits and silently drop the rest, so the value would never match.
  context.addIssue({ code: 'custom', message, params: { fix: 'use a number or printable ASCII text' } });
});

export const kernelModules = z
  .array(fields.kernelModuleName)
  .default(['overlay', 'br_netfilter', 'nf_conntrack'])
  .describe('kernel modules to load now and at boot');

export const kernelSettings = z
  .record(fields.pattern(/^[\w-]+(?:[./][\w*-]+)+$/, 'is not a valid sysctl name', 'net.ipv4.ip_forward'), value)
  .default({})
  .describe('sysctls by dotted name; write a list of numbers as one string');

export const networkManager = z
  .enum(['unmanaged', 'leave'])
  .default('unmanaged')
  .describe('unmanaged: make NetworkManager, if installed, ignore the interfaces of the pod network');

export const sysctlVars = z.strictObject({
  modules: kernelModules,
  settings: kernelSettings,
  networkManager,
  interfaces: z
    .array(fields.pattern(/^[\w.*-]+$/, 'is not an interface pattern', 'cilium_*'))
    .optional()
    .describe("interfaces that NetworkManager must ignore besides Calico's"),
  keepForeignRoutes: z
    .boolean()
    .optional()
    .describe('make systemd-networkd, if it runs, keep the routes and routing rules of other programs'),
  keepRouterAdvertisements: z
    .boolean()
    .optional()
    .describe('keep accepting IPv6 router advertisements although settings enable forwarding'),
});

export type SysctlVars = z.output<typeof sysctlVars>;
