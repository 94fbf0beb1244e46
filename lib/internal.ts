// What built-in roles need from lib beyond the public API. This module is not a package export.

export { bundleMetadataName, formatVersions, newerFormat } from './stored-format.ts';
export { version } from './version.ts';
