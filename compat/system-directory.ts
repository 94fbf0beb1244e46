import { deprecated } from '../lib/core/deprecation.ts';
import type { Resource } from '../lib/resources/contract.ts';
import { sh } from '../lib/script/sh.ts';

/** `directory('/opt')` without mode or owner: the directory is created if it is missing, and otherwise left as it is. */
export function systemDirectory<State extends { readonly type: string }>(
  path: string,
  directory: Resource<State>,
): Resource<State> {
  deprecated(`directory('${path}'), a system directory,`, 'delete it; its owner and mode are not managed');
  return {
    ...directory,
    diff: (state, prior) => (state.type === 'directory' ? [] : directory.diff(state, prior)),
    async apply(host) {
      await host.run(sh`umask 022 && mkdir -p ${path}`, { what: `create directory ${path}` });
    },
  };
}
