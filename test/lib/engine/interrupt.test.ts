import { afterEach, expect, it, vi } from 'vitest';
import { stopOnSignals } from '../../../lib/cli/signals.ts';
import { abortable } from '../../../lib/core/async.ts';
import { handleInterrupts } from '../../../lib/engine/interrupt.ts';
import { shellSession } from '../../support/shell-session.ts';

afterEach(() => vi.restoreAllMocks());

it('each Ctrl-C is announced; the second abandons pending roles and the third exits', async () => {
  const session = shellSession();
  const interrupt = vi.spyOn(session, 'interrupt');
  const exit = vi.spyOn(process, 'exit').mockImplementation((code) => {
    throw new Error(`exit ${code}`);
  });
  const messages: string[] = [];
  const stop = handleInterrupts(stopOnSignals, { sessions: () => [session] }, (text) => messages.push(text));
  process.emit('SIGHUP');
  process.emit('SIGHUP');
  expect(stop.isRequested()).toBe(true);
  expect(messages).toEqual([expect.stringMatching(/^stopping after the current resource/)]);
  expect(interrupt).not.toHaveBeenCalled();
  process.emit('SIGINT');
  expect(messages[1]).toMatch(/^aborting the running commands/);
  await expect(abortable(new Promise(() => undefined), stop.abandoned)).rejects.toMatchObject({ code: 'Interrupted' });
  expect(interrupt).toHaveBeenCalledOnce();
  expect(() => process.emit('SIGINT')).toThrow('exit 130');
  expect(exit).toHaveBeenCalledOnce();
  stop.dispose();
  expect(process.listenerCount('SIGHUP')).toBe(0);
});
