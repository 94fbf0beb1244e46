import { composedSecret, isSecret, reveal, type Secret } from '../../lib/core/secret.ts';
import { parseUrlCredentials, type UrlCredentials, withoutCredentials } from '../../lib/core/url-credentials.ts';
import { useProxyOfCurl } from '../../lib/resources/fetch-url.ts';
import { defineSumOf } from '../../lib/resources/files/fetch.ts';
import { defineRetry } from '../../lib/resources/transfers/retry.ts';
import { type Script, sh } from '../../lib/script/sh.ts';
import { curlLimits, curlRequest } from '../curl.ts';
import { type RemoteChart, type RepositoryChart, type UrlChart, urlsOf } from './chart.ts';
import { toYamlLine } from './objects.ts';

export const downloadFailed = 82;
export const checksumMismatch = 84;

/** Keeps helm's caches and settings in `$work`, so that it neither reads nor writes those of root. */
export const isolateHelm: Script = sh`export HELM_CACHE_HOME="$work/cache" HELM_CONFIG_HOME="$work/config" HELM_DATA_HOME="$work/data"
export KUBECACHEDIR="$work/kube" HELM_DRIVER=secret`;

/**
 * Downloads a chart to `$work/chart.tgz` and prints its sha256. `$work` must be a private directory. The script reads
 * its credentials from stdin, and exits with `downloadFailed` or `checksumMismatch`.
 */
export function fetchChart(source: RemoteChart): { readonly script: Script; readonly stdin: Secret<string> } {
  const { download, settings } = 'repository' in source ? fromRepository(source) : fromUrls(source);
  const script = sh`(
umask 077
${defineSumOf}
${defineRetry()}
expected=${source.sha256 ?? ''} code=${downloadFailed}
verify() {
  actual=$(sum_of "$work/chart.tgz") || return
  if [ "$actual" = "\${expected:-$actual}" ]; then echo "$actual"; exit 0; fi
  source_error="checksum mismatch: got $actual, expected $expected" code=${checksumMismatch}
  return 1
}
${source.ca === undefined ? sh`` : sh`printf '%s\n' ${source.ca} >"$work/ca.pem"`}
${download}
exit "$code"
)`;
  return { script, stdin: composedSecret(settings.map((line) => `${line}\n`).join('')) };
}

interface Download {
  readonly download: Script;
  /** The lines of stdin. */
  readonly settings: readonly string[];
}

function credentialsFor({ username: user, password }: RemoteChart, url: string): UrlCredentials | undefined {
  if (user === undefined || password === undefined) return parseUrlCredentials(url);
  return { user, password: isSecret<string>(password) ? reveal(password) : password };
}

/** Two lines of curl's configuration for each URL. curl finds the proxy in .curlrc by itself. */
function fromUrls(source: UrlChart): Download {
  const settings = urlsOf(source).flatMap((url) => curlRequest(url, credentialsFor(source, url)));
  const download = sh`download_chart() {
  source_error=$(printf '%s\n' "$1" | curl_attempt curl -gfsSL ${curlLimits} \
    ${source.ca === undefined ? sh`` : sh`--cacert "$work/ca.pem"`} -o "$work/chart.tgz" -K - 2>&1) && verify
}
set --
while IFS= read -r url && IFS= read -r user; do set -- "$@" "$(printf '%s\n' "$url" "$user")"; done
retry_sources download_chart "$@"`;
  return { download, settings };
}

/** Helm takes credentials from its arguments, which every user can read, or from its files of settings. */
function fromRepository(source: RepositoryChart): Download {
  const { name, version, ca, plainHttp = false } = source;
  const url = withoutCredentials(source.repository).replace(/\/+$/, '');
  const login = credentialsFor(source, source.repository);
  const isOci = url.startsWith('oci://');

  const auth = login && { auth: Buffer.from(`${login.user}:${login.password}`).toString('base64') };
  const account = login && { username: login.user, password: login.password };
  // One file serves as both settings, because a repository's index may point to a registry.
  const settings = {
    auths: auth === undefined ? {} : { [registryKey(url)]: auth },
    repositories: isOci ? [] : [{ name: 'source', url, ...account, ...(ca === undefined ? {} : { caFile: 'ca.pem' }) }],
  };

  const flags = [...(plainHttp ? ['--plain-http'] : []), ...(ca === undefined ? [] : ['--ca-file', 'ca.pem'])];
  const readIndex = sh`export HELM_REPOSITORY_CONFIG="$work/settings"
read_index() { helm repo update >log 2>&1 && [ -s cache/repository/source-index.yaml ] || { cat log >&2; return 1; }; }
retry read_index || exit "$code"`;
  const pull = sh`${isOci ? sh`` : readIndex}
retry helm pull ${`${isOci ? url : 'source'}/${name}`} --registry-config "$work/settings" ${flags}`;
  const download = sh`cd "$work" && mkdir pulled && cat >settings || exit "$code"
${isolateHelm}
${useProxyOfCurl}
${pull} --version ${version} --destination pulled >/dev/null && mv pulled/* chart.tgz || exit "$code"
verify || echo "$source_error" >&2`;
  return { download, settings: [toYamlLine(settings)] };
}

/** Docker's configuration has a key of its own for Docker Hub. */
function registryKey(url: string): string {
  const { host } = new URL(url);
  return /^(?:registry-1\.)?docker\.io$/.test(host) ? 'https://index.docker.io/v1/' : host;
}
