import { expect, test } from 'vitest';
import { file, output, sh } from '../../../lib/index.ts';
import { machine } from '../resources/machine.ts';
import { runWithCut, startServer, transports } from './cut-connection.ts';

test.each(transports)(
  'a role gets the output of a script whose connection drops once (%s)',
  async (transport) => {
    const host = await machine();
    const run = sh`echo ran >>/run/runs; printf 1.; sleep 0.3; echo 2`;
    const role = async ({ ensure }) => {
      const [version] = await ensure(output('version', { run, parse: (text) => text.trim() }));
      await ensure(file('/srv/version', { content: `${version.out}` }));
    };

    let cuts = 0;
    const cut = (script: string) => script.includes('/run/runs') && ++cuts === 1;
    const { error, notes, leftovers } = await runWithCut(await startServer(), host, role, { transport, cut });

    expect({ cuts, error, notes, leftovers }).toEqual({ cuts: 1, notes: [], leftovers: [] });
    expect(await host.sh(sh`cat /run/runs /srv/version`)).toBe('ran\n1.2');
  },
  60_000,
);
