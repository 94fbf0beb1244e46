import { isUtf8 } from 'node:buffer';
import { hash } from 'node:crypto';
import { type KonvergeError, probeFailed, refused } from '../../core/errors.ts';
import { refuseFault } from '../../core/faults.ts';
import { findConvertedObject, reportConvertedObject } from '../../core/object-text.ts';
import { captureStack, findUserLine } from '../../core/stack.ts';
import { sh } from '../../script/sh.ts';
import { type BatchedWrite, withBatchedWrite } from '../batched-write.ts';
import type { Change, Probe, Resource, ResourceTraits, RestartTrigger, Writer } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { toWrite } from '../needs-root.ts';
import { parseOrThrow } from '../parse.ts';
import { kindWithTraits } from '../traits.ts';
import { hasPrivacy, hasState } from './as-probed.ts';
import { atomicRewrite, atomicWrite, checkValidator, type Validator } from './atomic-write.ts';
import { type PathFacts, withClaims } from './claims.ts';
import { formatMode, hasOwnership } from './ownership.ts';
import {
  describeType,
  inspectPath,
  isUnreadable,
  type PathState,
  parsePathState,
  parseWithDirectories,
  typeChange,
} from './path-probe.ts';
import { mayBeInPrivateDirectory, pathScript } from './path-script.ts';
import { absolutePath } from './paths.ts';
import { isPrivateFile, secretInPublicFile, shownText } from './privacy.ts';
import { editInEncoding, losesLinesAfterCr, readText } from './text-encoding.ts';
import { mapLines } from './text-lines.ts';

export interface EditOptions {
  /** Describes the desired state, such as `mn01 is not on a loopback address`. */
  readonly name: string;
  /** Maps a line (without its ending) to its replacement, or to undefined to delete it. Must be pure and idempotent. */
  readonly each: (line: string) => string | undefined;
  /** Checks the edited content in a temporary file. A non-zero exit leaves the file unchanged. */
  readonly validate?: Validator;
}

/** The options of the resources that write a part of a file. */
export interface PartOptions {
  /** Creates the file if it is missing. By default, a missing file is an error. */
  readonly create?: boolean;
  /** Default: the current mode, or 0644 for a new file. */
  readonly mode?: number;
  /** Checks the edited content in a temporary file. A non-zero exit leaves the file unchanged. */
  readonly validate?: Validator;
}

/**
 * Transforms every line of a file that other programs also manage. Use it when `line` and `block` do not fit. Other
 * bytes, the owner, mode, ACLs, extended attributes and SELinux label are preserved. A symlink is refused.
 * @example
 * ```ts
 * const each = (text: string) => (text.startsWith('deb-src ') ? undefined : text);
 * await ensure(edit('/etc/apt/sources.list', { name: 'no source packages', each }));
 * ```
 */
export function edit(path: string, { name, each, validate }: EditOptions): Resource<TextState> {
  // `each` runs later, when the role is no longer on the stack.
  const declaration = captureStack(edit);
  const checkedEach = (line: string): string | undefined => {
    const result = each(line);
    // What the host's own line contains is not the author's mistake.
    if (result !== undefined && result !== line && findConvertedObject(line) === undefined)
      reportConvertedObject(result, () => findUserLine(declaration.stack));
    return result;
  };
  return editResource('edit', path, name, {
    edit: (before) => mapLines(before, checkedEach),
    validate,
    touchesOtherValues: true,
    // The digest cannot cover the function, so it needs a stamp.
    traits: { hasOneContent: true, needsStamp: true },
  });
}

interface PartEdit extends Edit, Pick<PathFacts, 'concerns' | 'placement'> {
  /** Set if the edit replaces whole lines, and would therefore lose the lines that a lone CR joins to them. */
  readonly replacesLines?: boolean;
  /** Set if the edit of an empty file is known not to be empty, which saves trying it for every host. */
  readonly addsText?: boolean;
  /** Default: the name stands for the desired state. */
  readonly evidence?: RestartTrigger;
  readonly traits?: ResourceTraits;
}

