import { type AnyResource, sh } from '../../lib/index.ts';
import { auxiliaryStep } from '../one-shot.ts';
import { keepCopy } from './drift.ts';

/** Keeps a configuration with manual edits on the host, before its repair. Only the repair counts as a change. */
export const keptCopy = (name: string, text: string): AnyResource | false =>
  text !== '' &&
  auxiliaryStep('temporary', `keep a copy of ${name}`, (host) => host.run(keepCopy(name, sh`cat`), { stdin: text }));
