import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { fakeFacts, type RunOptions, realHosts } from '../../entries/testing.ts';
import type { Session } from '../../lib/connection/session.ts';
import { unreachable } from '../../lib/core/errors.ts';
import { type HostView, type Script, type Step, sh } from '../../lib/index.ts';
import type { Host } from '../../lib/inventory/types.ts';
import { unpackedPackage } from './debian-package.ts';
import { fakeSystemd } from './fake-systemctl.ts';
import { serve } from './file-server.ts';
import { requireTier } from './require-tier.ts';
import { runOn, sessionOn } from './resource-harness.ts';
import { sandbox } from './sandbox.ts';

/**
 * A host on which roles run through the engine, with real etcd and openssl. Each host has its own /etc, /var/lib,
 * /usr/local and loopback address. systemd is a stub that starts the unit's command as the unit's user.
 */
export interface EtcdHost {
  readonly view: HostView;
  /** Runs a script on the host and returns its output. @throws if the script fails */
  readonly sh: (script: string) => Promise<string>;
  /** Kills etcd without a shutdown, as a power failure would. @throws Error if it is not running */
  kill(): Promise<void>;
}

export interface RoleRunResult {
  /** The changed resources, as `mn01: file /etc/x`, or as `mn02 on mn01: …` if mn02's role changed mn01. */
  readonly changed: readonly string[];
  readonly notes: readonly string[];
}

export interface EtcdHosts {
  readonly inventory: readonly HostView[];
  host(name: string): EtcdHost;
  /** Replaces the host with an empty one that has the same name and address. */
  wipe(name: string): Promise<void>;
  /** Makes the host unreachable, or reachable again. */
  cut(name: string, isCut?: boolean): void;
  run(step: Step, on: string, options?: RunOptions): Promise<RoleRunResult>;
}

/** A range of loopback addresses per process, so that concurrent test runs do not collide. */
const block = `127.${60 + (process.pid % 150)}.${(Math.floor(process.pid / 150) % 200) + 1}`;

/** Creates control-plane hosts. Those not listed in `withoutEtcd` are etcd hosts too. */
export async function createEtcdHosts(
  names: readonly string[],
  withoutEtcd: readonly string[] = [],
  wrap = (session: Session): Session => session,
): Promise<EtcdHosts> {
  requireTier('servers', 'etcd');
  const inventory = names.map((name, i): Host => {
    const groups = withoutEtcd.includes(name) ? ['controlPlane'] : ['controlPlane', 'etcd'];
    const rest = { vars: {}, ssh: {}, become: { method: 'none' as const }, local: false };
    return { name, address: `${block}.${11 * (i + 1)}`, groups, ...rest };
  });
  const hosts = new Map<string, LiveHost>();
  for (const view of inventory) hosts.set(view.name, await createHost(view));
  const disconnected = new Set<string>();
  const find = (name: string): LiveHost => {
    const liveHost = hosts.get(name);
    if (liveHost === undefined) throw new Error(`no host ${name}`);
    return liveHost;
  };
  const engine = realHosts(inventory, async ({ name }) => {
    const { view, session } = find(name);
    if (disconnected.has(name)) throw unreachable(`${name} is unreachable`);
    return { host: view, session: wrap(session), facts: fakeFacts(view) };
  });
  return {
    inventory,
    host: find,
    async wipe(name) {
      const { view, end } = find(name);
      await end();
      hosts.set(name, await createHost(view));
    },
    cut: (name, isCut = true) => {
      if (isCut) disconnected.add(name);
      else disconnected.delete(name);
    },
    async run(step, on, options) {
      const { appliedChanges, notes } = await engine.run(step, on, options);
      const changes = appliedChanges.filter(({ status }) => status !== 'ok');
      return {
        changed: changes.map(({ by, host, name }) => `${by}${by === host ? '' : ` on ${host}`}: ${name}`),
        notes,
      };
    },
  };
}

interface LiveHost extends EtcdHost {
  readonly view: Host;
  readonly session: Session;
  readonly end: () => Promise<void>;
}

async function createHost(view: Host): Promise<LiveHost> {
  const box = await sandbox({ layers: ['/usr/local', '/usr/lib/systemd/system', '/var/cache'] });
  await fakeSystemd(box);
  const [bin = ''] = box.environment.path ?? [];
  renameSync(join(bin, 'systemctl'), join(bin, 'systemctl-fake'));
  rmSync(join(bin, 'sleep'));
  await box.stub('systemctl', systemctl);
  await box.stub('readlink', readlink);
  const { environment, end: endSandbox } = box;
  const run = (text: string) => runOn('dash', rawScript(text), environment);
  const session = sessionOn('dash', environment, view.name);
  const kill = async (): Promise<void> => {
    await outputOrThrow(view.name, run(`${requireRunningEtcd}\n${powerOff}`));
  };
  let hasEnded = false;
  const end = async (): Promise<void> => {
    if (hasEnded) return;
    hasEnded = true;
    await run(powerOff);
    endSandbox();
  };
  onTestFinished(end);
  await run(hideLocalEtcd);
  return { view, session, kill, end, sh: (text) => outputOrThrow(view.name, run(text)) };
}

