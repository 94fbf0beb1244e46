import { isUtf8 } from 'node:buffer';
import { hash } from 'node:crypto';
import { type ByteStream, isByteStream } from '../../core/byte-stream.ts';
import { badInput } from '../../core/errors.ts';
import type { Fault } from '../../core/faults.ts';
import { containsSecret, isSecret } from '../../core/secret.ts';
import { findCurrentLine } from '../../core/stack.ts';
import type { LocalPath } from '../../local/role-files.ts';
import { localFile } from '../../local/sources.ts';
import { withBatchedWrite } from '../batched-write.ts';
import type { Change, PriorChanges, Resource } from '../contract.ts';
import { toManageFile } from '../needs-root.ts';
import { withOwnFaults } from '../own-faults.ts';
import { withExistence } from '../subjects/existence.ts';
import { initialFileSubject } from '../subjects/subject.ts';
import { kindWithTraits } from '../traits.ts';
import { withAccessNotes } from './access-notes.ts';
import { hasPrivacy, hasState } from './as-probed.ts';
import {
  atomicWrite,
  type Content,
  checkContent,
  checkValidator,
  contentToBuffer,
  setOwnership,
  type Validator,
} from './atomic-write.ts';
import { withClaims } from './claims.ts';
import {
  type DeclaredOwnership,
  type EffectiveOwnership,
  effectiveOwnership,
  existing,
  namedOwnership,
} from './effective-ownership.ts';
import { hasPrivateKey, withExposureCheck } from './exposure.ts';
import { checkUnnamedAttributes } from './ignored-attributes.ts';
import { printAcl } from './kept-attributes.ts';
import {
  formatOwnership,
  hasOwnership,
  type OwnershipOptions,
  ownershipChanges,
  resolveOwnership,
} from './ownership.ts';
import { type FileState, parseFileState, typeChange } from './path-probe.ts';
import { maxDiffBytes, mayBeInPrivateDirectory, pathScript } from './path-script.ts';
import { absolutePath } from './paths.ts';
import { isPrivateFile, isPublicMode, secretInPublicFile, shownText } from './privacy.ts';
import { withSshdFaults } from './sshd-settings.ts';

interface CommonFileOptions extends OwnershipOptions {
  /** Checks the new content in a temporary file in the same directory. A non-zero exit leaves the file unchanged. */
  readonly validate?: Validator;
  /** Keeps the old content as `PATH.20240131T120000Z~`. No backup is more readable than the file. */
  readonly backup?: boolean;
  /** `false` only creates the file: existing content, or a symlink, stays. Default: true. */
  readonly replace?: boolean;
}

export interface FileOptions extends CommonFileOptions {
  /** A Secret is never displayed or read back from the host. Set `mode` with it. */
  readonly content: Content;
}

export interface CopiedFileOptions extends CommonFileOptions {
  /** A file on the controller, which is streamed. A relative path starts in the role's `files/` directory. */
  readonly from: LocalPath;
  readonly content?: undefined;
}

/**
 * Manages a regular file's content, owner and mode, and creates missing parent directories. A new file gets 0644
 * root:root, and an existing one keeps what is not named. A symlink at the path is replaced and its target is not touched. A directory or device is refused. Hard links to the
 * old file keep the old content. Its extended attributes are kept, and so is its ACL unless the content is a Secret.
 * @throws BadInput if `from` is not a readable file
 * @example
 * ```ts
 * await ensure(
 *   file('/etc/motd', { content: `Welcome to ${host.name}\n` }),
 *   file('/etc/sudoers.d/ops', { from: 'ops', mode: 0o440, validate: (path) => sh`visudo -cf ${path}` }),
 * );
 * ```
 */
export function file(path: string, options: FileOptions | CopiedFileOptions): Resource<FileState> {
  return fileWithDefaultMode(path, options, 0o644);
}

export function fileWithDefaultMode(
  path: string,
  options: FileOptions | CopiedFileOptions,
  defaultMode: number,
): Resource<FileState> {
  const target = absolutePath('file', path);
  const initial = resolveOwnership(options, defaultMode);
  const named = namedOwnership(options);
  const declared: DeclaredOwnership = { ...named, defaultMode };
  const ownershipFor: FileWrite['ownershipFor'] = (state, prior) =>
    effectiveOwnership(declared, prior, existing(state, 'file'));
  const { content, digest, shown } = resolveContent(path, options, initial.mode);
  checkValidator(`file ${path}`, options.validate);
  const isHidden = isSecret(content);
  const isPublicByDefault = options.mode === undefined && isPublicMode(defaultMode);
  const mayExposeSecret =
    isPublicByDefault && shown !== undefined && (hasPrivateKey(shown) || containsSecret(shown.toString()));
  const shownContent = { digest, shown, isHidden: isHidden || mayExposeSecret };

  const keepsContent = (state: FileState): boolean =>
    state.type === 'file' && (options.replace === false || state.sha256 === digest);
  // The digest of a short secret could reveal it, so it is never put in a script.
  const script = pathScript({
    path: target,
    checksum: true,
    parents: true,
    expected: shown === undefined ? undefined : digest,
    directories: shown !== undefined && mayBeInPrivateDirectory(target),
    extra: isHidden ? printAcl : undefined,
  });
  const ownProbe = { script, parse: parseFileState };
  const probe = options.replace === false ? ownProbe : withSshdFaults(ownProbe, target);

  const resource: Resource<FileState> = {
    ...kindWithTraits('file', {
      paths: 'write',
      hasOneContent: true,
      probesPath: true,
      ...(options.replace === false && { subjects: [initialFileSubject(target)] }),
    }),
    id: path,
    needsRoot: (changes) => toManageFile(target, options, changes),
    ...checkUnnamedAttributes(withAccessNotes(probe, target, initial), [
      { path: target, declared, select: (state) => state },
    ]),
    diff: (state, prior) => listChanges(state, ownershipFor(state, prior), shownContent, options.replace),
    async apply(host, state, prior) {
      const desired = ownershipFor(state, prior);
      if (keepsContent(state)) await setOwnership(host, target, { ...desired, backup: options.backup }, state);
      else await atomicWrite(host, target, { ...options, ...desired, content });
    },
    evidence: withClaims({ paths: [target], digest }, () => {
      if (options.replace === false) return [{ path: target, type: 'file', ...named, acceptsSymlink: true }];
      const text = isByteStream(content) ? undefined : () => contentToBuffer(content).toString('latin1');
      const mayBeSecret = shownContent.isHidden || (shown === undefined && !isPublicMode(initial.mode));
      return [{ path: target, type: 'file', ...named, content: digest, text, isSecret: mayBeSecret }];
    }),
  };

  withExistence(resource, ({ type }) => type !== 'absent');
  if (isHidden && isPublicByDefault) return withOwnFaults(resource, [secretAtCurrentLine(path)]);
  if (mayExposeSecret) return withExposureCheck(resource, [target]);
  return allowBatching(resource, { target, options, ownershipFor, content, shown, keepsContent });
}

