export { isAgeFile } from './age.ts';
export { hasTerminal, promptSecret } from './ask.ts';
export type { Environment } from './identity.ts';
export { createDecryptor, type Decryptor, type DecryptResult } from './opener.ts';
export { readEncrypted, writeEncrypted } from './sealed-file.ts';
