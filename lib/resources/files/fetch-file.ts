import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { badInput, refused } from '../../core/errors.ts';
import { wholeRunState } from '../../core/run.ts';
import { type LocalCopy, readLocalCopy, writeLocalCopy } from '../../local/destination.ts';
import { sh } from '../../script/sh.ts';
import type { Change, Resource, Writer } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import { toRead } from '../needs-root.ts';
import { formatMode, resolveOwnership } from './ownership.ts';
import { type FileState, isMissing, parseFileState } from './path-probe.ts';
import { pathScript } from './path-script.ts';
import { absolutePath } from './paths.ts';
import { defineSafePath, safePathErrors } from './safe-path.ts';

interface CommonFetchOptions {
  /** The mode of the copy. Default: 0600. */
  readonly mode?: number;
  /** Does nothing if the file is missing on the host. By default, that is an error. */
  readonly ifExists?: boolean;
}

/** Paths on the controller are relative to the working directory, absolute, or `file:` URLs. */
export type FetchOptions = CommonFetchOptions &
  (
    | {
        /** The directory in which the copy is `HOST/PATH`. */
        readonly into: string | URL;
        /** The `host` of the role's context. */
        readonly host: { readonly name: string };
        readonly to?: undefined;
      }
    | {
        /** The exact path of the copy, which only one host may use. */
        readonly to: string | URL;
      }
  );

export interface FetchState {
  readonly remote: FileState;
  readonly local: LocalCopy | undefined;
}

/**
 * Copies a file from the host to the controller, unless the copy has the same checksum. The content is streamed and
 * never displayed. Root's symlink is followed. The outcome's `out` is the path of the copy.
 * @throws BadInput without a destination
 * @example
 * ```ts
 * await ensure(fetch('/var/log/dpkg.log', { into: 'logs', host }));
 * ```
 */
export function fetch(path: string, options: FetchOptions): Resource<FetchState, string> {
  const source = absolutePath('fetch', path);
  const local = destinationOf(source, options);
  const { mode } = resolveOwnership(options, 0o600);
  const resource: Resource<FetchState, string> = {
    kind: 'fetch',
    id: path,
    needsRoot: () => toRead(source),
    probe: {
      script: pathScript({ path: source, follow: true, checksum: true }),
      parse: (out) => ({ remote: parseFileState(out), local: readLocalCopy(local) }),
    },
    diff({ remote, local: copy }, prior): readonly Change[] {
      // A log may have grown since it was copied.
      if (prior.changed(resource) && copy !== undefined) return [];
      if (options.ifExists === true && (isMissing(remote) || remote.type === 'symlink')) return [];
      if (remote.type !== 'file' || copy === undefined || remote.sha256 !== copy.sha256)
        return [{ path: `copy to ${local}` }];
      return copy.mode === mode
        ? []
        : [{ path: `mode of ${local}`, from: formatMode(copy.mode), to: formatMode(mode) }];
    },
    async apply(host) {
      claimDestination(local, host, options);
      const script = sh`${defineSafePath()}
enter_parent ${source} && open_file "$entry" || exit
cat "$file"`;
      await writeLocalCopy(local, mode, (onStdout) =>
        runWithExitCodes(host, script, exitCodeErrors(source), {
          what: `read ${source}`,
          secret: true,
          timeout: 86_400,
          onStdout,
        }),
      );
      return local;
    },
    evidence: evidenceOf(['fetch', source]),
  };
  return resource;
}

function destinationOf(source: string, options: FetchOptions): string {
  const toPath = (path: string | URL | undefined): string => {
    if (path instanceof URL && path.protocol === 'file:') return resolve(fileURLToPath(path));
    if (typeof path === 'string' && path !== '' && !path.includes('\0')) return resolve(path);
    throw badInput(`fetch ${source}: the destination is not a path on the controller`, {
      fix: 'set `into` to a directory and pass `host`, or set `to` to a file',
    });
  };
  if (options.to !== undefined) return toPath(options.to);
  const dir = toPath(options.into);
  const name: string | undefined = options.host?.name;
  if (name === undefined || /^\.{0,2}$|\//.test(name))
    throw badInput(`fetch ${source}: \`into\` needs the host, whose name becomes a directory`, {
      fix: "pass `host` from the role's context",
    });
  return join(dir, name, source);
}

const getHostsByDestination = wholeRunState(() => new Map<string, string>());

/** @throws Refused if the copy would overwrite that of another host */
function claimDestination(local: string, { host }: Writer, options: FetchOptions): void {
  const owner = options.to === undefined ? options.host.name : (getHostsByDestination().get(local) ?? host);
  if (owner !== host) {
    throw refused(`${local} is the copy for host ${owner}`, {
      fix: 'use `into` with the `host` that the file is fetched from, so that each host has its own copy',
    });
  }
  getHostsByDestination().set(local, host);
}

function exitCodeErrors(path: string): ExitCodeErrors {
  const missing = {
    message: `${path} does not exist or is not a regular file`,
    fix: 'check the path, or set ifExists: true; pack a directory with tar first',
    touched: false,
  };
  return { ...safePathErrors(path), 69: missing, 70: missing };
}
