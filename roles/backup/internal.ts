// What cluster/ and commands/ use of this role. Unlike index.ts, it is not public.

export { listBackups, type StoredBackup } from './files.ts';
