import { badInput } from '../../core/errors.ts';
import { checkHostData } from '../../core/host-data.ts';
import { getOwn } from '../../core/objects.ts';
import { composedSecret, type Secret, secret } from '../../core/secret.ts';
import type { Resource } from '../contract.ts';
import { parseVariable } from '../exec-options.ts';
import { envSyntaxes, formatEnvValue } from './env-format.ts';
import { fileWithDefaultMode } from './file.ts';
import type { OwnershipOptions } from './ownership.ts';
import type { FileState } from './path-probe.ts';

export interface EnvFileOptions extends OwnershipOptions {
  /** The program that reads the file: systemd's `EnvironmentFile=`, Docker Compose's `env_file` or `.env`, or a shell's `.`. */
  readonly reader: 'systemd' | 'compose' | 'shell';
}

const header = '# Managed by konverge. Manual changes are overwritten.\n';

/**
 * Manages a file of environment variables (default 0600 root:root), quoted so that `reader` gets each value unchanged.
 * It is a `file`, whose content is secret if any value is.
 * @throws BadInput for a name or a value that the reader cannot hold
 * @example
 * ```ts
 * const settings = envFile('/etc/shop.env', { PORT: 8080, TOKEN: secret('example') }, { reader: 'systemd' });
 * await ensure(settings, service('shop', { running: true, restartOn: [settings] }));
 * ```
 */
export function envFile(
  path: string,
  variables: Readonly<Record<string, string | number | Secret<string>>>,
  options: EnvFileOptions,
): Resource<FileState> {
  const title = `envFile ${path}`;
  const { reader, mode, owner, group } = { ...options };
  const syntax = getOwn(envSyntaxes, reader);
  if (syntax === undefined) {
    throw badInput(`${title}: reader is missing or unknown`, {
      fix: "name the program that reads the file: { reader: 'systemd' }, 'compose' or 'shell'",
    });
  }

  checkHostData(title, variables);
  const parsed = Object.entries(variables).map(([name, value]) => parseVariable(title, name, value));

  const lines = parsed.map(({ name, value, isHidden }) => {
    const written = formatEnvValue(title, syntax, name, value);
    // A program may print a line of the file, so the escaped form is masked too.
    if (isHidden) secret(written);
    return `${syntax.prefix}${name}=${written}\n`;
  });

  const text = header + lines.join('');
  const content = parsed.some(({ isHidden }) => isHidden) ? composedSecret(text) : text;
  return fileWithDefaultMode(path, { content, mode, owner, group }, 0o600);
}
