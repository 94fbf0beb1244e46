// What built-in roles need from lib beyond the public API. This module is not a package export.

export { bundleMetadataName, checkFormatVersion, formatVersions } from './core/stored-format.ts';
export { konvergeVersion } from './core/package-version.ts';
