export { hasTerminal, isAgeFile, promptSecret } from './age.ts';
export { createDecryptor, type Decryptor, type DecryptResult } from './decryptor.ts';
export { readEncrypted, writeEncrypted } from './encrypted-file.ts';
export type { Environment } from './identity.ts';
