import { commandFailed } from '../../core/errors.ts';
import { sections } from '../../script/sections.ts';
import { sh } from '../../script/sh.ts';
import type { Change, Resource, Writer } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { applyEdit, type Edit, editChanges, editFile, type TextState, textProbe } from '../files/edit.ts';
import { mapLines } from '../files/text-lines.ts';
import { probeWithFile } from '../files/with-file.ts';
import { onlyRootCan } from '../needs-root.ts';
import { trimmedLines } from '../parse.ts';
import { unescapeOctal } from './fstab.ts';

export interface SwapState {
  /** The names in /proc/swaps. */
  readonly active: readonly string[];
  readonly fstab: TextState;
  /** The swap units that systemd has loaded and would still start. */
  readonly units: readonly string[];
  /** The enabled services that create swap at boot. */
  readonly services: readonly string[];
  /** True if zram-generator(8) is installed and would create a swap device at boot. */
  readonly zram: boolean;
}

/**
 * Turns swap off, now and after a reboot. Comments out the swap lines in fstab and the zram-generator configuration,
 * disables services that create swap, and masks swap units, which systemd also generates for GPT partitions
 * (systemd-gpt-auto-generator(8)).
 * @example
 * ```ts
 * await ensure(swapOff());
 * ```
 */
export function swapOff(): Resource<SwapState> {
  return {
    kind: 'swapOff',
    id: 'swap',
    needsRoot: onlyRootCan('turn off swap'),
    probe: probeWithFile({ probe: textProbe('/etc/fstab') }, swapSections.script, parseSwap),
    diff: swapChanges,
    apply: turnOff,
    evidence: evidenceOf('swap off'),
  };
}

const zramConf = '/etc/systemd/zram-generator.conf';

/** The services of dphys-swapfile, zram-config and zram-tools, which create swap without a systemd swap unit. */
const swapServices = ['dphys-swapfile', 'zram-config', 'zramswap'] as const;

// An empty or comment-only zram-generator.conf in /etc overrides the one in /usr/lib and creates no device.
const swapSections = sections(
  'swap',
  {
    active: sh`{ read -r head; while read -r swap; do printf '%s\n' "$swap"; done; } 2>/dev/null </proc/swaps`,
    units: sh`systemctl list-units --type swap --all --plain --no-legend 2>/dev/null`,
    services: sh`for name in ${swapServices}; do
  for link in /etc/systemd/system/*.wants/"$name.service"; do if [ -h "$link" ]; then echo "$name"; fi; done
done`,
    zram: sh`for generator in /usr/lib/systemd/system-generators/zram-generator /lib/systemd/system-generators/zram-generator; do
  [ -e "$generator" ] || continue
  if [ ! -e ${zramConf} ] || grep -q '^[[:space:]]*\[' ${zramConf}; then echo on; fi
  break
done
exit 0`,
  },
  (output): Omit<SwapState, 'fstab'> => ({
    active: trimmedLines(output('active')).map((line) => unescapeOctal(line.replace(/\s.*$/, ''))),
    units: trimmedLines(output('units')).flatMap((line) => {
      const [name = '', load = ''] = line.split(/\s+/);
      return load === 'loaded' ? [name] : [];
    }),
    services: [...new Set(trimmedLines(output('services')))],
    zram: output('zram').trim() === 'on',
  }),
);

const parseSwap = (fstab: TextState, lines: readonly string[]): SwapState => ({
  ...swapSections.parse(Buffer.from(`${lines.join('\n')}\n`)),
  fstab,
});

const fstabEdit: Edit = {
  action: 'comment out swap in /etc/fstab',
  edit: (before) => mapLines(before, commentOutSwap),
};

const zramEdit: Edit = {
  edit: (before) =>
    before === ''
      ? '# empty on purpose: no swap on zram\n'
      : mapLines(before, (line) => line.replace(/^(?=[^#])/, '#')),
  create: 0o644,
};

function swapChanges({ active, units, services, zram, fstab }: SwapState): readonly Change[] {
  return [
    ...active.map((name) => ({ path: `turn off ${name}` })),
    ...fstabChanges(fstab),
    ...units.map((name) => ({ path: `mask ${name}` })),
    ...services.map((name) => ({ path: `disable ${name}` })),
    ...(zram ? [{ path: 'disable zram-generator' }] : []),
  ];
}

/** A symlinked fstab is not edited. The swap units that systemd generates from it are masked instead. */
const fstabChanges = (fstab: TextState): readonly Change[] =>
  fstab.type === 'file' ? editChanges(fstab, fstabEdit) : [];

async function turnOff(host: Writer, { active, fstab, units, services, zram }: SwapState): Promise<void> {
  const hasLines = fstabChanges(fstab).length > 0;
  // Change the boot configuration first, so that it is correct even if swapoff fails for lack of memory.
  if (hasLines) await applyEdit(host, '/etc/fstab', fstabEdit, fstab);
  if (zram) await editFile(host, zramConf, zramEdit);
  if (services.length > 0)
    await host.run(sh`systemctl disable --quiet -- ${services}`, { what: 'disable swap services' });
  if (active.length + units.length > 0 || hasLines) await deactivate(host, active, units);
}

async function deactivate(host: Writer, active: readonly string[], units: readonly string[]): Promise<void> {
  // Units generated from fstab disappear with the reload. The remaining ones are masked.
  const script = sh`
for name in ${active}; do
  swapoff "$name" || exit 65
done
systemctl daemon-reload || exit
for unit in ${units}; do
  if [ "$(systemctl show --value -p LoadState -- "$unit")" = loaded ]; then
    systemctl stop -- "$unit" && systemctl mask -- "$unit" || exit
  fi
done`;
  const result = await host.run(script, { okCodes: [0, 65], timeout: 1800, what: 'swapoff' });
  if (result.code === 0) return;
  throw commandFailed('cannot turn off swap', {
    ran: `swapoff ${active.join(' ')}`,
    said: result.stderr.toString().trim(),
    fix:
      'free memory and run again; in a container, /proc/swaps belongs to the container host, so run swapoff -a there ' +
      'or set failSwapOn: false for the kubelet',
    touched: true,
  });
}

/** Matches an active fstab(5) line whose third field, the type, is `swap`. */
const swapLine = /^[ \t]*[^# \t][^ \t]*[ \t]+[^ \t]+[ \t]+swap([ \t]|$)/;

export const commentOutSwap = (line: string): string => (swapLine.test(line) ? `#${line}` : line);
