import { type Script, sh } from '../../lib/script/sh.ts';
import { shellFile } from '../../lib/script/shell-file.ts';

const defineReader = shellFile(new URL('./reader.sh', import.meta.url));

export interface ApiAccess {
  readonly kubeconfig: string;
  /** A URL to use instead of the server in the kubeconfig. */
  readonly server?: string;
  /** The kubectl command for the same server and credentials. */
  readonly kubectl: Script;
}

/**
 * Defines `api_read ACCEPT PATH…`, which prints each path's last response and then the line `#STATUS PATH`. The line
 * `#page` separates the pages of a list. One curl process makes all first requests, and the key reaches it on a file
 * descriptor. If curl fails or cannot use the kubeconfig, kubectl reads the paths, or the function prints the reason as
 * `#problem TEXT` and fails. It retries 429 and 5xx, so it is not meant for health endpoints such as /readyz.
 */
export const defineApiReader = ({ kubeconfig, server, kubectl }: ApiAccess): Script => sh`kubeconfig=${kubeconfig}
${defineReader()}
run_kubectl() { ${kubectl} "$@"; }
if read_credentials "$kubeconfig" 2>/dev/null; then server=${server ?? sh`$server`}; else server=; fi`;
