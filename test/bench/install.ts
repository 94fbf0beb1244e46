// Compares an installation with its floor. It reads the events that `site --log FILE` has written.
import { readFileSync } from 'node:fs';
import { profileInstallation } from './install/profile.ts';

const [file] = process.argv.slice(2);
if (file === undefined)
  throw new Error('usage: npm run bench:install -- FILE, where `site --log FILE` has written FILE');

const { ms, parts } = profileInstallation(readFileSync(file, 'utf8'));
const formatRow = (name: string, partMs: number): string =>
  `${(partMs / 1000).toFixed(1).padStart(6)} s ${((100 * partMs) / ms).toFixed(0).padStart(4)} %  ${name}`;

for (const part of parts) {
  console.log(formatRow(part.name, part.ms));
  for (const step of part.steps.filter((each) => each.ms >= 1000)) console.log(formatRow(`  ${step.name}`, step.ms));
}
const floorMs = parts.reduce((sum, part) => sum + (part.isFloor ? part.ms : 0), 0);
console.log(formatRow('The floor', floorMs));
console.log(formatRow(`The installation, ${(ms / floorMs).toFixed(2)} × its floor`, ms));
