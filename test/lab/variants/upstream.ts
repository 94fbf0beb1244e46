import type { HostEntry } from 'konverge';
import { mirror } from '../layout.ts';
import { variant } from './variant.ts';

/** The lab's mirror at its published ports, as the upstream for building bundles. */
const web = `http://127.0.0.1:${mirror.publishedPort}`;
const registry = `127.0.0.1:${mirror.publishedRegistryPort}`;

export const publishedMirror = {
  kubernetesPackages: `${web}/kubernetes/core:/stable:`,
  imageRepository: registry,
  calicoImages: `${registry}/calico`,
  releases: `${web}/github`,
  calicoManifests: `${web}/calico`,
};

const withPublishedMirror = (entry: HostEntry): HostEntry => ({
  ...entry,
  vars: { ...entry.vars, mirror: publishedMirror },
});

export const inventory = variant({
  mn01: withPublishedMirror,
  mn02: withPublishedMirror,
  mn03: withPublishedMirror,
  wn01: withPublishedMirror,
  wn02: withPublishedMirror,
});
