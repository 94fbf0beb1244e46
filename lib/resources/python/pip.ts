import { hash } from 'node:crypto';
import { posix } from 'node:path';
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
import type { Request } from './requirements.ts';
import { requirementsCheck } from './requirements-check.ts';
import { requirementsInstall } from './requirements-install.ts';
import {
  changeVenv,
  interpreterError,
  parseVenv,
  pendingDir,
  probeVenv,
  python,
  savedMetadata,
  type Venv,
  type VenvState,
  venvError,
  venvErrors,
  withInterpreterCheck,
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
  /** Where relative paths in the requirements start. Default: the directory of the requirements file. */
  readonly cwd?: string;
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
  const id = `${path}: ${[...packages.map(nameOf), requirements ?? []].flat().join(', ') || 'pip'}`;
  const request = JSON.stringify(toRequest(id, venv, options, requirements || undefined));
  const isEmpty = packages.length === 0 && !requirements;
  const inspect = sh`[ ! -d ${pendingDir} ] && ${hasPip} || { echo 'no pip'; exit; }
${isEmpty ? sh`` : sh`${python} -B -c ${requirementsCheck} ${request}`}`;
  const install = sh`${createIfMissing(interpreter)}
${options.cwd === undefined ? sh`` : sh`(cd ${options.cwd}) || ${endChange(86)}`}
${isEmpty ? sh`` : sh`${python} -c ${requirementsInstall} ${request} >&2 || ${endPip}`}`;
  const parts = venvParts(venv, inspect);
  return {
    kind: 'pip',
    id,
    ...parts,
    probe: options.python === undefined ? parts.probe : withInterpreterCheck(parts.probe, venv, interpreter),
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
    ...venvParts(venv, sh`${hasPip} || echo 'no pip'; printf '%s\n' lib/python*/site-packages/*.*-info`),
    refuse: (state) =>
      venvError(venv, state) ?? (listInstalled(state).length > 0 ? interpreterError(venv, state) : undefined),
    diff: (state) => [
      ...(state.isInterrupted ? [finishInterrupted] : []),
      ...(state.rows.includes('no pip') && listInstalled(state).length > 0 ? [{ path: 'install pip' }] : []),
      ...listInstalled(state).map(({ name, version }) => ({ path: name, from: version })),
    ],
    async apply(host, state) {
      const script = uninstall(
        names,
        listInstalled(state).map((installed) => installed.path),
      );
      const errors = { ...pipErrors(venv), 84: { message: `pip cannot remove packages from ${venv.path}` } };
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

function toRequest(id: string, { path }: Venv, options: PipOptions, requirements: string | undefined): Request {
  const { packages = [], env = {}, cwd = requirements === undefined ? path : posix.dirname(requirements) } = options;
  const receiptFor = (key: string): string => `.konverge-${hash('sha256', key).slice(0, 12)}`;
  return {
    packages,
    requirements,
    cwd: absolutePath(`pip ${path}: cwd`, cwd),
    variables: Object.fromEntries(
      Object.entries(env).flatMap(([name, value]) => (isSecret(value) ? [] : [[name, `${value}`]])),
    ),
    sourcesReceipt: receiptFor(requirements ?? `sources of ${id}`),
    inputsReceipt: receiptFor(id),
  };
}

const venvParts = (venv: Venv, inspect: Script): Pick<Resource<VenvState>, 'probe' | 'refuse' | 'needsRoot'> => ({
  probe: withQuery({ kind: 'fixed', output: 'absent\n' }, { script: probeVenv(venv, inspect), parse: parseVenv }),
  refuse: (state) => venvError(venv, state) ?? interpreterError(venv, state),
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
  const unmet = [...new Set(rows)].filter((row) => row.startsWith('unmet ')).map((row) => row.split(' '));
  const versions = new Map(unmet.map(([, name = '', version = '-']) => [name, version]));
  const specifiersOf = (name: string): string =>
    unmet.flatMap(([, other, , specifier]) => (other === name && specifier ? [specifier] : [])).join(',');
  return [
    ...[...versions].map(([name, version]) => installation(name, version, specifiersOf(name))),
    ...(rows.includes('undecided') ? [{ path: `install ${requirements ?? packages.join(', ')}` }] : []),
  ];
}

const installation = (name: string, version: string, specifier = ''): Change =>
  version === '-' ? { path: `install ${name}${specifier}` } : { path: name, from: version, to: specifier };

const hasPip = sh`{ set -- lib/python*/site-packages/pip-*.dist-info; [ -e pyvenv.cfg ] && [ -x bin/python ] && [ -d "$1" ]; }`;

/** An environment from `uv venv` or `venv --without-pip` has no pip. */
const installPip = sh`${python} -m ensurepip --default-pip >&2 || exit 83`;

/** `venv` writes the activation scripts last, and completes an environment that it has begun. */
const createIfMissing = (interpreter: string): Script => sh`if ! ${hasPip} || [ ! -e bin/activate ]; then
  if [ -e pyvenv.cfg ] && [ -e bin/activate ] && [ -x bin/python ]; then ${installPip}
  else ${interpreter} -I -m venv "$PWD" >&2 || exit 82; fi
fi`;

const endChange = (code: number): Script => sh`{ remove_tree "$PWD"/${pendingDir}; exit ${code}; }`;

const endPip = sh`{ [ $? -le 128 ] || exit 84
  ${python} -m pip --version >/dev/null 2>&1 || ${endChange(85)}
  ${endChange(84)}; }`;

const pipErrors = (venv: Venv): ExitCodeErrors => ({
  ...venvErrors(venv),
  83: {
    message: `${venv.path} has no pip, and its Python cannot install one`,
    fix: "install Python's ensurepip module, which is the package python3-venv on Debian and Ubuntu",
  },
  85: {
    message: `the pip of ${venv.path} does not run`,
    fix: 'remove the environment, so that the next run creates it again',
  },
});

const installErrors = (venv: Venv, interpreter: string): ExitCodeErrors => ({
  ...pipErrors(venv),
  86: { message: 'pip cannot enter its working directory', fix: 'create it first, or correct cwd' },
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
${metadata.length === 0 ? sh`${hasPip} || ${endChange(0)}` : sh`${hasPip} || ${installPip}`}
${python} -m pip uninstall --yes ${names} >&2 || ${endPip}`;
