import { registryFolder } from '../../kube/containerd/config.ts';
import { type AnyResource, type Resource, sh } from '../../lib/index.ts';
import { loginMarker } from './hosts-toml.ts';
import { proxyFile } from './proxy.ts';

/** Removes the files that the role wrote for credentials which are no longer in the vars. The probe starts no process. */
export function noUnusedCredentials(used: readonly AnyResource[]): Resource<readonly string[]> {
  return {
    kind: 'credentials',
    id: 'no longer in the vars',
    probe: {
      script: sh`
if [ -f ${proxyFile} ]; then echo ${proxyFile}; fi
for path in ${registryFolder}/*/hosts.toml; do
  if [ -f "$path" ] && read -r line <"$path" && [ "$line" = ${loginMarker} ]; then printf '%s\n' "$path"; fi
done`,
      parse: (out) =>
        out
          .toString()
          .split('\n')
          .filter((path) => path !== '' && !used.some(({ id }) => id === path)),
    },
    diff: (paths) => paths.map((path) => ({ path: `remove ${path}` })),
    async apply(host, paths) {
      // containerd ignores the mirrors of `_default` for a registry that has a directory, even an empty one.
      const script = sh`
for path in ${paths}; do
  rm -f "$path" || exit
  if [ "$path" != ${proxyFile} ]; then rmdir "\${path%/*}" 2>/dev/null || :; fi
done`;
      await host.run(script, { what: 'remove unused credentials' });
    },
  };
}
