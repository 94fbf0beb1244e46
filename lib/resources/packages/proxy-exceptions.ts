import { type Script, sh } from '../../script/sh.ts';

/** Linux starts no program if one environment variable exceeds 128 KiB. */
const maxLength = 100_000;

/**
 * Gives apt and dnf the exceptions that the role proxy-and-ca wrote for curl, because both accept domains only in the
 * environment. Each name gets a leading dot: apt compares plain suffixes, so `corp.test` would match `othercorp.test`.
 */
export const useProxyExceptions: Script = sh`if [ -r /root/.curlrc ]; then
  exceptions=$(sed -n '/^# BEGIN proxy (konverge)/,/^# END/s/^noproxy = "\(.*\)"$/\1/p' /root/.curlrc |
    tr , '\n' | sed '/^[^:]*[A-Za-z][^:]*$/s/^[*.]*/./' | tr '\n' ,)
  if [ -n "$exceptions" ] && [ "\${#exceptions}" -le ${maxLength} ] && [ "\${no_proxy:-\${NO_PROXY-}}" != '*' ]; then
    export no_proxy="$exceptions\${no_proxy:-\${NO_PROXY-}}"
  fi
fi`;
