type FixPatterns = readonly (readonly [RegExp, string])[];

/** These errors have the same cause, whichever program reports them. */
const fileSystemFixes: FixPatterns = [
  [/no space left on device/i, 'free space on that file system (df -h), then run again'],
  [/disk quota exceeded/i, 'raise the quota or free space, then run again'],
  [/read-only file ?system/i, 'check dmesg for errors, remount the file system read-write, then run again'],
];

const fileOperationFixes: FixPatterns = [
  ...fileSystemFixes,
  [/operation not permitted/i, 'check for an immutable attribute (lsattr PATH; chattr -i PATH) or a security module'],
  [/permission denied/i, 'check for SELinux denials (ausearch -m avc -ts recent) or a restricted mount'],
  [/(invalid|unknown) user/i, 'create the user first, or use an existing one'],
  [/(invalid|unknown) group/i, 'create the group first, or use an existing one'],
  [/file name too long/i, 'choose a shorter name'],
  [/resource busy/i, 'unmount the path (findmnt) or stop the process that uses it (fuser -vm PATH)'],
  [/cannot overwrite directory/i, 'move the directory at that path out of the way'],
  [
    /not a directory|cannot create directory.*file exists/i,
    'a component of the path is a file; move it out of the way',
  ],
  [/(tar|gzip|xz|zstd|bzip2):? .*(not found|cannot exec)/i, 'install the missing program on the host'],
];

/** Returns a fix for a known error in the output of a file operation, or undefined. */
export function suggestFix(output: string): string | undefined {
  return fileOperationFixes.find(([pattern]) => pattern.test(output))?.[1];
}

/** Like `suggestFix`, but for the output of any program, where "permission denied" may not refer to a file. */
export function suggestFileSystemFix(output: string): string | undefined {
  return fileSystemFixes.find(([pattern]) => pattern.test(output))?.[1];
}
