import { expect, test } from 'vitest';
import { loadFixture } from '../../support/inventory.ts';
import { appendVars } from './invalid-case.ts';

test.each(['80-32767', '10000-11000'])(
  'the NodePort range %s is refused, unless its check is ignored',
  async (range) => {
    const vars = `kubeadm: { apiServerExtraArgs: { service-node-port-range: ${range} } }\n`;
    await expect(loadFixture(appendVars(vars))).rejects.toThrow('add nodePorts to preflight.ignore');
    const { notes } = await loadFixture(appendVars(`${vars}preflight: { ignore: [nodePorts] }\n`));
    expect(notes.join('\n')).toContain('set the nodePort of every Service');
  },
);
