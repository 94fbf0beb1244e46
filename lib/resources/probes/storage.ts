import { z } from 'zod';
import { sh } from '../../script/sh.ts';
import type { Probe } from '../contract.ts';

export interface MountInfo {
  readonly path: string;
  readonly source: string | undefined;
  readonly type: string;
  readonly options: readonly string[];
  /** In bytes. */
  readonly size: number;
  readonly available: number;
}

export interface DiskInfo {
  /** Such as `/dev/sda1`. */
  readonly path: string;
  /** TYPE of lsblk(8), such as `disk`, `part` or `lvm`. */
  readonly type: string;
  /** In bytes. */
  readonly size: number;
  /** The device that holds this one. */
  readonly parent: string | undefined;
  readonly fileSystem: string | undefined;
  readonly uuid: string | undefined;
  readonly label: string | undefined;
}

const text = z
  .string()
  .nullable()
  .transform((value) => value ?? undefined);
/** Older versions of util-linux print numbers as strings. */
const bytes = z.coerce.number();

const mountRow = z.object({
  target: z.string(),
  source: text,
  fstype: z.string(),
  options: z.string(),
  size: bytes,
  avail: bytes,
});
const diskRow = z.object({
  name: z.string(),
  type: z.string(),
  size: bytes,
  pkname: text,
  fstype: text,
  uuid: text,
  label: text,
});

/** Lists the mounted file systems. It fails if a network file system does not answer. */
export function mounts(): Probe<readonly MountInfo[]> {
  const script = sh`timeout 60 findmnt -Jlb -o TARGET,SOURCE,FSTYPE,OPTIONS,SIZE,AVAIL`;
  const parse = (out: Buffer): readonly MountInfo[] =>
    parseRows(out, 'filesystems', mountRow).map(({ target, source, fstype, options, size, avail }) => ({
      path: target,
      source,
      type: fstype,
      options: options.split(','),
      size,
      available: avail,
    }));
  return { script, parse };
}

/** Lists the disks, their partitions and the devices on them. */
export function disks(): Probe<readonly DiskInfo[]> {
  const script = sh`lsblk -Jlbp -o NAME,TYPE,SIZE,PKNAME,FSTYPE,UUID,LABEL`;
  const parse = (out: Buffer): readonly DiskInfo[] =>
    parseRows(out, 'blockdevices', diskRow).map(({ name, pkname, fstype, ...rest }) => ({
      ...rest,
      path: name,
      parent: pkname,
      fileSystem: fstype,
    }));
  return { script, parse };
}

/** Both programs print nothing if they have no rows. */
const parseRows = <Row>(out: Buffer, key: string, row: z.ZodType<Row>): readonly Row[] =>
  z.record(z.string(), z.array(row)).parse(JSON.parse(out.toString() || '{}'))[key] ?? [];
