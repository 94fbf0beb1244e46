// Kubernetes tags its images of etcd like 3.6.5-0. The etcd project, whose images Kubespray uses, tags them like v3.6.5.

import type { EtcdPrerequisite } from './versions.ts';

/** The var `kubeadm.etcdImage`. */
export interface EtcdImage {
  readonly imageRepository?: string | undefined;
  readonly imageTag?: string | undefined;
}

const projectRepositories: readonly string[] = ['quay.io/coreos', 'gcr.io/etcd-development'];

/** Whether the repository is the etcd project's, or has its name on a mirror. */
export const hasProjectName = ({ imageRepository = '' }: EtcdImage): boolean =>
  /\/(?:coreos|etcd-development)$/.test(imageRepository);

const hasReleaseTag = ({ imageTag = '' }: EtcdImage): boolean => imageTag.startsWith('v');

/** Whether the etcd project built the image. */
export const isProjectImage = (image: EtcdImage): boolean => hasProjectName(image) && hasReleaseTag(image);

/** Whether the image has kubeadm's tag, or one of that form, in a repository that is known to have no such tags. */
export const isUnpublished = (image: EtcdImage): boolean =>
  projectRepositories.includes(image.imageRepository ?? '') && /^(?:\d|$)/.test(image.imageTag ?? '');

/** Returns the tag that an intermediate release has in the repository of `image`. */
export const intermediateTag = (image: EtcdImage, { release, imageTag }: EtcdPrerequisite): string =>
  isProjectImage(image) ? `v${release}` : imageTag;

/** Names the var to remove, so that kubeadm selects an image that exists. */
export const etcdPinSetting = (image: EtcdImage): string =>
  hasProjectName(image) ? 'kubeadm.etcdImage with both of its keys' : 'kubeadm.etcdImage.imageTag';
