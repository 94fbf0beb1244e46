// A download is up to date if it has the declared checksum. This notices a new URL whose checksum was not updated.

import { hash } from 'node:crypto';
import { fault, refuseFault } from '../../core/faults.ts';
import type { Secret } from '../../core/secret.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import { createUserStateDir, rootStateDir, statePath } from '../../script/state-dir.ts';
import type { Resource, Writer } from '../contract.ts';
import { runWithExitCodes } from '../exit-codes.ts';
import { findingsOf, withFindings } from '../findings.ts';
import { withId } from '../note-ids.ts';
import { silentChange } from '../notifying-changes.ts';
import { defineSumOf, type FetchSource, fetchErrors, fetchScript, fetchTimeout } from './fetch.ts';
import { createStagedDir, stagedPath } from './staged-downloads.ts';
import { defineUrlStatus } from './url-status.ts';

export interface SourceReceipt {
  /** Makes the resource check a new URL. Without a checksum, its own `apply` must download if `hasOtherContent`. */
  track<State extends object>(resource: Resource<State>): Resource<State>;
  /** Follows a successful download. It never fails. */
  readonly write: Script;
}

interface TrackedSource extends FetchSource {
  /** The result of `headersInput`. */
  readonly headers?: Secret<string> | undefined;
  /** Without a checksum: the file, with which a new URL's content is compared. */
  readonly path?: string;
}

const receiptsDir = `${rootStateDir}/sources`;

/**
 * A receipt has the line `CHECKSUM SOURCE…`, and then this one. Up to 0.22, it had only the first, and a new URL was not
 * downloaded.
 */
const versionLine = 'version 2';

const shortDigest = (text: string): string => hash('sha256', text).slice(0, 16);

/** Another server with the same path is a mirror. A path may hold a token, so only its digest is stored. */
const identify = (url: string): string => shortDigest(url.replace(/^[^/]*\/\/[^/?]*/, ''));

/** The query parameters of S3, Google Cloud Storage, CloudFront, Azure and others that differ in each signed URL of one file. */
const signing =
  /^(x-amz-.*|x-goog-.*|(aws|google)access(key)?id|signature|expires|expiry|jwt|hmac|nonce|policy|key-pair-id|sig|s[etpvr]|sk(oid|tid|[estv])|(\w+_)?token)=/i;

function withoutSignature(url: string): string {
  const [base = '', ...query] = url.split(/[?&]/);
  return [base, ...query.filter((parameter) => !signing.test(parameter))].join('?');
}

const has = (state: object, finding: string): boolean => findingsOf(state).includes(finding);

/** Whether a file without a checksum has a new URL, which is not known to have the same content. */
export const hasOtherContent = (state: object): boolean => has(state, 'new-url') && !has(state, 'same-content');

/** `title` identifies the resource on a host. */
export function sourceReceipt(title: string, source: TrackedSource): SourceReceipt {
  const { urls, sha256 } = source;
  const path = statePath(`${receiptsDir}/${shortDigest(title)}`);
  const checksum = sha256 || 'unverified';
  const sources = [...new Set([...urls, ...urls.map(withoutSignature)].map(identify))];

  const print = sh`{ read -r checksum sources; read -r version; } <${path}
[ "$checksum" = ${checksum} ] || exit 0
for source in $sources; do case ${sources.join(' ')} in *"$source"*) exit ;; esac; done
[ "$version" ] || echo first-version
${defineUrlStatus()}
${sha256 === false ? compareContent(source) : checkReachable(source)}`;
  const write = sh`(${createUserStateDir} && (umask 022; mkdir -p ${statePath(rootStateDir)}) && umask 077 &&
  mkdir -p ${statePath(receiptsDir)} && printf '%s\n' ${[checksum, ...sources].join(' ')} ${versionLine} >${path}) 2>/dev/null || :`;

  return { write, track: (resource) => track(resource, { title, source, print, write }) };
}

/** A request without the headers shows only whether the server answers. */
const checkReachable = ({ urls, headers }: TrackedSource): Script => sh`for url in ${urls}; do
  case $(url_status "$url") in ${headers === undefined ? sh`2??` : sh`[234]??`} | none) echo new-url; exit ;; esac
done
echo unreachable-url`;

/** A file that cannot be compared within the limit counts as different. */
function compareContent({ urls, headers, path = '' }: TrackedSource): Script {
  const report = sh`[ -f ${path} ] || exit 0
echo new-url`;
  if (headers !== undefined) return report;

  return sh`${report}
${defineSumOf}
for url in ${urls}; do
  offered=$({ curl_url "$url" -fsL --connect-timeout 5 --max-time 30 || echo failed; } | sha256sum)
  [ "\${offered%% *}" != "$(sum_of ${path})" ] || { echo same-content; break; }
done`;
}

interface Tracking {
  readonly title: string;
  readonly source: TrackedSource;
  readonly print: Script;
  readonly write: Script;
}

function track<State extends object>(resource: Resource<State>, tracking: Tracking): Resource<State> {
  const { title, source, print } = tracking;
  const isReplaced = (state: State): boolean => source.sha256 === false && hasOtherContent(state);
  const isChecked = (state: State): boolean => has(state, 'new-url') && !isReplaced(state);
  const unreachable = `${title} has a new URL that does not answer, and keeps the content that has the declared sha256`;

  return {
    ...resource,
    probe: withFindings(resource.probe, print, (findings) =>
      withId('download-url-changed', findings.includes('unreachable-url') ? [unreachable] : []),
    ),
    diff(state, prior) {
      const changes = resource.diff(state, prior);
      return isChecked(state) ? [...changes, silentChange({ path: 'check the new URL', isDetail: true })] : changes;
    },
    // The URL may have changed long ago, and the new content would restart services that no edit has asked for.
    refuse: (state) =>
      resource.refuse?.(state) ??
      (isReplaced(state) && has(state, 'first-version')
        ? refuseFault(
            fault('download-url-changed', {
              message: `${title} has the content of an earlier URL`,
              fix: 'set sha256, or remove the file on the host, so that it is downloaded again',
            }),
          )
        : undefined),
    async apply(host, state, prior) {
      if (!isChecked(state)) return resource.apply(host, state, prior);

      await checkNewUrl(host, tracking);
      if (resource.diff(state, prior).length > 0) await resource.apply(host, state, prior);
    },
  };
}

/** Records the URL once it has provided the declared checksum. Without one, the probe has compared the content. */
async function checkNewUrl(host: Writer, { title, source, write }: Tracking): Promise<void> {
  const { sha256, headers } = source;
  const download =
    sha256 === false
      ? sh``
      : sh`umask 077
${createStagedDir} || exit 83
part=${stagedPath(sha256)}.check
trap 'rm -f "$part"' EXIT
rm -f "$part"
${fetchScript(source, undefined, headers !== undefined)}`;

  const options = { what: title, timeout: fetchTimeout, ...(headers && { stdin: headers }) };
  await runWithExitCodes(host, lines(download, write), fetchErrors(title), options);
}

/** For a resource whose checksum follows its URL, or that downloads nothing. */
export const noSourceReceipt: SourceReceipt = { track: (resource) => resource, write: sh`` };
