import { z } from 'zod';
import { fields } from '../../lib/index.ts';

const key = z.strictObject({
  url: z.string().describe("URL of the repository's signing key, armored or binary"),
  sha256: fields.sha256.optional().describe('checksum of the key; without it, the key is trusted on first use'),
});

export const kubePackagesVars = z.strictObject({
  version: fields.version('1.29.6').describe('version of kubeadm, kubelet and kubectl'),
  deb: z
    .strictObject({ uri: z.string(), suite: z.string(), components: z.array(z.string()).default([]), key })
    .describe('signed apt repository'),
  rpm: z.strictObject({ baseurl: z.string(), key }).describe('signed dnf repository'),
  upgrade: z.boolean().default(false).describe('allow changing the version on a node that has already joined'),
});

export type KubePackagesVars = z.output<typeof kubePackagesVars>;
