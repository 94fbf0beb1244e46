import { z } from 'zod';
import { formatCount } from '../../lib/internal.ts';

/** An entry of etcd's member list, with its result from `endpoint health`. */
export interface EtcdMember {
  /** Hex, as etcdctl expects it. */
  readonly id: string;
  /** Empty if the member was added but has never started. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly learner: boolean;
  readonly healthy: boolean;
}

const memberListSchema = z.object({
  members: z.array(
    z.object({
      ID: z.string(),
      name: z.string().default(''),
      peerURLs: z.array(z.string()).default([]),
      clientURLs: z.array(z.string()).default([]),
      isLearner: z.boolean().default(false),
    }),
  ),
});
const healthSchema = z.array(z.object({ endpoint: z.string(), health: z.boolean() }));

/**
 * Parses `etcdctl member list -w json` and `etcdctl endpoint health --cluster -w json`; the latter may be empty.
 * @throws ZodError or SyntaxError on any other output
 */
export function parseMembers(members: string, endpoints: string): readonly EtcdMember[] {
  const healthyUrls = new Set(
    (endpoints.trim() === '' ? [] : healthSchema.parse(JSON.parse(endpoints)))
      .filter((result) => result.health)
      .map((result) => result.endpoint),
  );
  return memberListSchema.parse(parseEtcdJson(members)).members.map((member) => ({
    id: BigInt(member.ID).toString(16),
    name: member.name,
    peerUrls: member.peerURLs,
    clientUrls: member.clientURLs,
    learner: member.isLearner,
    healthy: member.clientURLs.some((url) => healthyUrls.has(url)),
  }));
}

/** Parses IDs as strings, because JSON.parse would round these 64-bit numbers. */
export function parseEtcdJson(text: string): unknown {
  return JSON.parse(text.replaceAll(/("(?:[a-z_]*id|leader)"\s*:\s*)(\d+)/gi, '$1"$2"'));
}

export const quorumSize = (voters: number): number => Math.floor(voters / 2) + 1;

export interface RemovalCheck {
  readonly allowed: boolean;
  /** The number of voting members after the removal. */
  readonly left: number;
  /** The quorum calculation, for messages. */
  readonly sum: string;
}

/**
 * Checks whether a member can be removed. The removal needs a quorum, in which a healthy member still votes, and the
 * remaining healthy members must form a quorum afterwards.
 */
export function checkMemberRemoval(members: readonly EtcdMember[], member: EtcdMember): RemovalCheck {
  const others = members.filter((other) => other.id !== member.id && !other.learner);
  const voters = members.filter((other) => !other.learner).length;
  const healthy = others.filter((other) => other.healthy).length;
  const before = quorumSize(member.learner ? others.length : voters);
  const after = quorumSize(others.length);
  const votes = healthy + (member.healthy && !member.learner ? 1 : 0);
  const summary =
    `${formatCount(voters, 'voting member')}, ${healthy} healthy without ${describeMember(member)}; ` +
    `quorum is ${before} now and ${after} of ${others.length} after the removal`;
  return { allowed: others.length > 0 && votes >= before && healthy >= after, left: others.length, sum: summary };
}

export const describeMember = (member: EtcdMember): string =>
  member.name || `the member at ${member.peerUrls.join(', ')}`;

export const etcdPeerUrl = (address: string): string => `https://${address}:2380`;

export const clientUrl = (address: string): string => `https://${address}:2379`;

/** Returns the value of `--initial-cluster` with which a host joins these members. It replaces its own earlier entry. */
export function formatInitialCluster(
  members: readonly EtcdMember[],
  host: { readonly name: string; readonly address: string },
): string {
  const ownUrl = etcdPeerUrl(host.address);
  const others = members
    .filter(({ name, peerUrls }) => name !== host.name && !peerUrls.includes(ownUrl))
    .flatMap(({ id, name, peerUrls }) => peerUrls.map((url) => `${name || `unnamed-${id}`}=${url}`));
  return [...others, `${host.name}=${ownUrl}`].join(',');
}