const rawScript = (text: string): Script => ({ ...sh``, text });

async function outputOrThrow(name: string, running: ReturnType<typeof runOn>): Promise<string> {
  const { code, stdout, stderr } = await running;
  if (code !== 0) throw new Error(`${name}: exit ${code}: ${stderr.toString()}${stdout.toString()}`);
  return stdout.toString().trim();
}

/** Hides the test machine's own etcd package and data, so that the host starts without etcd. */
const hideLocalEtcd = `cd /var/lib/dpkg && awk 'BEGIN { RS = ""; ORS = "\\n\\n" } !/^Package: etcd/' status >status.new && cp status.new status
rm -rf /var/lib/etcd /etc/default/etcd /usr/lib/systemd/system/etcd.service`;

/**
 * A readlink stub that puts every other process into another network namespace. The sandbox sees the API servers of
 * concurrent tests, and `restore` would take them for this host's.
 */
const readlink = `case $1 in /proc/[0-9]*/ns/net) echo 'net:[0]' ;; *) exec /usr/bin/readlink "$@" ;; esac`;

const requireRunningEtcd = `grep -qs '^State:.[^Z]' "/proc/$(cat "$MEMORY/pid" || echo none)/status" ||
  { echo 'the fault was not injected: etcd is not running' >&2; exit 1; }`;

/** A zombie process counts as dead, because its parent may not have reaped it yet. */
const powerOff = `[ -e "$MEMORY/pid" ] || exit 0
pid=$(cat "$MEMORY/pid")
kill -9 "$pid"
until grep -qs '^State:.Z' "/proc/$pid/status" || [ ! -e "/proc/$pid" ]; do sleep 0.1; done
rm "$MEMORY/pid"
sed -i 's/^ActiveState=.*/ActiveState=failed/' "$MEMORY/unit"`;

/**
 * A systemctl stub that runs the unit's command. The hosts share 127.0.0.1, so it drops the listeners on that address.
 */
const systemctl = `
fake=\${0%/*}/systemctl-fake
alive() { [ -e "$MEMORY/pid" ] && kill -0 "$(cat "$MEMORY/pid")" 2>/dev/null; }
end() { if alive; then kill "$(cat "$MEMORY/pid")"; while alive; do sleep 0.1; done; fi; rm -f "$MEMORY/pid"; }
begin() {
  unit=/etc/systemd/system/etcd.service
  words=$(sed -n '/^ExecStart=/,/[^\\\\]$/p' $unit | sed 's/^ExecStart=//; s/\\\\$//; s|,https://127.0.0.1:2379||; /metrics-urls/d')
  set -a; eval "$(sed -n 's/^Environment=//p' $unit)"; [ ! -e /etc/etcd/initial.env ] || . /etc/etcd/initial.env; set +a
  user=$(sed -n 's/^User=//p' $unit)
  setsid setpriv --reuid "$user" --regid "$user" --clear-groups $words >>"$MEMORY/etcd.log" 2>&1 3>&- </dev/null &
  echo $! >"$MEMORY/pid"
}
[ "$*" != 'restart kubelet.service' ] || exit 0
case $1 in
  is-active) [ "$2" = etcd.service ] && alive && echo active || { echo inactive; exit 3; }; exit ;;
  start) alive || begin ;;
  restart) end; begin ;;
  stop) end ;;
esac
if [ -e "$MEMORY/pid" ] && ! alive; then sed -i 's/^ActiveState=.*/ActiveState=failed/' "$MEMORY/unit"; fi
exec "$fake" "$@"`;

/** Serves Debian 12's etcd binaries from a local server, in the layout of an upstream release archive. */
export async function serveEtcdRelease() {
  const folder = mkdtempSync(join(tmpdir(), 'konverge-etcd-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const rootDir = 'etcd-v3.4.23-linux-amd64';
  mkdirSync(join(folder, rootDir));
  for (const [program, name] of Object.entries({ etcd: 'etcd-server', etcdctl: 'etcd-client' }))
    copyFileSync(join(unpackedPackage(name), 'usr/bin', program), join(folder, rootDir, program));
  execFileSync('tar', ['-cf', join(folder, 'etcd.tar'), '-C', folder, rootDir]);
  const body = readFileSync(join(folder, 'etcd.tar'));
  const { url } = await serve({ '/file': { body } });
  return { amd64: { urls: [`${url}/file`], sha256: createHash('sha256').update(body).digest('hex') } };
}
