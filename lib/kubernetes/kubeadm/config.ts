import { stringify } from 'yaml';
import { memoize } from '../../internal.ts';
import { atLeast } from '../version.ts';
import type { ConfigApi, InitInput, JoinInput, KubeadmDocument } from './config-input.ts';
import { v1beta3 } from './config-v1beta3.ts';
import { v1beta4 } from './config-v1beta4.ts';

/** The newest version of kubeadm's configuration API that a kubeadm of this version reads. */
export function configApi(version: string): ConfigApi {
  return atLeast(version, '1.31') ? v1beta4 : v1beta3;
}

/** The file for `kubeadm init`, and for single phases of it. */
export function buildInitConfig(input: InitInput): string {
  // What holds a secret is made once, and not kept.
  const isSecret = input.token !== undefined || input.certificateKey !== undefined;
  return configApi(input.settings.version)
    .init(input)
    .map(isSecret ? textOf : sameText)
    .join('---\n');
}

/** The file for `kubeadm join`. */
export function buildJoinConfig(input: JoinInput): string {
  return textOf(configApi(input.settings.version).join(input));
}

// Go's YAML readers follow 1.1, where `no`, `on` and 0644 are not strings unless quoted.
const textOf = (document: KubeadmDocument): string => stringify(document, { version: '1.1', lineWidth: 0 });

const sameText = memoize(textOf, JSON.stringify);
