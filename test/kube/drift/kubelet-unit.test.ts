import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseAddedFlags } from '../../../kube/drift/kubelet-unit.ts';

const parse = (text: string) => parseAddedFlags(text.replaceAll(/^/gm, '/file:')).get('/file') ?? [];

test.each([
  'KUBELET_EXTRA_ARGS=',
  '# KUBELET_EXTRA_ARGS=--v=4',
  'Environment="KUBELET_KUBECONFIG_ARGS=--bootstrap-kubeconfig=/a --kubeconfig=/b"',
  'ExecStart=/usr/bin/kubelet --config=/c $KUBELET_EXTRA_ARGS',
  'ExecStartPre=/usr/sbin/swapoff --all',
  'Environment=HTTPS_PROXY=http://user:pass--word@proxy.test',
])('%s adds no flag', (line) => {
  expect(parse(line)).toEqual([]);
});

test('flags are found in each form, without their values', async () => {
  const names = fc.array(fc.constantFrom('--v', '--max-pods', '--config-dir'), { minLength: 1 });
  const forms = fc.constantFrom(
    'KUBELET_EXTRA_ARGS=%',
    "KUBELET_EXTRA_ARGS='%'",
    'Environment="A=%"',
    'ExecStart=/k %',
  );
  const property = fc.property(names, forms, fc.constantFrom(' ', ' \\\n  '), (flags, form, separator) => {
    expect(parse(form.replace('%', flags.map((flag) => `${flag}=a:1`).join(separator)))).toEqual(flags);
  });
  await fc.assert(property, { seed: 1 });
});
