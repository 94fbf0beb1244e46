import type { Role, z } from 'konverge';
import { containerd, type containerdVars, keepalived, kubeadmInit, runc, type runcVars } from 'konverge/roles';
import { expectTypeOf, test } from 'vitest';

test('a role with defaults is still a Role of its exported schema', () => {
  expectTypeOf(runc).toExtend<Role<typeof runcVars>>();
  expectTypeOf(containerd).toExtend<Role<typeof containerdVars>>();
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
