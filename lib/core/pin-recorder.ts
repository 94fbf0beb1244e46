import { createHash } from 'node:crypto';
import type { PinRequest, Pins } from './pins.ts';

/** A chart, manifest, kustomization or release with its checksum. */
export interface Pinned extends PinRequest {
  readonly sha256: string;
}

export interface Recorder extends Pins {
  /** Returns each distinct request so far, with the sources of all hosts that made it. */
  readonly requests: () => readonly PinRequest[];
  /** Returns the requests that were answered, each with its checksum. */
  readonly found: () => readonly Pinned[];
}

/** Wraps pins, and records what is looked up in them. */
export function recordPins(pins: Pins): Recorder {
  const recorded = new Map<string, PinRequest>();
  return {
    ...pins,
    find(request) {
      const key = JSON.stringify([request.kind, request.name, request.sha256]);
      const all = [...(recorded.get(key)?.sources ?? []), ...request.sources];
      const sources = [...new Map(all.map((source) => [JSON.stringify(source), source])).values()];
      recorded.set(key, { ...request, sources });
      return pins.find(request);
    },
    requests: () => [...recorded.values()],
    found: () =>
      [...recorded.values()].flatMap((request) => {
        const sha256 = pins.find(request);
        return sha256 === undefined ? [] : [{ ...request, sha256 }];
      }),
  };
}

/** Answers a missing pin with a placeholder, so that the vars of every role can be built before the lock file is complete. */
export const withPlaceholders = (pins: Pins): Pins => ({
  ...pins,
  find: (request) => pins.find(request) ?? createHash('sha256').update(request.name).digest('hex'),
});
