import type { z } from 'konverge';
import { type containerd, keepalived, kubeadmInit, runc } from 'konverge/roles';
import { expectTypeOf, test } from 'vitest';

test('the schema of a role gives its complete vars', () => {
  expectTypeOf<z.output<typeof containerd.schema>['version']>().toEqualTypeOf<string>();
  expectTypeOf<Parameters<typeof containerd>[0]>().toHaveProperty('registries');
});

test('only a role without a required var can be called without arguments', () => {
  runc();
  // @ts-expect-error vip is required
  keepalived();
  // @ts-expect-error endpoint is required
  kubeadmInit({});
  // @ts-expect-error an unknown var
  runc({ verison: '1.3.6' });
});
