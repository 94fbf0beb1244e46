// The files of a node that can hold its address. Those that only the vars determine are left to `site`.

import { isIPv6 } from 'node:net';
import { fileTextProbe } from '../../kube/api/record.ts';
import { otherStaticPodsProbe } from '../../kube/control-plane/other-static-pods.ts';
import { editedFiles } from '../../kube/host/edit-files.ts';
import { flagsFile, readFlag } from '../../kube/kubelet/files.ts';
import { controlPlaneManifests, kubeconfigFiles, kubeletConfig } from '../../kube/paths.ts';
import type { Context, HostView } from '../../lib/index.ts';

/** The flags come last, because they are the only record of the previous IPv6 address. */
const kubeletFiles = [kubeletConfig, '/etc/default/kubelet', '/etc/sysconfig/kubelet', flagsFile];

const replaceIPv4 = (from: string, to: string): string => `s/\\b${from.replaceAll('.', '[.]')}\\b/${to}/g`;

/** A word boundary is not enough, because fd00::1 is the start of fd00::1:2. */
const replaceIPv6 = (from: string, to: string): string =>
  `s/\\(^\\|[^0-9a-f:]\\)${from}\\($\\|[^0-9a-f:]\\)/\\1${to}\\2/gI`;

/**
 * Replaces the node's previous addresses, of which `from` is the IPv4 one. If a flag must keep it, such as the URL of an OIDC
 * issuer, `site` restores it from the vars.
 */
export async function replaceAddressInFiles(
  { read, ensure }: Pick<Context, 'read' | 'ensure'>,
  from: string,
  { address, ipv6Address }: Pick<HostView, 'address' | 'ipv6Address'>,
): Promise<void> {
  const fromIPv6 = readFlag(await read(fileTextProbe(flagsFile)), 'node-ip')
    ?.split(',')
    .find(isIPv6);
  const expressions = [
    replaceIPv4(from, address),
    ...(fromIPv6 === undefined || ipv6Address === undefined ? [] : [replaceIPv6(fromIPv6, ipv6Address)]),
  ];
  const otherManifests = (await read(otherStaticPodsProbe)).map(({ path }) => path);
  const paths = [...kubeconfigFiles, ...controlPlaneManifests, ...otherManifests, ...kubeletFiles];
  await ensure(editedFiles('kubeconfigs and manifests', `replace ${from}`, paths, expressions.join(';')));
}
