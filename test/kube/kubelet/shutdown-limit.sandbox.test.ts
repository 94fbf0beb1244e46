import { describe, expect, test } from 'vitest';
import { noteShutdownLimit, raiseShutdownLimit } from '../../../kube/kubelet/shutdown-limit.ts';
import { type Probe, tasks } from '../../../lib/index.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { runRole } from '../../support/role-machine.ts';
import { sandbox } from '../../support/sandbox.ts';

const packaged = '/usr/lib/systemd/logind.conf.d/unattended-upgrades-logind-maxdelay.conf';
const folder = '/etc/systemd/logind.conf.d';

describe.each(shells)('the limit of logind in %s', (shell) => {
  test("is raised over that of a package, and noted if it is the operator's own", async () => {
    const box = await sandbox();
    const setDelay = (path: string, value: string) =>
      box.put(path, `[Login]\n# /a comment\nInhibitDelayMaxSec=${value}\n`);
    async function notesFor(seconds: number): Promise<string> {
      const notes: string[] = [];
      const read = async <State>(probe: Probe<State>) =>
        probe.parse(Buffer.from((await runOn(shell, probe.script, box.environment)).stdout));
      await noteShutdownLimit({ read, note: (text) => notes.push(text) }, seconds);
      return notes.join();
    }
    await box.put(packaged, '');
    expect(await notesFor(120)).toBe('');
    await setDelay('/etc/systemd/logind.conf', '5');
    expect(await notesFor(120)).toBe('');
    await setDelay(`${folder}/10-own.conf`, '10');
    expect(await notesFor(120)).toBe('');

    await setDelay(packaged, '30');
    await setDelay(`${folder}/99-kubelet.conf`, '120');
    const raise = async (seconds: number) =>
      (
        await runRole(
          box,
          tasks('limit', (context) => raiseShutdownLimit(context, seconds)),
        )
      ).changed;
    expect([await notesFor(120), await raise(30)]).toEqual(['', []]);
    expect(await raise(120)).toEqual([`file ${folder}/zz-konverge.conf`]);
    expect(await raise(120)).toEqual([]);
    await raise(150);
    expect(await box.get(`${folder}/zz-konverge.conf`)).toContain('InhibitDelayMaxSec=150');

    await setDelay(`${folder}/zz.conf`, '1min 30s');
    expect(await notesFor(120)).toContain('to 90 s; remove that line');
    expect(await raise(120)).toEqual([]);
  });
});
