import { posix } from 'node:path';
import { fields, precondition, type Resource, refused, type Script, sh } from '../../lib/index.ts';
import { configPath } from './config.ts';
import { readToml } from './toml.ts';

export const defaultContainerdRoot = '/var/lib/containerd';
const defaultState = '/run/containerd';

export const dataRoot = fields.absolutePath.superRefine((value, context) => {
  // Directories that are named after containerd are its own, also below /home or /var/lib/docker.
  const isOwn = /^\/(?:home|usr\/local|var\/lib(?:\/docker)?)\/containerd[\w.-]*(?:\/\w[\w.-]*)*\/?$/.test(value);
  const message = isOwn ? undefined : fields.ownFolder.safeParse(value).error?.issues[0]?.message;
  if (message === undefined || context.issues.length > 0) return;
  context.addIssue({ code: 'custom', message, params: { fix: 'use a dedicated directory, such as /data/containerd' } });
});

interface DirectoryVars {
  readonly root?: string | undefined;
  readonly extra: string;
}

function readDirectory(extra: string, key: 'root' | 'state', fallback: string): string {
  const value = readToml(extra)[key];
  return typeof value === 'string' ? value : fallback;
}

const normalize = (path: string): string => posix.resolve('/', path);

/** Returns the directory for images and containers, which either `root` or `extra` can set. */
export const containerdRoot = ({ root, extra }: DirectoryVars): string =>
  normalize(root ?? readDirectory(extra, 'root', defaultContainerdRoot));

/** Sets `$root` and `$state` to the directories in the host's config.toml. It starts no process. */
export const readContainerdDirectories: Script = sh`
root=${defaultContainerdRoot} state=${defaultState}
if [ -r ${configPath} ]; then
  while read -r key equals value rest; do
    value=\${value#[\"\']}; value=\${value%[\"\']}
    case $key in '['*) break ;; root) root=$value ;; state) state=$value ;; esac
  done <${configPath}
fi`;

/**
 * Refuses to change the `root` or `state` directory while containers exist. They would keep running, but containerd
 * would no longer know them, so the kubelet would start a second copy of every pod. Another path to the same directory
 * is no change.
 */
export function directoriesCanChange(vars: DirectoryVars): Resource<string> {
  const [root, state] = [containerdRoot(vars), normalize(readDirectory(vars.extra, 'state', defaultState))];
  return precondition('directories', 'containerd data', {
    probe: {
      script: sh`${readContainerdDirectories}
for task in "$state"/io.containerd.runtime.v2.task/*/*; do
  [ -d "$task" ] || continue
  [ "$root" = ${root} ] || [ "$root" -ef ${root} ] || printf 'root from %s to %s\n' "$root" ${root}
  [ "$state" = ${state} ] || [ "$state" -ef ${state} ] || printf 'state from %s to %s\n' "$state" ${state}
  break
done`,
      parse: (out) => out.toString().trim().replace('\n', ' and '),
    },
    refuse: (change) =>
      change === ''
        ? undefined
        : refused(`cannot change containerd's ${change} while containers are running`, {
            fix: 'restore the var; or drain the node, run `systemctl stop kubelet && crictl rmp --all --force` on it, and run site again. Images are pulled again, and the old directory is kept',
          }),
  });
}
