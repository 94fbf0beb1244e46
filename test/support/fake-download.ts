import { oneShot } from '../../kube/one-shot.ts';
import type { AnyResource } from '../../lib/index.ts';
import { declareDownload } from '../../lib/resources/downloads.ts';

/** Returns a resource whose download is pending, and whose source cannot be asked. */
export function fakeDownload(title: string, apply: () => Promise<unknown> = () => Promise.resolve()): AnyResource {
  const resource = oneShot('download', title, [{ path: 'download' }], apply);
  return Object.assign(
    resource,
    declareDownload({
      title,
      isPending: () => Promise.resolve(true),
      checkSource: () => Promise.resolve({ status: 'unknown', reason: 'curl is not installed' }),
      staged: () => resource,
    }),
  );
}
