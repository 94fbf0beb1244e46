// A change restarts containerd on one host first, and is rolled back on a host where containerd does not become healthy.

import { type EndTurn, takeTurn } from '../../kube/canary.ts';
import { restoredCgroups } from '../../kube/containerd/cgroups.ts';
import { configPath } from '../../kube/containerd/directories.ts';
import { proxyFile } from '../../kube/containerd/proxy.ts';
import {
  type AnyResource,
  type Context,
  command,
  type Ensurable,
  KonvergeError,
  lines,
  type Probe,
  type Script,
  service,
  sh,
  waitFor,
} from '../../lib/index.ts';
import { backupDir, discardBackups, named, restorablePaths, restoreFiles, withQuery } from '../../lib/internal.ts';

const unitName = 'containerd.service';

const checkCri = sh`
plugins=$(/usr/local/bin/ctr --connect-timeout 5s plugins ls) || exit
echo "$plugins" | grep -E '^io\.containerd\.grpc\.v1 +cri ' || echo 'no CRI plugin'
echo "$plugins" | grep -Eq '^io\.containerd\.grpc\.v1 +cri +.* ok *$'`;

const waitForCri = waitFor('containerd CRI plugin is ready', {
  until: checkCri,
  seconds: 60,
  fix: 'look for errors of the CRI plugin in `journalctl -u containerd`',
});

interface Rollout {
  /** All that precedes the start, including `binaries` and `settings`. */
  readonly resources: readonly Ensurable[];
  /** They are not rolled back, because a newer containerd may have migrated its data. */
  readonly binaries: AnyResource;
  /** The files that containerd reads when it starts. */
  readonly settings: readonly AnyResource[];
}

const startFailures: ReadonlySet<string> = new Set(['CommandFailed', 'TimedOut', 'DidNotConverge', 'Refused']);

/** Ensures the resources and a healthy containerd that has loaded them. */
export async function rollOut(context: Context, { resources, binaries, settings }: Rollout): Promise<void> {
  const restartOn = [binaries, ...settings];
  const running = service(unitName, { enabled: true, running: true, restartOn });
  // A killed run may have saved a proxy file that the vars no longer have.
  const paths = [...new Set([...settings.flatMap(restorablePaths), proxyFile])];
  let endTurn: EndTurn | undefined;
  const inTurn: typeof running = {
    ...running,
    // The engine saves these files before it changes them. The copies outlast a killed run.
    watches: [...(running.watches ?? []), ...settings.map((resource) => ({ resource, stamp: false, backup: true }))],
    // The service asks whether it has been applied itself.
    diff: (state, prior) =>
      running.diff(state, { ...prior, changed: (other) => prior.changed(other === running ? inTurn : other) }),
    async apply(host, state, prior) {
      const change = restartOn.map(({ evidence }) => evidence?.digest).join();
      if (state.active === 'active') endTurn ??= await takeTurn(host.host, change);
      await running.apply(host, state, prior);
    },
  };
  try {
    await context.ensure(resources, restoredCgroups(restartOn), inTurn, waitForCri);
    endTurn?.(true);
  } catch (error) {
    endTurn?.(false);
    if (context.check || !(error instanceof KonvergeError) || !startFailures.has(error.code)) throw error;
    if (!(await rollBack(context, paths, endTurn !== undefined))) throw error;
    throw new KonvergeError(error.code, `${error.message}; containerd has its previous settings again`, error.details);
  }
  await context.ensure(discardedCopies(paths));
}

const hasNoCopies = (paths: readonly string[]): Script =>
  sh`for copy in ${paths.map(backupDir)}; do [ ! -d "$copy" ] || exit 1; done`;

function discardedCopies(paths: readonly string[]): AnyResource {
  const discarded = command("discard containerd's previous settings", {
    unless: hasNoCopies(paths),
    run: discardBackups(paths),
  });
  return {
    ...discarded,
    probe: withQuery({ kind: 'fixed', output: 'yes\n' }, discarded.probe),
    effect: 'temporary',
  };
}

/** Prints nothing if there is nothing to return to, as in a first installation. */
const rollbackProbe = (paths: readonly string[]): Probe<string> =>
  withQuery(
    { kind: 'fixed', output: '' },
    {
      script: named(
        'containerd-rollback',
        sh`for copy in ${[configPath, `/etc/systemd/system/${unitName}`].map(backupDir)}; do [ ! -e "$copy/absent" ] || exit 0; done
if (${hasNoCopies(paths)}); then exit 0; fi
if (${checkCri}) >/dev/null 2>&1; then echo healthy; else echo unhealthy; fi`,
      ),
      parse: (out: Buffer) => out.toString().trim(),
    },
  );

/** Returns whether it has restored the files. A containerd that has never loaded the new ones keeps running. */
async function rollBack({ ensure, read }: Context, paths: readonly string[], wasRestarted: boolean): Promise<boolean> {
  const state = await read(rollbackProbe(paths));
  if (state === '') return false;
  const restarts = wasRestarted || state === 'unhealthy';
  const script = lines(
    sh`trap '' HUP PIPE`,
    restoreFiles(paths),
    sh`[ -z "$unrestored" ] && systemctl daemon-reload || exit 1`,
    restarts ? sh`systemctl reset-failed ${unitName}; systemctl restart ${unitName}` : sh``,
  );
  const restored = command("restore containerd's previous settings", { unless: hasNoCopies(paths), run: script });
  // A saved plan would refuse it as a change.
  await ensure({ ...restored, effect: 'temporary' }, waitForCri);
  return true;
}
