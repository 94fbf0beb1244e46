import { hash } from 'node:crypto';
import { badInput } from '../../core/errors.ts';
import { omitUndefined } from '../../core/objects.ts';
import { isSecret } from '../../core/secret.ts';
import { hasUrlCredentials } from '../../core/url-credentials.ts';
import { systemDirectories } from '../../schema/system-directories.ts';
import { type Script, sh } from '../../script/sh.ts';
import type { Change, Resource } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { type ExecOptions, execution } from '../exec-options.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import { withInputs } from '../files/claims.ts';
import { absolutePath } from '../files/paths.ts';
import { toActAs, toWriteIn } from '../needs-root.ts';
import { withQuery } from '../query.ts';
import { requirementsCheck } from './requirements-check.ts';
import {
  changeVenv,
  parseVenv,
  pendingDir,
  probeVenv,
  python,
  savedMetadata,
  type Venv,
  type VenvState,
  venvError,
  venvErrors,
} from './venv.ts';

export interface PipAbsentOptions {
  /** The names of the packages. */
  readonly packages: readonly string[];
  /** Owns the environment, and runs pip. Default: root. */
  readonly user?: string;
}

export interface PipOptions {
  /** Names with optional extras and versions, such as `gunicorn[gevent]>=23,<24`. */
  readonly packages?: readonly string[];
  /** The path of a requirements file on the host. */
  readonly requirements?: string;
  /** The interpreter that creates a missing environment. Default: `python3`. */
  readonly python?: string;
  /** Owns the environment, and runs pip. Default: root. */
  readonly user?: string;
  /** Variables for pip, such as PIP_INDEX_URL. A value may be a secret. */
  readonly env?: ExecOptions['env'];
}

/**
 * Creates a virtual environment, and installs the packages that are missing or have another version. Others stay.
 * @throws BadInput for an invalid option; Refused for a directory with other contents, or of another user
 * @example
 * ```ts
 * await ensure(pip('/opt/shop/venv', { packages: ['gunicorn==23.0.0'], user: 'shop' }));
 * ```
 */
export function pip(path: string, options: PipOptions): Resource<VenvState> {
  const { packages = [], python: interpreter = 'python3' } = options;
  const venv = toVenv('pip', path, options);
  checkPackages(`pip ${path}`, packages, requirementPattern, 'gunicorn==23.0.0');
  const requirements = options.requirements && absolutePath(`pip ${path}: requirements`, options.requirements);
  const check = sh`${python} -B -c ${requirementsCheck} ${requirements ?? ''} ${packages}`;
  // Lists the lines with a URL or a path that the last installation covered.
  const receipt = `.konverge-${hash('sha256', requirements ?? '').slice(0, 12)}`;
  const inspect = sh`[ ! -d ${pendingDir} ] && ${hasPip} || { echo 'no pip'; exit; }
[ ! -f ${receipt} ] || sed 's/^unchecked/installed/' ${receipt}
${check}`;
  const wanted = [...packages, ...(requirements === undefined ? [] : ['--requirement', requirements])];
  const install = sh`${createIfMissing(interpreter)}
${wanted.length === 0 ? sh`` : sh`${python} -m pip install ${wanted} >&2 || ${endPip}`}
${requirements === undefined ? sh`` : sh`${check} | sed -n '/^unchecked /p' >${receipt} || exit`}`;
  return {
    kind: 'pip',
    id: `${path}: ${[...packages.map(nameOf), requirements ?? []].flat().join(', ') || 'pip'}`,
    ...venvParts(venv, inspect),
    diff: (state) => listInstallations(state, packages, requirements),
    async apply(host) {
      const runOptions = { ...venv.exec.input, what: 'pip install', timeout: 3600 };
      await runWithExitCodes(host, changeVenv(venv, install), installErrors(venv, interpreter), runOptions);
    },
    evidence: withInputs(evidenceOf({ packages, requirements }), requirements === undefined ? [] : [requirements]),
    manages: settingsFor(venv, packages, 'installed'),
  };
}

