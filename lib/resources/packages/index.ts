// The public package resources.

export { pkg, pkgUpgrade } from './package.ts';
export { noConflictingPackages, type PackageAbsentOptions, pkgAbsent } from './package-absent.ts';
export { type PackageFileOptions, pkgFile } from './package-file.ts';
export { packageVersion } from './package-probe.ts';
export { packageRepo, packageRepoAbsent } from './package-repo.ts';
