import { isUtf8 } from 'node:buffer';
import { createHash } from 'node:crypto';
import { isSecret } from '../../core/secret.ts';
import { type Script, sh } from '../../script/sh.ts';
import type { Change, Resource } from '../contract.ts';
import { atomicWrite, type Content, contentToBuffer, setOwnership } from './atomic-write.ts';
import { formatOwnership, type OwnershipOptions, ownershipChanges, resolveOwnership } from './ownership.ts';
import { type FileState, inspectPath, parseFileState, typeChange } from './path-probe.ts';
import { absolutePath } from './paths.ts';

export interface FileOptions extends OwnershipOptions {
  /** A Secret is never displayed or read back from the host. */
  readonly content: Content;
  /** Checks the new content in a temporary file in the same directory. A non-zero exit leaves the file unchanged. */
  readonly validate?: (candidate: string) => Script;
  /** Keeps the old content as `PATH.20240131T120000Z~`. */
  readonly backup?: boolean;
}

/** Larger files are only compared by sha256 and have no diff. */
const maxDiffBytes = 128 * 1024;

/**
 * Manages a regular file's content, owner and mode (default 0644 root:root), and creates missing parent directories. A
 * symlink at the path is replaced and its target is not touched. A directory or device is refused. Hard links to the
 * old file keep the old content.
 */
export function file(path: string, options: FileOptions): Resource<FileState> {
  const target = absolutePath('file', path);
  const desired = resolveOwnership(options, 0o644);
  const bytes = contentToBuffer(options.content);
  const isHidden = isSecret(options.content);
  const digest = createHash('sha256').update(bytes).digest('hex');
  return {
    kind: 'file',
    id: path,
    probe: {
      script: inspectPath(target, isHidden ? checksumScript : checksumAndContentScript(digest), true),
      parse: parseFileState,
    },
    diff(state) {
      if (state.type === 'absent') {
        const to = formatOwnership(desired);
        if (isHidden) return [{ path: 'create file (secret)', to }];
        return [{ path: 'create file', to, ...diffText(Buffer.alloc(0), bytes) }];
      }
      if (state.type !== 'file') return [typeChange(state, 'file')];
      const attributeChanges = ownershipChanges(state, desired);
      if (state.sha256 === digest) return attributeChanges;
      if (isHidden) return [{ path: 'content differs (secret)' }, ...attributeChanges];
      const checksums = { from: `sha256 ${state.sha256?.slice(0, 12)}`, to: `sha256 ${digest.slice(0, 12)}` };
      return [{ path: 'content', ...checksums, ...diffText(state.content, bytes) }, ...attributeChanges];
    },
    async apply(host, state) {
      if (state.type === 'file' && state.sha256 === digest) await setOwnership(host, target, desired);
      else await atomicWrite(host, target, { ...options, ...desired });
    },
    evidence: { paths: [target], digest },
  };
}

// The digest of a short secret could reveal it, so it is never put in a script.
const checksumScript = sh`[ -f "$p" ] || exit 0
sha256sum <"$p"`;

const checksumAndContentScript = (digest: string): Script => sh`
[ -f "$p" ] || exit 0
current=$(sha256sum <"$p") || exit
echo "$current"
if [ "\${current%% *}" != ${digest} ] && [ "$(wc -c <"$p")" -le ${maxDiffBytes} ]; then echo content; cat "$p"; fi`;

/** Returns both sides of the diff, unless one of them is binary or missing. */
function diffText(before: Buffer | undefined, after: Buffer): Pick<Change, 'text'> {
  if (before === undefined || !isText(before) || !isText(after)) return {};
  return { text: { before: before.toString(), after: after.toString() } };
}

const isText = (bytes: Buffer): boolean => isUtf8(bytes) && !bytes.includes(0);
