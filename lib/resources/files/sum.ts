import { type Script, sh } from '../../script/sh.ts';

/**
 * Defines `sum_of FILE`, which prints the sha256 of a large file, and fails when it cannot be read. openssl(1) uses what the
 * processor has for that, and is three to six times as fast as the coreutils of Debian 12.
 */
export const defineSumOf: Script = sh`sum_of() {
  summed=$(openssl dgst -sha256 -r <"$1" 2>/dev/null || sha256sum <"$1") && echo "\${summed%% *}"
}`;
