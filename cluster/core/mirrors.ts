// The download vars that only a cluster has, beside those that it shares with single roles.

import { z } from 'zod';
import { encryptable } from '../../kube/downloads/encryptable.ts';
import { fields } from '../../lib/index.ts';

export * from '../../kube/downloads/mirrors.ts';

export const kubernetesKeyUrl = encryptable(
  fields.pattern(
    /^(?:https?|file):\/\/\S+$/,
    'is not an http, https or file URL',
    'https://pkgs.k8s.io/core:/stable:/v1.36/deb/Release.key',
  ),
)
  .optional()
  .describe("URL of the key that signs the Kubernetes packages; default: the repository's own");

const imageReference = fields.pattern(
  /^[a-z0-9][\w.-]*(?::\d+(?=\/))?(?:\/[\w.-]+)*(?::\w[\w.-]*)?(?:@sha256:[0-9a-f]{64})?$/,
  'is not an image reference',
  'quay.io/ceph/ceph:v19.2.3',
);

export const bundle = z
  .strictObject({
    images: z
      .array(imageReference)
      .optional()
      .describe(
        'more images for the offline bundle, such as those that only an operator names; no node pulls them in advance',
      ),
    skipImages: z
      .array(z.string().min(1))
      .optional()
      .describe(
        'images to leave out of the offline bundle: full names with registry and tag, in which * matches any text',
      ),
    clients: z
      .array(fields.network)
      .optional()
      .describe(
        "networks that may download from the bundle's mirror, beside those of the hosts, such as that of a NAT gateway",
      ),
  })
  .optional();
