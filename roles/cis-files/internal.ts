// What cluster/ and commands/ use of this role. Unlike index.ts, it is not public.

export {
  defineProcessLookup,
  excessBits,
  type FileListing,
  type FileSetName,
  fileListingProbe,
  fileSets,
  type ListedFile,
} from './files.ts';
