import { createHash } from 'node:crypto';

/** Returns the checksum in hex. */
export const sha256Of = (content: string | Buffer): string => createHash('sha256').update(content).digest('hex');