/** Creates a resource that manages part of a file, which may be in UTF-16. The id is `PATH: NAME`. */
export function editResource(kind: string, path: string, name: string, part: PartEdit): Resource<TextState> {
  const target = absolutePath(kind, path);
  checkValidator(`${kind} ${path}`, part.validate);
  const desired: Edit = { ...part, edit: (before) => editInEncoding(before, part.edit) };

  const isExposed = (state: TextState): boolean =>
    part.isSecret === true && part.mode === undefined && state.type === 'file' && !isPrivateFile(state);

  const resource: Resource<TextState> = {
    ...kindWithTraits(kind, { paths: 'edit', ...part.traits }),
    id: `${path}: ${name}`,
    needsRoot: () => toWrite(target),
    probe: textProbe(target),
    diff: (state) => (isUnreadable(state) ? [{ path: 'edit, if it exists' }] : editChanges(state, desired)),
    apply: (host, state) => applyEdit(host, target, desired, state),
    refuse: (state) =>
      encodingError(target, state, part) ?? (isExposed(state) ? refuseFault(secretInPublicFile(path)) : undefined),
    evidence: withClaims(part.evidence ?? evidenceOf([kind, target, name], [target]), () => [
      // An edit that only removes or changes lines accepts a missing file.
      {
        path: target,
        type: part.addsText === true || desired.edit('') !== '' ? 'file' : undefined,
        mode: part.mode,
        edit: desired.edit,
        editKind: kind,
        concerns: part.concerns,
        placement: part.placement,
      },
    ]),
  };
  // A validator may read other files, and take any time.
  if (part.validate !== undefined) return resource;
  return withBatchedWrite(resource, { path: target, describe: (state) => describeBatchedEdit(target, desired, state) });
}

function describeBatchedEdit(path: string, desired: Edit, state: TextState): BatchedWrite<TextState> | undefined {
  if (state.type !== 'file' && state.type !== 'absent') return undefined;

  const { before, after: content } = editContent(state, desired);
  const isAsProbed = hasState(path, state.type === 'file' ? { ...state, sha256: hash('sha256', before) } : state);
  // An edit that is not idempotent fails after its write, so no other may follow it.
  if (!editContent({ ...state, content }, desired).after.equals(content)) return { isAsProbed, isAlone: true };

  const { mode, create } = desired;
  if (state.type === 'file') {
    return {
      isAsProbed,
      isAsPrivate: hasPrivacy(path, state),
      isConverged: mode === undefined ? undefined : hasOwnership(path, { mode }),
      after: { ...state, content, mode: mode ?? state.mode },
    };
  }

  return { isAsProbed, isConverged: create === undefined ? undefined : hasOwnership(path, { mode: create }) };
}

const newFileOwners = { owner: 'root', group: 'root' };

function encodingError(path: string, state: TextState, part: PartEdit): KonvergeError | undefined {
  const { problem, text = '' } = readText(state.content ?? Buffer.alloc(0));
  const fix = 'convert the file to UTF-8 with LF or CRLF line endings, or manage all of it with file()';
  if (problem !== undefined) return refused(`${path} ${problem}`, { fix });
  if (part.replacesLines !== true || !losesLinesAfterCr(text, part.edit)) return undefined;
  return refused(`${path} has lines that end in a lone CR, and the edit would delete the lines after them`, { fix });
}

/** Returns the content as the byte string that the edit of an `editResource` receives. */
export const textOf = ({ content }: TextState): string => (content && readText(content).text) ?? '';

export type TextState = PathState & { readonly content?: Buffer };

const readContent = sh`cat "$p"`;

/** Reads the whole file, because the edited content is computed on the controller. */
export function textProbe(path: string): Probe<TextState> {
  const script = inspectPath(path, readContent);
  if (!mayBeInPrivateDirectory(path)) return { script, parse: (out) => parseTextState(out, false) };
  return {
    script: pathScript({ path, directories: true, extra: readContent }),
    parse: (out) => parseTextState(out, true),
  };
}

function parseTextState(out: Buffer, hasDirectories: boolean): TextState {
  const { state, rest } = hasDirectories ? parseWithDirectories(out) : parsePathState(out);
  return state.type === 'file' ? { ...state, content: rest } : state;
}

