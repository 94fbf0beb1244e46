import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type SampleKind, writeSampleAddon } from '../../lab/addons.ts';
import { helmVersion, overridesWithHelm } from '../../lab/overrides.ts';

const kinds: readonly SampleKind[] = [
  ...Array.from({ length: 5 }, () => 'chart' as const),
  ...Array.from({ length: 3 }, () => 'manifest' as const),
  ...Array.from({ length: 2 }, () => 'kustomization' as const),
];

/** Writes ten add-ons to a temporary folder. Returns the arguments of site.ts that install them, and those that remove them. */
export function tenAddons() {
  const folder = mkdtempSync(join(tmpdir(), 'konverge-addons-'));
  const toArgs = (file: string, settings: (name: string, kind: SampleKind) => object): readonly string[] => {
    const addons = Object.fromEntries(kinds.map((kind, i) => [`bench-${i}`, settings(`bench-${i}`, kind)]));
    const { mirror, checksums } = overridesWithHelm;
    writeFileSync(join(folder, file), JSON.stringify({ addons, mirror, checksums, versions: { helm: helmVersion } }));
    return ['-e', `@${join(folder, file)}`];
  };
  return {
    present: toArgs('present.yaml', (name, kind) => ({ ...writeSampleAddon(folder, name, kind), namespace: name })),
    absent: toArgs('absent.yaml', () => ({ state: 'absent', delete: ['namespace'] })),
    deleteFiles: () => rmSync(folder, { recursive: true }),
  };
}
