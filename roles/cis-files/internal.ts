// What cluster/ and commands/ use of this role. Unlike index.ts, it is not public.

export { defineProcessLookup, excessBits, fileListingProbe, fileSets, type FileListing, type FileSetName, type ListedFile } from './files.ts';
