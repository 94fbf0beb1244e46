import { z } from 'zod';
import { fields } from '../../lib/index.ts';

const printable = /^[\x20-\x7e]+$/;

const value = z.union([z.number(), z.string()]).superRefine((given, context) => {
  const text = String(given);
  if (printable.test(text) && text.trim() === text) return;
  const odd = text.match(/[^\x20-\x7e]/)?.[0];
  const message = odd === undefined ? `'${text}' is empty or has blanks around it` : `'${text}' holds '${odd}'`;
  // sysctl takes 524288 and drops the rest without a word; every later comparison of the texts then fails.
  context.addIssue({ code: 'custom', message, params: { fix: 'write a number, or words of plain ASCII' } });
});

export const kernelModules = z
  .array(fields.kernelModuleName)
  .default(['overlay', 'br_netfilter', 'nf_conntrack'])
  .describe('kernel modules, loaded now and at each boot');

export const kernelSettings = z
  .record(
    fields.pattern(/^[\w-]+(?:[./][\w*-]+)+$/, 'is not the name of a kernel setting', 'net.ipv4.ip_forward'),
    value,
  )
  .default({})
  .describe('kernel settings by their dotted names; a list of numbers is one text');

export const networkManager = z
  .enum(['unmanaged', 'leave'])
  .default('unmanaged')
  .describe("unmanaged: where NetworkManager runs, it is told to leave the cluster network's interfaces alone");

export const sysctlVars = z.strictObject({ modules: kernelModules, settings: kernelSettings, networkManager });

export type SysctlVars = z.output<typeof sysctlVars>;
