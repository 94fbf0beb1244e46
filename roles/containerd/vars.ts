import { z } from 'zod';
import { proxySchema } from '../../kube/host/proxy.ts';
import { artifact, fields, secretString } from '../../lib/index.ts';
import { renamedVar } from '../../lib/internal.ts';
import { dataRoot } from './config.ts';
import { unitShape } from './unit-vars.ts';

/** HTTP Basic authentication ends the user name at the first colon (RFC 7617). Harbor's robot accounts contain `$`. */
const user = fields.pattern(/^[^:\p{Cc}]+$/u, 'is empty, or contains a colon or a control character', 'puller');

const login = z.strictObject({
  user: user.describe('user name'),
  password: secretString().describe('password or access token'),
});

const registry = z.strictObject({
  mirrors: z
    .array(fields.baseUrl)
    .optional()
    .describe('tried in order, before the registry itself; default: the mirrors of _default'),
  server: fields.baseUrl.optional().describe('URL of the registry, if it is not https://NAME'),
  overridePath: z.boolean().default(false).describe('the mirror URL already includes the API path'),
  user: z
    .union([fields.plainWord, user])
    .optional()
    .describe('user name for the registry and every mirror listed here; use logins to limit it to one address'),
  password: secretString().optional().describe('password of user'),
  skipVerify: z
    .boolean()
    .default(false)
    .describe('skip TLS verification for the mirrors, or for the registry if it lists none'),
});

export const containerdSettings = z.strictObject({
  registries: z
    .record(fields.registryName, registry)
    .default({})
    .describe('mirrors by registry name, written to /etc/containerd/certs.d/NAME/hosts.toml'),
  logins: z
    .record(fields.registryName, login)
    .optional()
    .describe('credentials by HOST[:PORT] of a registry or mirror; each is sent only to that address'),
  root: dataRoot
    .optional()
    .describe('directory for images and containers; default: /var/lib/containerd; cannot change while containers run'),
  restrictOomScoreAdj: z.boolean().default(false).describe('enable only on hosts that are containers themselves'),
  openFiles: z
    .int()
    .min(1024)
    .default(1_048_576)
    .describe('LimitNOFILE of containerd and its containers; not infinity, which makes some older software very slow'),
  ...unitShape,
  extra: z.string().default('').describe('TOML that is merged into config.toml; its keys override those of the role'),
});

export const containerdVars = containerdSettings.extend({
  version: fields.version('1.6.33').describe('version of `source`; determines the config.toml format'),
  source: artifact.describe('release archive containerd-VERSION-linux-ARCH.tar.gz'),
  proxy: proxySchema.optional().describe('HTTP proxy for image pulls, and the hosts that bypass it'),
  authorities: renamedVar(fields.sha256, 'authorities of role containerd', 'trustedCAsChecksum').optional(),
  trustedCAsChecksum: fields.sha256
    .optional()
    .describe('checksum of the extra trusted CAs; containerd reads them only at startup, so a change restarts it'),
  sandboxImage: fields.taggedImage.describe('pause image; must match the one that kubeadm uses'),
});

export type ContainerdSettings = z.output<typeof containerdSettings>;
export type ContainerdVars = z.output<typeof containerdVars>;
export type RegistryVars = z.output<typeof registry>;
export type Login = z.output<typeof login>;

/** Packages that install a second containerd. */
export const conflictingPackages: readonly string[] = ['containerd', 'containerd.io', 'docker.io', 'docker-ce'];
