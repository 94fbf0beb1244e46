import { commandFailed } from '../../core/errors.ts';
import { sh } from '../../script/sh.ts';
import type { Change, Resource, Writer } from '../contract.ts';
import { applyEdit, type Edit, editChanges, editFile, type TextState, textProbe } from '../files/text-edit.ts';
import { mapLines } from '../files/text-lines.ts';
import { probeWithFile, type WithFile } from '../files/with-file.ts';
import { parseSections } from '../sections.ts';
import { commentOutSwap } from './fstab.ts';

export interface SwapState {
  /** names in /proc/swaps */
  readonly active: readonly string[];
  readonly fstab: TextState;
  /** swap units that systemd would still start: neither masked nor gone */
  readonly units: readonly string[];
  /** services that make swap at each boot, and are enabled */
  readonly makers: readonly string[];
  /** zram-generator is installed and would make a swap device at boot: zram-generator(8) */
  readonly zram: boolean;
}

/**
 * Afterwards no swap is active and none comes back: the swap lines of fstab are comments, swap units are masked (systemd
 * makes them for GPT partitions too: systemd-gpt-auto-generator(8)), services that make swap are disabled, and all lines of
 * zram-generator's configuration are comments.
 */
export function swapOff(): Resource<SwapState> {
  const probe = probeWithFile({ probe: textProbe('/etc/fstab') }, probeScript);
  return {
    kind: 'swapOff',
    id: 'swap',
    probe: { script: probe.script, parse: (out) => parseSwap(probe.parse(out)) },
    diff: swapChanges,
    apply: (host, state) => turnOff(host, state),
  };
}

const zramConf = '/etc/systemd/zram-generator.conf';

/** Of the packages dphys-swapfile, zram-config and zram-tools: each makes its swap by itself, and no unit of systemd's tells of it. */
const swapMakers = ['dphys-swapfile', 'zram-config', 'zramswap'] as const;

// An empty or comment-only file in /etc hides the one in /usr/lib and makes no device.
const probeScript = sh`
echo '#active'
{ read -r head; while read -r swap; do printf '%s\n' "$swap"; done; } 2>/dev/null </proc/swaps
echo '#units'
systemctl list-units --type swap --all --plain --no-legend 2>/dev/null
echo '#makers'
for name in ${swapMakers}; do
  for link in /etc/systemd/system/*.wants/"$name.service"; do if [ -h "$link" ]; then echo "$name"; fi; done
done
echo '#zram'
for generator in /usr/lib/systemd/system-generators/zram-generator /lib/systemd/system-generators/zram-generator; do
  [ -e "$generator" ] || continue
  if [ ! -e ${zramConf} ] || grep -q '^[[:space:]]*\[' ${zramConf}; then echo on; fi
  break
done
exit 0`;

function parseSwap({ file, more }: WithFile<TextState>): SwapState {
  const part = parseSections(more.join('\n'));
  return {
    active: part('active').map((line) => unescaped(line.replace(/\s.*$/, ''))),
    units: part('units').flatMap((line) => {
      const [name = '', load = ''] = line.split(/\s+/);
      return load === 'loaded' ? [name] : [];
    }),
    makers: [...new Set(part('makers'))],
    zram: part('zram').includes('on'),
    fstab: file,
  };
}

/** Blanks, tabs, line feeds and backslashes are octal in the kernel's tables: proc(5). */
const unescaped = (name: string): string =>
  name.replaceAll(/\\([0-7]{3})/g, (_all, code: string) => String.fromCharCode(Number.parseInt(code, 8)));

const fstabWish: Edit = { edit: (before) => mapLines(before, commentOutSwap) };

const zramWish: Edit = {
  edit: (before) =>
    before === ''
      ? '# empty on purpose: no swap on zram\n'
      : mapLines(before, (line) => line.replace(/^(?=[^#])/, '#')),
  create: 0o644,
};

function swapChanges({ active, units, makers, zram, fstab }: SwapState): readonly Change[] {
  return [
    ...active.map((name) => ({ path: 'active', from: name, to: undefined })),
    ...fstabChanges(fstab),
    ...units.map((name) => ({ path: 'unit', from: name, to: 'masked' })),
    ...makers.map((name) => ({ path: 'service', from: `${name} makes swap at boot`, to: 'disabled' })),
    ...(zram ? [{ path: 'zram-generator', from: 'makes swap at boot', to: 'empty configuration' }] : []),
  ];
}

/** A link is left alone: what systemd makes of the lines behind it are units, and these are masked. */
const fstabChanges = (fstab: TextState): readonly Change[] =>
  (fstab.type === 'file' ? editChanges(fstab, '/etc/fstab', fstabWish) : []).map((change) => ({
    ...change,
    from: 'has swap lines',
    to: 'comments',
  }));

async function turnOff(host: Writer, { active, fstab, units, makers, zram }: SwapState): Promise<void> {
  const hasLines = fstabChanges(fstab).length > 0;
  // First what would bring it back, so that a swapoff that fails (not enough memory) leaves the boot right.
  if (hasLines) await applyEdit(host, '/etc/fstab', fstabWish, fstab);
  if (zram) await editFile(host, zramConf, zramWish);
  if (makers.length > 0)
    await host.run(sh`systemctl disable --quiet -- ${makers}`, { what: 'disable what makes swap' });
  if (active.length + units.length > 0 || hasLines) await stop(host, active, units);
}

async function stop(host: Writer, active: readonly string[], units: readonly string[]): Promise<void> {
  // Units made from fstab are gone after the reload; the others are masked.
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
  throw commandFailed('swap cannot be turned off', {
    ran: `swapoff ${active.join(' ')}`,
    said: result.stderr.toString().trim(),
    fix:
      'free memory and run again; in a container /proc/swaps is that of the machine: run swapoff -a there, ' +
      'or let kubelet live with it (failSwapOn: false)',
    touched: true,
  });
}
