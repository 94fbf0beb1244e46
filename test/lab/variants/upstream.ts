import type { HostEntry } from 'konverge';
import { mirror } from '../layout.ts';
import { variant } from './variant.ts';

/** The lab's mirror under the addresses of this machine: what a bundle is made from, in place of the internet. */
const web = `http://127.0.0.1:${mirror.publishedPort}`;
const registry = `127.0.0.1:${mirror.publishedRegistryPort}`;

export const publishedMirror = {
  kubernetesPackages: `${web}/kubernetes/core:/stable:`,
  imageRepository: registry,
  calicoImages: `${registry}/calico`,
  releases: `${web}/github`,
  calicoManifests: `${web}/calico`,
};

const fromHere = (entry: HostEntry): HostEntry => ({ ...entry, vars: { ...entry.vars, mirror: publishedMirror } });

export const inventory = variant({ mn01: fromHere, mn02: fromHere, mn03: fromHere, wn01: fromHere, wn02: fromHere });
