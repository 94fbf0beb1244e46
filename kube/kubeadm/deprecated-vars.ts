import { z } from 'zod';
import { deprecatedVar } from '../../lib/core/deprecation.ts';
import { omitUndefined } from '../../lib/core/objects.ts';

const socket = z
  .string()
  .regex(/^unix:\/\/\/[^\s"\\]+$/, 'is not a socket such as unix:///run/containerd/containerd.sock');
const useDefault = 'delete it and run containerd on its default socket';

export const legacyCrictlVars = {
  socket: deprecatedVar(socket, 'the var socket of role crictl', useDefault).optional(),
};

export const legacyKubeadmVars = { criSocket: deprecatedVar(socket, 'the role var criSocket', useDefault).optional() };

const imageVar = (name: string) =>
  deprecatedVar(z.string(), `the role var etcd.${name}`, `write etcd.image.${name}`).optional();

export const legacyEtcdVars = { imageRepository: imageVar('imageRepository'), imageTag: imageVar('imageTag') };

interface Image {
  readonly imageRepository?: string | undefined;
  readonly imageTag?: string | undefined;
}

/** Moves `etcd.imageRepository` and `etcd.imageTag` into `etcd.image`, whose own values win. */
export function withEtcdImage<T extends Image & { readonly image: Image }>(etcd: T): T {
  const { imageRepository, imageTag } = etcd;
  return { ...etcd, image: { ...omitUndefined({ imageRepository, imageTag }), ...etcd.image } };
}
