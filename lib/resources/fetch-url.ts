import { badInput } from '../core/errors.ts';
import { isSecret, reveal, type Secret } from '../core/secret.ts';
import { assertNoMask } from '../core/secret-mask.ts';
import { type Script, sh } from '../script/sh.ts';

/**
 * Defines `curl_url URL OPTION...` and `wget_url URL OPTION...`. Every user can read the arguments of a process, so a URL
 * that may have credentials is passed on stdin by printf, a shell builtin. busybox wget cannot read URLs from stdin.
 */
export const defineFetchUrl: Script = sh`curl_url() (
  url=$1; shift
  case $url in
    *@*) printf '%s\n' "$url" | sed 's/["\\]/\\&/g; s/.*/url = "&"/' | curl "$@" -K - ;;
    *) exec curl "$@" "$url" ;;
  esac
)
wget_url() (
  url=$1; shift
  case $url in *@*) if wget --version >/dev/null 2>&1; then printf '%s\n' "$url" | wget "$@" -i -; exit; fi ;; esac
  exec wget "$@" "$url"
)`;

const configEscapes: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r' };

/** Returns one line of a configuration for `curl -K`, without its line ending. */
export const curlOption = (name: string, value: string): string =>
  `${name} = "${value.replaceAll(/["\\\n\r]/g, (char) => configEscapes[char] ?? `\\${char}`)}"`;

/** Gives helm or kubectl the proxy that curl uses, which is where the role proxy-and-ca puts it. */
export const useProxyOfCurl: Script = sh`if [ -r "\${HOME:-/root}/.curlrc" ]; then
  while IFS=' =' read -r option value; do
    value=\${value#\"}; value=\${value%\"}
    case $option in
      proxy) export HTTPS_PROXY="$value" HTTP_PROXY="$value" ;;
      noproxy) export NO_PROXY="$value" ;;
    esac
  done <"\${HOME:-/root}/.curlrc"
fi`;

export type HttpHeaders = Readonly<Record<string, string | Secret<string>>>;

/** Returns the lines of the headers, with their secrets revealed. @throws BadInput for an invalid name or value */
export const formatHeaders = (title: string, headers: HttpHeaders): readonly string[] =>
  Object.entries(headers).map(([name, given]) => {
    assertNoMask(`${title}: the header ${JSON.stringify(name)}`, given);
    const value = isSecret<string>(given) ? reveal(given) : given;
    if (/^[\w-]+$/.test(name) && typeof value === 'string' && /^[^\r\n]+$/.test(value)) return `${name}: ${value}`;
    throw badInput(`${title}: the header ${JSON.stringify(name)} is not valid`, {
      fix: 'use a name such as Host, and one line as its value',
    });
  });