/** An edit to part of a file that other programs also manage. */
export interface Edit {
  /** Describes the edit in the change line. Default: `edit file`. */
  readonly action?: string;
  /**
   * Maps the old text (`''` for a missing file) to the new text. Must be pure and idempotent. Both are byte strings
   * (see `toByteString`), so content in any encoding is preserved.
   */
  readonly edit: (before: string) => string;
  /** Creates a missing file with this mode. Without it, an edit that adds to a missing file is refused. */
  readonly create?: number | undefined;
  /** Default: keep the current mode. */
  readonly mode?: number | undefined;
  readonly validate?: Validator | undefined;
  /** Keeps the text out of `--diff`. */
  readonly isSecret?: boolean;
  /** Set if a changed line may hold the values of other keys. A file that is not world-readable then has no `--diff`. */
  readonly touchesOtherValues?: boolean;
}

function editContent(state: TextState, desired: Edit): { readonly before: Buffer; readonly after: Buffer } {
  const before = state.content ?? Buffer.alloc(0);
  return { before, after: Buffer.from(desired.edit(before.toString('latin1')), 'latin1') };
}

export function editChanges(state: TextState, desired: Edit): readonly Change[] {
  if (state.type !== 'file' && state.type !== 'absent') return [typeChange(state, 'file')];
  const { before, after } = editContent(state, desired);
  const changes: Change[] = [];
  if (!before.equals(after)) {
    const isPrivate = isPrivateFile(state, desired.mode);
    const path = desired.action ?? 'edit file';
    if (desired.isSecret === true) changes.push({ path: `${path} (secret)` });
    else if (isPrivate && desired.touchesOtherValues === true) changes.push({ path });
    else changes.push({ path, text: diffText(before, after, isPrivate) });
  }
  if (state.type === 'file' && desired.mode !== undefined && state.mode !== desired.mode) {
    changes.push({ path: 'mode', from: formatMode(state.mode), to: formatMode(desired.mode) });
  }
  return changes;
}

/** Decodes both sides, as UTF-8 if possible. */
function diffText(oldBytes: Buffer, newBytes: Buffer, isPrivate: boolean): NonNullable<Change['text']> {
  const convert = (bytes: Buffer): Buffer => Buffer.from(readText(bytes).text ?? bytes.toString('latin1'), 'latin1');
  const [before, after] = [convert(oldBytes), convert(newBytes)];
  const encoding = isUtf8(before) && isUtf8(after) ? 'utf8' : 'latin1';
  return shownText(before.toString(encoding), after.toString(encoding), isPrivate);
}

/**
 * Writes the edited file, preserving its other bytes, owner, mode, ACLs, extended attributes and SELinux label.
 * @throws Refused if the path is not a regular file, or is missing and `create` is not set
 */
export async function applyEdit(host: Writer, path: string, desired: Edit, state: TextState): Promise<void> {
  const { before, after: content } = editContent(state, desired);
  const { mode, validate } = desired;
  if (state.type === 'file') return atomicRewrite(host, path, { content, before, mode, validate });
  if (state.type !== 'absent') {
    throw refused(`${path} is a ${describeType(state)}`, {
      fix: 'use the path of the actual file, or put a regular file there',
    });
  }
  if (desired.create === undefined) {
    throw refused(`${path} does not exist`, {
      fix: 'install the package that provides it first, or create it with file()',
    });
  }
  return atomicWrite(host, path, { ...newFileOwners, content, mode: desired.create, validate });
}

/** Reads a file and writes it if the edit changes it. Use it in an `apply` that does more than edit the file. */
export async function editFile(host: Writer, path: string, desired: Edit): Promise<void> {
  const probe = textProbe(path);
  const { stdout } = await host.run(probe.script, { what: `read ${path}`, secret: true });
  const state = parseOrThrow(
    () => probe.parse(stdout),
    (cause) => probeFailed(`cannot parse the probe output for ${path}`, { cause, ran: probe.script.text }),
  );
  if (editChanges(state, desired).length > 0) await applyEdit(host, path, desired, state);
}
