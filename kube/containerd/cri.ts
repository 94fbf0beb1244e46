import { type Script, sh, waitFor } from '../../lib/index.ts';
import { listingTimeout } from '../../lib/internal.ts';

/** Prints the state of containerd's CRI plugin, and exits 0 if it is ready. */
export const checkCri: Script = sh`
plugins=$(${listingTimeout} /usr/local/bin/ctr --connect-timeout 5s plugins ls) || exit
echo "$plugins" | grep -E '^io\.containerd\.grpc\.v1 +cri ' || echo 'no CRI plugin'
echo "$plugins" | grep -Eq '^io\.containerd\.grpc\.v1 +cri +.* ok *$'`;

export const waitForCri = waitFor('containerd CRI plugin is ready', {
  until: checkCri,
  seconds: 60,
  fix: 'look for errors of the CRI plugin in `journalctl -u containerd`',
});
