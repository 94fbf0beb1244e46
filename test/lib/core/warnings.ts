import { onTestFinished, vi } from 'vitest';
import { resetProcessRun } from '../../../lib/core/run.ts';

/** Returns a list that receives the process warnings of the current test. */
export function captureWarnings(): readonly string[] {
  resetProcessRun();
  const warnings: string[] = [];
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation((text) => void warnings.push(String(text)));
  onTestFinished(() => spy.mockRestore());
  return warnings;
}
