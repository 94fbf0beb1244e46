import { afterEach, expect, it, vi } from 'vitest';
import { abortable } from '../../../lib/core/async.ts';
import { handleInterrupts } from '../../../lib/engine/interrupt.ts';
import { shellSession } from '../../support/shell-session.ts';

afterEach(() => vi.restoreAllMocks());

it('tells what each Ctrl-C does; after the second nobody waits for a role that waits for something else', async () => {
  const session = shellSession();
  const interrupt = vi.spyOn(session, 'interrupt');
  const exit = vi.spyOn(process, 'exit').mockImplementation((code) => {
    throw new Error(`exit ${code}`);
  });
  const told: string[] = [];
  const stop = handleInterrupts({ sessions: () => [session] }, (text) => told.push(text));
  process.emit('SIGHUP');
  process.emit('SIGHUP');
  expect(stop.isRequested()).toBe(true);
  expect(told).toEqual(['stopping: every host finishes what it is at; Ctrl-C again stops it there']);
  expect(interrupt).not.toHaveBeenCalled();
  process.emit('SIGINT');
  expect(told[1]).toBe('stopping what runs on the hosts; Ctrl-C again leaves it behind');
  await expect(abortable(new Promise(() => undefined), stop.abandoned)).rejects.toMatchObject({ code: 'Interrupted' });
  expect(interrupt).toHaveBeenCalledOnce();
  expect(() => process.emit('SIGINT')).toThrow('exit 130');
  expect(exit).toHaveBeenCalledOnce();
  stop.dispose();
  expect(process.listenerCount('SIGHUP')).toBe(0);
});