const secretAtCurrentLine = (path: string): Fault => ({ ...secretInPublicFile(path), at: findCurrentLine() });

function listChanges(
  state: FileState,
  desired: EffectiveOwnership,
  { digest, shown, isHidden }: Omit<DesiredContent, 'content'> & { readonly isHidden: boolean },
  replace = true,
): readonly Change[] {
  if (state.type === 'absent') {
    const to = formatOwnership(desired);
    if (isHidden) return [{ path: 'create file (secret)', to }];
    return [{ path: 'create file', to, ...diffText(Buffer.alloc(0), shown, false) }];
  }
  if (state.type === 'symlink' && !replace) return [];
  if (state.type !== 'file') return [typeChange(state, 'file')];

  const attributeChanges = ownershipChanges(state, desired);
  if (!replace || state.sha256 === digest) return attributeChanges;

  // A private file that becomes public held a secret that has been removed from it.
  const wasSecret = !isPublicMode(state.mode) && isPublicMode(desired.mode);
  const aclChanges = state.hasAcl === true ? [{ path: 'remove ACL (secret)' }] : [];
  if (isHidden || wasSecret) return [{ path: 'content differs (secret)' }, ...attributeChanges, ...aclChanges];

  const checksums = { from: `sha256 ${state.sha256?.slice(0, 12)}`, to: `sha256 ${digest.slice(0, 12)}` };
  const text = diffText(state.content, shown, isPrivateFile(state, desired.mode));
  return [{ path: 'content', ...checksums, ...text }, ...attributeChanges];
}

function resolveContent(path: string, options: FileOptions | CopiedFileOptions, mode: number): DesiredContent {
  if (options.content === undefined) return readSource(path, options, mode);
  if ('from' in options && options.from !== undefined)
    throw badInput(`file ${path}: both content and from are set`, { fix: 'remove one of them' });
  return describeContent(checkContent(`file ${path}`, options.content, mode));
}

interface FileWrite extends Pick<DesiredContent, 'content' | 'shown'> {
  readonly target: string;
  readonly options: CommonFileOptions;
  readonly ownershipFor: (state: FileState, prior: PriorChanges) => EffectiveOwnership;
  readonly keepsContent: (state: FileState) => boolean;
}

function allowBatching(
  resource: Resource<FileState>,
  { target, options, ownershipFor, content, shown, keepsContent }: FileWrite,
): Resource<FileState> {
  // A validator may read other files, and take any time.
  if (isByteStream(content) || options.validate !== undefined) return resource;

  return withBatchedWrite(resource, {
    path: target,
    describe(state, prior) {
      if (state.type !== 'absent' && state.type !== 'file') return undefined;

      return {
        isAsProbed: hasState(target, state),
        isAsPrivate: keepsContent(state) ? undefined : shown && hasPrivacy(target, state),
        isConverged: hasOwnership(target, ownershipFor(state, prior)),
      };
    },
  });
}

interface DesiredContent {
  readonly content: Content | ByteStream;
  readonly digest: string;
  /** The bytes that `--diff` may show. */
  readonly shown: Buffer | undefined;
}

function describeContent(content: Content): DesiredContent {
  const bytes = contentToBuffer(content);
  const digest = hash('sha256', bytes);
  return { content, digest, shown: isSecret(content) ? undefined : bytes };
}

/** A source cannot be marked as a Secret, so one that is installed with a private mode is never shown. */
function readSource(path: string, { from }: Partial<CopiedFileOptions>, mode: number): DesiredContent {
  if (from === undefined) {
    const fix = 'set `content` or `from`; an outcome has no `out` during validation and with --check';
    throw badInput(`file ${path}: it has no content`, { fix });
  }
  const source = localFile(`file ${path}`, from);
  if (source.size > maxDiffBytes) return { content: source, digest: source.sha256, shown: undefined };
  const small = describeContent(source.read());
  return isPublicMode(mode) ? small : { ...small, shown: undefined };
}

/** Returns both sides of the diff, unless one of them is binary or missing. */
function diffText(before: Buffer | undefined, after: Buffer | undefined, isPrivate: boolean): Pick<Change, 'text'> {
  if (before === undefined || after === undefined || !isText(before) || !isText(after)) return {};
  return { text: shownText(before.toString(), after.toString(), isPrivate) };
}

const isText = (bytes: Buffer): boolean => isUtf8(bytes) && !bytes.includes(0);
