/** Returns the output of a manifest probe for a cluster that has none of its objects. */
export const emptyManifestOutput = (script: string): string =>
  `asked\n${'\n#said 0\n\n#end\n'.repeat(script.split(' | get').length - 1)}`;