/**
 * Removes packages from a virtual environment, if that exists. Their dependencies stay.
 * @throws BadInput for an invalid option; Refused for a directory with other contents, or of another user
 * @example
 * ```ts
 * await ensure(pipAbsent('/opt/shop/venv', { packages: ['debugpy'], user: 'shop' }));
 * ```
 */
export function pipAbsent(path: string, options: PipAbsentOptions): Resource<VenvState> {
  const { packages } = options;
  const venv = toVenv('pipAbsent', path, options);
  checkPackages(`pipAbsent ${path}`, packages, new RegExp(`^${namePattern}$`), 'debugpy');
  if (packages.length === 0) throw badInput(`pipAbsent ${path}: packages is empty`, { fix: 'list at least one' });
  const names = packages.map(nameOf);
  const listInstalled = ({ rows }: VenvState) =>
    rows.flatMap(parseMetadataPath).filter(({ name }) => names.includes(name));
  return {
    kind: 'pipAbsent',
    id: `${path}: ${names.join(', ')}`,
    ...venvParts(venv, sh`printf '%s\n' lib/python*/site-packages/*.*-info`),
    diff: (state) => [
      ...(state.isInterrupted ? [finishInterrupted] : []),
      ...listInstalled(state).map(({ name, version }) => ({ path: name, from: version })),
    ],
    async apply(host, state) {
      const script = uninstall(
        names,
        listInstalled(state).map((installed) => installed.path),
      );
      const errors = { ...venvErrors(venv), 84: { message: `pip cannot remove packages from ${venv.path}` } };
      await runWithExitCodes(host, changeVenv(venv, script), errors, { what: 'pip uninstall' });
    },
    evidence: evidenceOf(names),
    manages: settingsFor(venv, packages, 'absent'),
  };
}

function toVenv(kind: string, given: string, { user, env = {} }: Pick<PipOptions, 'user' | 'env'>): Venv {
  const path = absolutePath(kind, given);
  if (path === '/' || systemDirectories.has(path))
    throw badInput(`${kind} ${path}: this is a system directory`, { fix: 'use a subdirectory' });
  const [exposed] = Object.entries(env).find(([, value]) => !isSecret(value) && hasUrlCredentials(`${value}`)) ?? [];
  if (exposed !== undefined)
    throw badInput(`${kind} ${path}: ${exposed} contains credentials`, {
      fix: 'pass it as a secret, for example with secretText',
    });
  return { path, user, exec: execution(`${kind} ${path}`, { env, ...omitUndefined({ user }) }) };
}

const venvParts = (venv: Venv, inspect: Script): Pick<Resource<VenvState>, 'probe' | 'refuse' | 'needsRoot'> => ({
  probe: withQuery({ kind: 'fixed', output: 'absent\n' }, { script: probeVenv(venv, inspect), parse: parseVenv }),
  refuse: (state) => venvError(venv, state),
  needsRoot: () => sh`${toActAs(venv.user)}
${toWriteIn(venv.path)}`,
});

// The forms of PEP 508 without a URL or a marker. pip takes a name that ends like an archive for a file.
const namePattern = String.raw`(?![\w.-]*\.(?:whl|zip|tar\.gz)$)[A-Za-z0-9](?:[\w.-]*[A-Za-z0-9])?`;
const versionPattern = String.raw` *(?:[<>]=?|[~!=]=|===) *\d[\w.*+!-]*`;
const requirementPattern = new RegExp(
  `^${namePattern}(?:\\[[\\w., -]+\\])?(?:${versionPattern}(?: *,${versionPattern})*)?$`,
);

/** The message gives the position instead of the text, which may be a URL with a token. */
function checkPackages(title: string, packages: readonly string[], pattern: RegExp, example: string): void {
  const index = Array.isArray(packages)
    ? packages.findIndex((text) => typeof text !== 'string' || !pattern.test(text))
    : 0;
  if (index === -1) return;
  throw badInput(`${title}: entry ${index + 1} of packages is not valid`, {
    fix: `write a list such as ['${example}']; URLs, paths and markers belong in a requirements file`,
  });
}

