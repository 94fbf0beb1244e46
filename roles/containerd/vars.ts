import { z } from 'zod';
import { renamedVar } from '../../lib/compat/deprecation.ts';
import { artifact, fields, secretString } from '../../lib/index.ts';

const registry = z.strictObject({
  mirrors: z.array(fields.baseUrl).min(1).describe('tried in order, before the registry itself'),
  server: fields.baseUrl.optional().describe('URL of the registry, if it is not https://NAME'),
  overridePath: z.boolean().default(false).describe('the mirror URL already includes the API path'),
  user: fields.plainWord.optional().describe('user name for the mirrors and the registry; requires password'),
  password: secretString().optional(),
  skipVerify: z.boolean().default(false).describe('skip TLS verification for the mirrors'),
});

export const containerdSettings = z.strictObject({
  registries: z
    .record(fields.registryName, registry)
    .default({})
    .describe('mirrors by registry name, written to /etc/containerd/certs.d/NAME/hosts.toml'),
  restrictOomScoreAdj: z.boolean().default(false).describe('enable only on hosts that are containers themselves'),
  openFiles: z
    .int()
    .min(1024)
    .default(1_048_576)
    .describe('LimitNOFILE of containerd and its containers; not infinity, which makes some older software very slow'),
  extra: z
    .string()
    .default('')
    .describe('TOML appended to config.toml; must start with a [table] and must not repeat an existing one'),
});

export const containerdVars = containerdSettings.extend({
  version: fields.version('1.6.33').describe('version of `source`; determines the config.toml format'),
  source: artifact.describe('release archive containerd-VERSION-linux-ARCH.tar.gz'),
  proxy: z
    .strictObject({ http: fields.baseUrl, https: fields.baseUrl, except: z.array(z.string()) })
    .optional()
    .describe('HTTP proxy for image pulls, and the hosts that bypass it'),
  authorities: renamedVar(fields.sha256, 'authorities of role containerd', 'trustedCAsChecksum').optional(),
  trustedCAsChecksum: fields.sha256
    .optional()
    .describe('checksum of the extra trusted CAs; containerd reads them only at startup, so a change restarts it'),
  sandboxImage: fields.taggedImage.describe('pause image; must match the one that kubeadm uses'),
});

export type ContainerdVars = z.output<typeof containerdVars>;
export type RegistryVars = z.output<typeof registry>;
