import { z } from 'zod';
import { parseEtcdJson } from './members.ts';

/** What one member that answered says of itself. */
export interface MemberStatus {
  /** hex, as in the member list */
  readonly id: string;
  readonly version: string;
  /** bytes of its database file */
  readonly size: number;
  /** bytes of it that hold data; the rest is given back by a defragmentation */
  readonly inUse: number;
  /** entries of the log that it has */
  readonly raftIndex: number;
  readonly revision: number;
  /** whom it takes for the leader, hex; '0' = nobody */
  readonly leader: string;
}

const number = z.number().default(0);
const statuses = z.array(
  z.object({
    Status: z.object({
      header: z.object({ member_id: z.string().default('0'), revision: number }).prefault({}),
      version: z.string().default(''),
      dbSize: number,
      dbSizeInUse: number,
      raftIndex: number,
      leader: z.string().default('0'),
    }),
  }),
);

/** The answers in `etcdctl endpoint status --cluster -w json`; '' = nobody answered. */
export function parseStatuses(text: string): readonly MemberStatus[] {
  return statuses.parse(parseEtcdJson(text.trim() || '[]')).map(({ Status: status }) => ({
    id: hex(status.header.member_id),
    version: status.version,
    size: status.dbSize,
    inUse: status.dbSizeInUse,
    raftIndex: status.raftIndex,
    revision: status.header.revision,
    leader: hex(status.leader),
  }));
}

/** Ids are decimal in JSON and hex everywhere else. */
export const hex = (id: string): string => BigInt(id).toString(16);