/** Returns the normalized name (PEP 503) at the start of a requirement. */
const nameOf = (text: string): string =>
  text
    .replace(/[^\w.-].*/, '')
    .replaceAll(/[-_.]+/g, '-')
    .toLowerCase();

const settingsFor = ({ path }: Venv, packages: readonly string[], value: string): Readonly<Record<string, string>> =>
  Object.fromEntries(packages.map((text) => [`pip ${path} ${nameOf(text)}`, value]));

const finishInterrupted: Change = { path: 'finish an interrupted change' };

function listInstallations(
  state: VenvState,
  packages: readonly string[],
  requirements: string | undefined,
): readonly Change[] {
  const { type, rows, isInterrupted } = state;
  const wholeFile = requirements === undefined ? [] : [{ path: `install ${requirements}` }];
  if (isInterrupted) return [finishInterrupted];
  if (type !== 'venv' || rows.includes('no pip')) {
    const listed = packages.map((text) => installation(nameOf(text), '-', /[<>~!=].*/.exec(text)?.[0]));
    return [{ path: type === 'venv' ? 'install pip' : 'create virtual environment' }, ...listed, ...wholeFile];
  }
  const isNew = (row: string): boolean =>
    row === 'unreadable' || (row.startsWith('unchecked ') && !rows.includes(row.replace('unchecked', 'installed')));
  const unmet = [...new Set(rows)].filter((row) => row.startsWith('unmet ')).map((row) => row.split(' '));
  return [
    ...unmet.map(([, name = '', version = '-', specifier]) => installation(name, version, specifier)),
    ...(rows.some(isNew) ? wholeFile : []),
  ];
}

const installation = (name: string, version: string, specifier = ''): Change =>
  version === '-' ? { path: `install ${name}${specifier}` } : { path: name, from: version, to: specifier };

const hasPip = sh`{ set -- lib/python*/site-packages/pip-*.dist-info; [ -e pyvenv.cfg ] && [ -x bin/python ] && [ -d "$1" ]; }`;

/** `venv` writes the activation scripts last, and completes an environment that it has begun. */
const createIfMissing = (interpreter: string): Script => sh`if ! ${hasPip} || [ ! -e bin/activate ]; then
  if [ -e pyvenv.cfg ] && [ -e bin/activate ] && [ -x bin/python ]; then ${python} -m ensurepip --default-pip
  else ${interpreter} -I -m venv "$PWD"; fi >&2 || exit 82
fi`;

const endPip = sh`{ [ $? -gt 128 ] || remove_tree "$PWD"/${pendingDir}; exit 84; }`;

const installErrors = (venv: Venv, interpreter: string): ExitCodeErrors => ({
  ...venvErrors(venv),
  82: {
    message: `cannot create the virtual environment ${venv.path}`,
    fix: `install ${interpreter} with its venv module, which is the package python3-venv on Debian and Ubuntu`,
  },
  84: {
    message: `pip cannot install the packages in ${venv.path}`,
    fix: 'check their names and versions, and that the host reaches the index; env can set PIP_INDEX_URL',
  },
});

function parseMetadataPath(
  path: string,
): readonly { readonly path: string; readonly name: string; readonly version: string }[] {
  const [, name, version = ''] = /\/([^/~*-]+)-([^/-]+)[^/]*\.(?:dist|egg)-info$/.exec(path) ?? [];
  return name === undefined ? [] : [{ path, name: nameOf(name), version }];
}

const uninstall = (names: readonly string[], metadata: readonly string[]): Script => sh`
${metadata.length === 0 ? sh`` : sh`tar -cf ${pendingDir}/new.tar ${metadata} && mv ${pendingDir}/new.tar ${savedMetadata} || exit`}
${python} -m pip uninstall --yes ${names} >&2 || ${endPip}`;
