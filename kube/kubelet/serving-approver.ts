// The program with which a control-plane node approves kubelet serving certificates without the controller.

import { lines, type Script, sh } from '../../lib/index.ts';
import { expandedAddress, shellFile } from '../../lib/internal.ts';
import type { ApiServer } from '../api/kubectl.ts';
import { adminConf } from '../paths.ts';
import { defineHelpers } from './serving-approval.ts';
import type { NodeIdentity } from './serving-requests.ts';

const defineApprover = shellFile(new URL('./serving-approver.sh', import.meta.url));

/** The tags of GeneralName: RFC 5280, 4.2.1.6. */
const tags = { dns: 0x82, ip: 0x87 } as const;

/** Returns a GeneralName in DER, as openssl prints it. A name has at most 253 bytes. */
function encodeName(tag: number, content: Buffer): string {
  const length = content.length < 0x80 ? [content.length] : [0x81, content.length];
  return Buffer.from([tag, ...length, ...content])
    .toString('hex')
    .toUpperCase();
}

function toBytes(address: string): Buffer {
  if (!address.includes(':')) return Buffer.from(address.split('.').map(Number));
  const groups = expandedAddress(address).split(':');
  return Buffer.from(groups.map((group) => group.padStart(4, '0')).join(''), 'hex');
}

const encodeOwnNames = ({ name, address, ipv6Address }: NodeIdentity): readonly string[] => [
  encodeName(tags.dns, Buffer.from(name)),
  ...[address, ipv6Address].filter((ip) => ip !== undefined).map((ip) => encodeName(tags.ip, toBytes(ip))),
];

/** Approves a request only if it comes from one of `nodes`, and has nothing but that node's name and addresses. */
export const approverScript = (nodes: readonly NodeIdentity[], api: ApiServer): Script => sh`#!/bin/sh
# Managed by konverge. Local changes are overwritten.
[ -f ${adminConf} ] || exit 0
${defineHelpers(api)}
${defineApprover()}
own_names() {
  case $1 in
${lines(...nodes.map((node) => sh`    ${node.name}) echo ${encodeOwnNames(node)} ;;`))}
  esac
}
approve_own_requests
`;
