import { listConnectionSettings } from '../connection/index.ts';
import { asKonvergeError, badInput } from '../core/errors.ts';
import { redact } from '../core/secret.ts';
import { didYouMean } from '../core/suggest.ts';
import type { LoadedInventory, ShownVar } from '../inventory/index.ts';
import type { Host } from '../inventory/types.ts';

/** The text of --show-vars: how the host is reached, then every var of it, each with where it comes from; never a secret. */
export async function formatVarsListing(name: string, inventory: LoadedInventory): Promise<string> {
  const host = inventory.hosts.find((each) => each.name === name);
  if (host === undefined) {
    const names = inventory.hosts.map((each) => each.name);
    throw badInput(`--show-vars: there is no host '${name}'`, {
      fix: didYouMean(name, names) ?? `hosts: ${names.join(', ')}`,
    });
  }
  return `${await wayText(host)}\n\n${columns(inventory.showVars(name) ?? [])}`;
}

/** An ssh_config that is wrong hides no vars. */
async function wayText(host: Host): Promise<string> {
  try {
    return columns(
      (await listConnectionSettings(host)).map((part) => ({ ...part, value: redact(JSON.stringify(part.value)) })),
    );
  } catch (thrown) {
    const { message, details } = asKonvergeError(thrown);
    return `# how it is reached cannot be said: ${message}; ${details.fix ?? ''}`;
  }
}

function columns(shown: readonly ShownVar[]): string {
  const width = Math.max(0, ...shown.map(({ path, value }) => path.length + value.length));
  return shown.map(({ path, value, origin }) => `${`${path}: ${value}`.padEnd(width + 4)}# ${origin}`).join('\n');
}
