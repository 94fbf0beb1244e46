// The public package resources.

export { noConflictingPackages } from './conflicting.ts';
export { pkg, pkgUpgrade } from './package.ts';
export { type PackageAbsentOptions, pkgAbsent } from './package-absent.ts';
export { type PackageFileOptions, pkgFile } from './package-file.ts';
export { packageVersion } from './package-probe.ts';
export { packageRepo } from './package-repo.ts';
export { packageRepoAbsent } from './repo-absent.ts';
