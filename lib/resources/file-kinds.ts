/** The kinds of resources that edit a part of a file. */
export const editKinds: ReadonlySet<string> = new Set([
  'line',
  'block',
  'blockAbsent',
  'edit',
  'ini',
  'jsonKeys',
  'yamlKeys',
  'tomlKeys',
]);

/** The kinds of resources whose whole effect is in their `evidence.paths`, so that restoring these paths undoes them. */
export const restorableKinds: ReadonlySet<string> = new Set([
  ...editKinds,
  'file',
  'unit',
  'symlink',
  'absent',
  'tree',
]);

/** The kinds of resources that determine the state of their `evidence.paths`. */
export const fileKinds: ReadonlySet<string> = new Set([...restorableKinds, 'directory', 'download', 'attributes']);
