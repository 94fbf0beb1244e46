import { type Script, sh } from '../../lib/index.ts';

/**
 * Exits 0 if chrony has selected a source, even if it only tracks it (in a container). "Leap status: Normal" is not
 * enough, because chrony also reports it for a clock that has only its local reference.
 */
export const clockSynchronized: Script = sh`chronyc -n sources | grep -q '^[\^=#]\*'`;

/** Succeeds if chrony has no upstream source and serves its local clock (`local` in chrony.conf). 7F7F0101 is 127.127.1.1. */
export const usesLocalReference: Script = sh`chronyc -n tracking 2>/dev/null | grep -q '^Reference ID *: 7F7F0101'`;

/** All default sources of Ubuntu 26.04 use NTS. */
export const sourcePorts = 'outbound UDP port 123 and, if `chronyc -n authdata` lists NTS sources, TCP port 4460';

export const clockFix = `set chrony.servers to time servers that the host can reach, or open ${sourcePorts}`;
