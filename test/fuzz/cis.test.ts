import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { kubeletConfigurationsProbe, parseCommandLine, processProbe } from '../../cluster/features/cis/facts.ts';
import { listControls } from '../../cluster/features/cis/report.ts';
import { fileListingProbe } from '../../roles/cis-files/files.ts';
import { assertProperty, hostileText } from './property.ts';

test('the last value of a flag is read back, whatever it and the arguments before it contain', async () => {
  const before = fc.array(hostileText(5).filter((arg) => arg !== '--'));
  await assertProperty([before, hostileText()], (args, value) => {
    expect(parseCommandLine([...args, `--name=${value}`]).text('name') ?? '').toBe(value);
  });
});

test('no control passes on corrupt output', async () => {
  const controls = listControls();
  const kubelets = kubeletConfigurationsProbe(['a'], { address: '127.0.0.1', port: 1 });
  await assertProperty([hostileText()], (text) => {
    const facts = {
      ...processProbe().parse(Buffer.from(text)),
      files: fileListingProbe().parse(Buffer.from(`set pki\n${text}`)),
      kubelet: kubelets.parse(Buffer.from(`a ${text}`)).get('a'),
      hasExternalEtcd: false,
    };
    expect(controls.filter((control) => control.test(facts).status === 'pass')).toEqual([]);
  });
});
