import { spawnSync } from 'node:child_process';
import { isLinux, listMissing, type Machine } from '../lab/requirements.ts';

/** Decides whether a command runs in the test image, and with which container engine. */

const engines = ['docker', 'podman'] as const;
export type Engine = (typeof engines)[number];

/** Each prints `rootless` for an engine that cannot start the lab's privileged containers. */
const infoFormats: Readonly<Record<Engine, string>> = {
  docker: '{{.ServerVersion}} {{.SecurityOptions}}',
  podman: '{{.Version.Version}} {{if .Host.Security.Rootless}}rootless{{end}}',
};

/** Some Docker clients exit with 0 without a daemon, and then print no version. */
function runsAsRoot(engine: Engine): boolean {
  const args = ['info', '--format', infoFormats[engine]];
  const { status, stdout } = spawnSync(engine, args, { encoding: 'utf8', timeout: 30_000 });
  return status === 0 && /^\S/.test(stdout) && !stdout.includes('rootless');
}

/** Returns the engine that KONVERGE_ENGINE names, or else the first that works. @throws Error if the named one does not */
export function findEngine(works: (engine: Engine) => boolean = runsAsRoot): Engine | undefined {
  const name = process.env['KONVERGE_ENGINE'] ?? '';
  if (name === '') return engines.find((engine) => works(engine));
  if (name === 'none') return undefined;
  const engine = engines.find((each) => each === name);
  if (engine === undefined) throw new Error(`KONVERGE_ENGINE is ${name}: use ${engines.join(', ')} or none`);
  if (!works(engine))
    throw new Error(`${engine} does not respond, or is rootless: see \`${engine} info\`, or use sudo`);
  return engine;
}

/** Returns undefined if the machine can run the lab itself and no engine is named, or if it cannot run the image. */
export function selectEngine(machine: Machine, works?: (engine: Engine) => boolean): Engine | undefined {
  const needsImage = isLinux(machine) && machine.arch === 'x64' && listMissing(machine).length > 0;
  return needsImage || process.env['KONVERGE_ENGINE'] ? findEngine(works) : undefined;
}
