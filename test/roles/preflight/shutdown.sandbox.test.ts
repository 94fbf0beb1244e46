import { describe, expect, test } from 'vitest';
import type { Probe } from '../../../lib/index.ts';
import { noteShutdownLimit } from '../../../roles/preflight/shutdown.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';

const packaged = '/usr/lib/systemd/logind.conf.d/unattended-upgrades-logind-maxdelay.conf';
const folder = '/etc/systemd/logind.conf.d';

describe.each(shells)('the limit of logind in %s', (shell) => {
  test('is noted only if the kubelet cannot raise it', async () => {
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
    expect(await notesFor(120)).toContain(`needs 120 s, but ${packaged} limits InhibitDelayMaxSec to 30 s; mask`);
    expect(await notesFor(30)).toBe('');

    await box.put(`${folder}/unattended-upgrades-logind-maxdelay.conf`, '');
    expect(await notesFor(120)).toBe('');
    await setDelay(`${folder}/zz.conf`, '1min 30s');
    expect(await notesFor(120)).toContain('to 90 s; remove that line');
  });
});
