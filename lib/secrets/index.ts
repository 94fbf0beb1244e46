export { isAgeFile } from './age.ts';
export { createDecryptor, type Decryptor, type DecryptResult } from './decryptor.ts';
export { readEncrypted, writeEncrypted } from './encrypted-file.ts';
export type { Environment } from './identity.ts';
export { hasTerminal, promptSecret } from './prompt.ts';
