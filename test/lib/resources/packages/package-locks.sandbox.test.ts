import { describe, expect, test } from 'vitest';
import { pkg } from '../../../../lib/resources/packages/package.ts';
import { runTools } from '../../../../lib/resources/packages/package-tools.ts';
import { type Script, sh } from '../../../../lib/script/sh.ts';
import { packageSandbox } from '../../../support/package-sandbox.ts';
import { converge, localWriter, type RunEnvironment } from '../../../support/resource-harness.ts';

/** Created in the sandbox just before the lock is released. */
const released = '/var/lib/lock-released';

// Holds a real lock in the same way as dpkg, apt, RPM and dnf.
const holder = `import fcntl, os, sys, time
name, seconds = sys.argv[1], float(sys.argv[2])
os.makedirs(os.path.dirname(name), exist_ok=True)
file = open(name, 'w')
if name.endswith('.pid'):
    file.write(str(os.getpid())); file.flush()
else:
    fcntl.lockf(file, fcntl.LOCK_EX)
print(os.getpid(), flush=True)
time.sleep(seconds)
open('${released}', 'w').close()
if name.endswith('.pid'): os.remove(name)`;

/** Returns an environment in which `file` is locked when a script starts, and stays locked for `seconds`. */
const lockedFor = (seconds: number, file: string, { wrap = [] }: RunEnvironment): RunEnvironment => {
  const script = '(python3 -c "$1" "$2" "$3" &) | { read -r pid; shift 3; "$@"; code=$?; kill "$pid"; exit $code; }';
  return { wrap: [...wrap, 'sh', '-c', script, 'sh', holder, file, String(seconds)] };
};

const frontend = '/var/lib/dpkg/lock-frontend';

/** Each start of apt would take a second to read the package lists of this machine. */
const removeLists = sh`rm -rf /var/lib/apt/lists/*`;

describe('package manager locks', () => {
  const commands: Readonly<Record<string, readonly (readonly [string, Script])[]>> = {
    apt: [
      [frontend, sh`tool 'apt-mark hold' apt-mark hold bash || fail`],
      ['/var/lib/dpkg/lock', sh`tool 'dpkg --configure -a' dpkg --configure -a || fail`],
      [frontend, sh`tool 'dpkg --configure -a' dpkg --configure -a || fail`],
      ['/var/lib/apt/lists/lock', sh`tool 'apt-get update' apt-get update || fail`],
      [frontend, sh`tool 'apt-get install' apt-get install bash || fail`],
      ['/var/cache/apt/archives/lock', sh`tool 'apt-get clean' apt-get clean || fail`],
    ],
    dnf: [
      ['/var/lib/rpm/.rpm.lock', sh`tool 'rpm --rebuilddb' rpm --rebuilddb || fail`],
      ['/var/lib/dnf/rpmdb_lock.pid', sh`tool 'dnf clean' dnf clean all || fail`],
    ],
  };

  test.each(Object.entries(commands))(
    'every command of %s waits for a lock held by another process',
    async (_, cases) => {
      const box = await packageSandbox();
      await box.inside(
        sh`rm -rf /etc/apt/sources.list /etc/apt/sources.list.d/*; mkdir -p /etc/yum.repos.d /etc/dnf; printf '[main]\n' >/etc/dnf/dnf.conf`,
      );
      for (const [file, script] of cases) {
        // The command may finish only after the other process has released the lock.
        const waited = sh`${script}; tool 'check that the lock was released' rm ${released} || fail`;
        expect(await runTools(localWriter('dash', lockedFor(1, file, box)), waited, {})).toMatchObject({ code: 0 });
      }
    },
  );

  test("pkg converges once apt's lock is released", async () => {
    const box = await packageSandbox();
    await box.inside(removeLists);
    const resource = pkg('bash', { hold: true });
    expect(await converge('dash', resource, lockedFor(5, frontend, box))).toHaveLength(1);
  });

  test('waiting for apt times out and names the lock holder', async () => {
    const box = await packageSandbox();
    await box.inside(removeLists);
    // A stub for sleep makes the ten minutes pass immediately.
    await box.inside(sh`rm /usr/bin/sleep; printf '#!/bin/sh\n' >/usr/bin/sleep; chmod 755 /usr/bin/sleep`);
    const held = converge('dash', pkg('bash', { hold: true }), lockedFor(60, frontend, box));
    await expect(held).rejects.toMatchObject({
      code: 'TimedOut',
      message: expect.stringMatching(
        /^timed out after 10 minutes waiting to run apt-mark hold bash: process \d+ \(python3\) holds \/var\/lib\/dpkg\/lock-frontend$/,
      ),
      details: { fix: expect.stringContaining('wait for that process') },
    });
  });
});
