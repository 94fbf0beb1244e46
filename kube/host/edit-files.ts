// Changes files on the host, without reading them to the controller: they may contain keys.

import type { AnyResource, Script } from '../../lib/index.ts';
import { command, lines, sh } from '../../lib/index.ts';

/**
 * Defines `rewrite FILE COMMAND...`, which replaces the file with the command's output, and keeps its mode and owner. The
 * temporary file is hidden, so that the kubelet does not take it for a manifest.
 */
export const defineRewrite: Script = sh`rewrite() {
  target=$(readlink -f "$1") && shift && part=\${target%/*}/.\${target##*/}.konverge &&
    cp -a "$target" "$part" && "$@" >"$part" && sync -d "$part" && mv -f "$part" "$target"
}`;

/** Applies an idempotent sed expression to the existing ones of these files. */
export function editedFiles(
  id: string,
  what: string,
  paths: readonly string[],
  expression: string | Script,
): AnyResource {
  const eachOutdated = (action: Script): Script => sh`for path in ${paths}; do
  [ ! -f "$path" ] || [ "$(sed ${expression} "$path")" = "$(cat "$path")" ] || ${action} || exit 1
done`;
  return command(id, {
    what,
    unless: eachOutdated(sh`false`),
    run: lines(defineRewrite, eachOutdated(sh`rewrite "$path" sed ${expression} "$path"`)),
  });
}
