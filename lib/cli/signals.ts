import type { StopSource } from '../engine/interrupt.ts';

/** The first Ctrl-C stops the run, the second aborts it, and the third exits. A closed terminal counts as the first. */
export const stopOnSignals: StopSource = (run) => {
  let isAborted = false;
  const onHangUp = (): void =>
    run.request('stopping after the current resource on each host; press Ctrl-C again to abort the running commands');
  const onSignal = (): void => {
    if (!run.isRequested()) return onHangUp();
    if (isAborted) process.exit(130);
    isAborted = true;
    run.abort('aborting the running commands; press Ctrl-C again to exit without waiting for them');
  };
  process.on('SIGINT', onSignal).on('SIGTERM', onSignal).on('SIGHUP', onHangUp);
  return () => process.off('SIGINT', onSignal).off('SIGTERM', onSignal).off('SIGHUP', onHangUp);
};
