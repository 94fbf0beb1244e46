import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { splitAtMarkers } from '../../../lib/connection/shell/splitter.ts';

test('a marker without its semicolon is data, which counts towards the limit, wherever the chunks end', async () => {
  const data = `aMARK${'x'.repeat(1000)}`;
  const stream = Buffer.from(`${data};MARK:0;`);
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: stream.length }), (size) => {
      const seen = { bytes: '', markers: [] };
      const feed = splitAtMarkers('MARK', {
        onBytes: (part) => void (seen.bytes += part),
        onMarker: (suffix) => void seen.markers.push(suffix),
      });
      for (let at = 0; at < stream.length; at += size) feed(stream.subarray(at, at + size));
      expect(seen).toEqual({ bytes: `${data};`, markers: [':0'] });
    }),
    { seed: 1 },
  );
});
