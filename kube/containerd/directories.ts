import { type Script, sh } from '../../lib/index.ts';

export const configPath = '/etc/containerd/config.toml';

export const defaultContainerdRoot = '/var/lib/containerd';
export const defaultState = '/run/containerd';

/** Sets `$root` and `$state` to the directories in the host's config.toml. It starts no process. */
export const readContainerdDirectories: Script = sh`
root=${defaultContainerdRoot} state=${defaultState}
if [ -r ${configPath} ]; then
  while IFS=${' \t='} read -r key value rest; do
    value=\${value#[\"\']}; value=\${value%[\"\']}
    case $key in '['*) break ;; root) root=$value ;; state) state=$value ;; esac
  done <${configPath}
fi`;
