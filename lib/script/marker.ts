import { randomUUID } from 'node:crypto';

/**
 * Returns 32 hex digits that the output of a script cannot contain by chance or by guessing. Every round trip needs
 * some, and `randomUUID` takes its 122 random bits from a buffer, whereas `randomBytes` calls OpenSSL each time.
 */
export const createMarker = (): string => randomUUID().replaceAll('-', '');
