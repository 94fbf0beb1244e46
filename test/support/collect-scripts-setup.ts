import { vi } from 'vitest';
import type { Session } from '../../lib/connection/session.ts';
import type * as Recorder from '../../lib/testing/recorder.ts';
import { collectScripts } from './collect-scripts.ts';

// The hosts of konverge/testing all pass through the recorder.
vi.mock('../../lib/testing/recorder.ts', async (original) => {
  const { createRecorder } = await original<typeof Recorder>();
  return {
    createRecorder() {
      const recorder = createRecorder();
      const watch = (session: Session): Session => {
        const watched = recorder.watch(session);
        const run = watched.run.bind(watched);
        watched.run = (scripts, options) => {
          collectScripts(scripts);
          return run(scripts, options);
        };
        return watched;
      };
      return { ...recorder, watch };
    },
  };
});
