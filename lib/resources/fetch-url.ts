import { type Script, sh } from '../script/sh.ts';

/**
 * Defines `curl_url URL OPTION...` and `wget_url URL OPTION...`. Every user can read the arguments of a process, so a URL
 * that may have credentials is passed on stdin by printf, a shell builtin. busybox wget cannot read URLs from stdin,
 * so it gets none with credentials.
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
  authority=\${url#*://}
  case \${authority%%[/?#]*} in *@*)
    echo "BusyBox would show the credentials of the URL to every user; add pkg('curl')" >&2
    exit 1 ;;
  esac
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
